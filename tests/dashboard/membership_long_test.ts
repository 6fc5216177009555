/** Membership changes on the cluster's page, in a browser. See `dashboard_test.ts`. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { ClusterDetail } from "../../contract/api.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { formatRanges, formatShare, plural } from "../../lib/text/format.ts";
import { until } from "../support/until.ts";
import { checkPage, get, hydrated, inBrowser, openTab } from "./dashboard_session.ts";

const ACCEPT_LOSS = ".lost summary:has-text('Accept the loss')";
const inMenu = (label: string) => `.node-menu button:text-is('${label}')`;

async function act(page: Page, label: string, id: string, state: string): Promise<void> {
  await page.click(`.disc[aria-label^='${id}, ']`);
  await page.click(inMenu(label));
  await page.waitForSelector(`.disc[aria-label^='${id}, ${state}']`);
}

/** Formats a set of ranges in the words that a finding uses. */
const keysOf = ({ ranges, share }: { ranges: number; share: number }) =>
  `${formatShare(share)} of the keys (${plural(ranges, "range")})`;

/**
 * Returns the page's wording for the ranges that only the nodes `ids` own, and a key in one of
 * those ranges.
 */
async function ownedBy(api: string, ids: string[]) {
  const detail: ClusterDetail = await (await fetch(api)).json();
  const ring = new Ring(detail.ring!, detail.config.n);
  const areTheirs = (owners: readonly string[]) => owners.every((id) => ids.includes(id));
  const ranges = [...ring.ranges].filter((range) => areTheirs(ring.primaries(range)));
  const share = ranges.reduce((sum, range) => sum + ring.shareOf(range), 0);
  const key = Array.from({ length: 5_000 }, (_, i) => `k${i}`)
    .find((each) => areTheirs(ring.primariesOfKey(each)));
  assert.ok(key !== undefined, `${ids} must own a range together`);
  const owned = { ranges: ranges.length, share };
  return { extent: formatRanges(owned), keys: keysOf(owned), key };
}

/** Returns the fill colours of the arcs in the ring's drawing. Each colour identifies a node. */
async function ownersOf(page: Page): Promise<ReadonlySet<string | null>> {
  return new Set(
    await page.locator(".stage .arc").evaluateAll((arcs) =>
      arcs.map((arc) => arc.getAttribute("fill"))
    ),
  );
}

Deno.test("a node is planned, added and shown with its partitions, and another one leaves", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo", { bypassCSP: true });
    await hydrated(page);
    await page.waitForSelector(".connection-live");
    assert.equal(await page.locator(".nodes tbody tr").count(), 5);

    await openTab(page, "membership");
    await page.waitForSelector(".stage .arc");
    assert.equal((await ownersOf(page)).size, 5);
    assert.equal(await page.locator(".stage .ghost").count(), 0);
    // This step uses the keyboard, to check that the plan gets the focus when it appears.
    await page.focus("button:text-is('Add a node')");
    await page.keyboard.press("Enter");
    await page.waitForSelector("#plan-title:focus");
    assert.equal(await page.innerText("#plan-title"), "If n6 joins");
    assert.match(await page.innerText(".plan"), /\d+ partitions change owners .* of data/);
    const row = await page.innerText(".balance tr:has-text('n6')");
    const [share, replicas] = [...row.matchAll(/0\s*→\s*(?:becomes)?\s*(\d+)/g)]
      .map(([, count]) => Number(count));
    // A join evens out the replicas. How many tokens that takes depends on the ring, which is random.
    assert.ok(Math.abs(replicas - 64) <= 6, `3 × 128 replicas on 6 nodes: ${row}`);
    assert.equal(await page.locator(".nodes tbody tr").count(), 5, "a plan changes nothing yet");
    assert.ok(await page.locator(".stage .ghost").count() > 30, "the ring shows what would move");
    await checkPage(page, "the plan");

    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.waitForSelector(".nodes tbody tr:nth-child(6) .state-running");
    await page.waitForSelector(".disc[aria-label^='n6, up']");
    await page.waitForSelector(".change :text('Done: n6 joins')");
    await page.waitForFunction(
      (wanted) =>
        [...document.querySelectorAll(".plot-frame tr")].some((row) =>
          row.textContent?.startsWith(`n6${wanted}`)
        ),
      share,
    );
    assert.equal((await ownersOf(page)).size, 6);
    assert.equal(await page.locator(".stage .ghost").count(), 0);
    await page.waitForSelector(".feed-text:has-text('n6 is a member')");
    await page.waitForSelector(".kind-membership .feed-text:has-text('→ n6')");

    // A running node can be removed, and hands its data over. Only a node that is down can be
    // replaced.
    await page.click(".nodes .node-name:has-text('n2')");
    await page.waitForSelector(inMenu("Remove"));
    assert.equal(await page.locator(inMenu("Replace")).count(), 0);
    await page.click(inMenu("Remove"));
    await page.waitForSelector("#plan-title:has-text('If n2 leaves')");
    await page.click("button:has-text('Commit: n2 leaves')");
    await page.waitForSelector(".nodes tbody tr:has-text('n2')", { state: "detached" });
    // The drawing is updated within a second. Until then arcs can show the fill of a former member.
    await page.waitForFunction(() =>
      document.querySelectorAll(
        ".stage .arc[fill='url(#owner-1)'], .stage .arc[fill='url(#owner-gone)']",
      ).length === 0
    );
    assert.equal(await page.locator(".nodes tbody tr").count(), 5);
    assert.equal((await ownersOf(page)).size, 5);
    await checkPage(page, "after a node has left");
  });
});

Deno.test("a dead node is removed, and another one replaced, each after its plan", async (t) => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo", { bypassCSP: true });
    await hydrated(page);
    const kill = (id: string) => act(page, "Crash", id, "down");
    await kill("n1");
    await page.click(".findings summary:has-text('not healthy')");
    await page.waitForSelector(".findings p:has-text('n1 is down')");
    assert.match(await page.innerText(".findings"), /^Next: Start n1 again.* admin remove n1 /m);
    await checkPage(page, "the findings", ".findings");
    await page.click(".findings summary");
    await act(page, "Remove", "n1", "down");
    await page.waitForSelector("#plan-title:text-is('If n1 is removed')");
    assert.match(await page.innerText(".plan"), /n1 is dead, .* copy from the other owners/);
    assert.doesNotMatch(await page.innerText(".plan"), /destroy/);
    assert.ok(await page.locator(".stage .ghost").count() > 30, "the ring shows what would move");
    await page.click("button:has-text('Commit: n1 is removed')");
    await page.waitForSelector(".change :text('Done: n1 is removed')");

    await kill("n2");
    await act(page, "Replace", "n2", "down");
    await page.waitForSelector("#plan-title:text-is('If n6 replaces n2')");
    await page.click("button:has-text('Commit: n6 replaces n2')");
    await page.waitForSelector(".change :text('Done: n6 replaces n2')");
    const names = await page.locator(".nodes tbody .node-name").allInnerTexts();
    assert.deepEqual(names.map((name) => name.trim()), ["n3", "n4", "n5", "n6"]);

    await t.step(
      "a wipe that loses ranges warns first, and the loss shows until it is accepted",
      async () => {
        const api = `${dashboard.url}/api/clusters/demo`;
        const { extent, keys, key } = await ownedBy(api, ["n3", "n4", "n5"]);
        const accept = (query: string) => fetch(`${api}/accept-loss?${query}`, { method: "POST" });
        assert.match((await (await accept("plan=true")).json()).detail, /no range is lost/);
        for (const id of ["n3", "n4", "n5"]) await kill(id);
        for (const id of ["n3", "n4"]) await act(page, "Wipe", id, "up");
        await page.click(".disc[aria-label^='n5, ']");
        await page.waitForSelector(`${inMenu("Restart")}:enabled`);
        assert.equal(
          await page.locator(".lost :text('are lost')").count(),
          0,
          "n5 still has its disk",
        );
        await page.click(".node-menu summary:text-is('Wipe …')");
        await page.waitForSelector(`.node-menu .confirm :text('This loses ${extent}.')`);
        await checkPage(page, "before a wipe that loses ranges", ".node-menu");
        await page.click(inMenu("Wipe"));
        await page.waitForSelector(`.lost :text('${keys} are lost')`);
        await until("the owners have copied from each other", async () => {
          const { nodes }: ClusterDetail = await (await fetch(api)).json();
          return nodes.every(({ status }) => status?.recovery.status === "settled");
        });
        await page.click(".lost summary:text-is('Next step')");
        await page.waitForSelector(".lost :text('the earlier disk of n3, n4 or n5,')");

        await openTab(page, "keys");
        await page.fill(".key-form [name=key]", key);
        await get(page);
        await page.waitForSelector('.drawer .problem:has-text("range is lost")');
        await page.click(ACCEPT_LOSS);
        await checkPage(page, "lost ranges");
        assert.ok(
          (await (await fetch(`${dashboard.url}/clusters`)).text()).includes(`Lost: ${extent}`),
        );

        const plan = await (await accept("plan=true")).json();
        assert.equal(formatRanges(plan), extent);
        assert.match((await (await accept("planId=other")).json()).detail, /not those of the plan/);
        const plain = await open("/clusters/demo", { javaScriptEnabled: false });
        await plain.click(ACCEPT_LOSS);
        await plain.click(".lost button");
        await plain.waitForSelector(".lost", { state: "detached" });
        await page.waitForSelector(".lost", { state: "detached" });
        await get(page);
        await page.waitForSelector(`.outcome h3:text-is('No such key: ${key}')`);
      },
    );

    await t.step("two disks that are missing at once leave ranges in doubt", async () => {
      const api = `${dashboard.url}/api/clusters/demo`;
      // The refills cannot end while the third owner is down.
      await kill("n5");
      for (const id of ["n3", "n4"]) {
        const wiped = await fetch(`${api}/nodes/${id}/wipe`, { method: "POST" });
        assert.ok(wiped.ok, await wiped.text());
      }
      await act(page, "Restart", "n5", "up");
      await until("the refills have ended", async () => {
        const { nodes }: ClusterDetail = await (await fetch(api)).json();
        return nodes.every(({ status }) => status?.recovery.status === "settled");
      });
      const { lost, doubtful }: ClusterDetail = await (await fetch(api)).json();
      assert.deepEqual([lost, doubtful?.missing.map(({ id }) => id)], [null, ["n3", "n4"]]);
      await page.waitForSelector(`.lost :text('${keysOf(doubtful)} are in doubt')`);
      const note = await page.innerText(".lost");
      assert.match(note, /the disks of n3 \(directory \w+\), n4 /);
      await page.click(ACCEPT_LOSS);
      await checkPage(page, "ranges in doubt");
      await page.click(".lost button");
      await page.waitForSelector(".lost", { state: "detached" });
      assert.match(note, /nothing is reaped|reaping has stopped/i);
    });
  });
});

Deno.test("a refusal and a cancelled plan leave the cluster as it is", async (t) => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo");
    await hydrated(page);
    await openTab(page, "membership");
    await page.click("button:text-is('Add a node')");
    await page.waitForSelector("#plan-title");
    await page.click("button:text-is('Cancel')");
    await page.waitForSelector("button:text-is('Add a node')");
    assert.equal(await page.locator(".nodes tbody tr").count(), 5);

    await page.click(".nodes .node-name:has-text('n3')");
    await page.click(inMenu("Pause"));
    await page.waitForSelector("tr.is-paused");
    const refused = await fetch(`${dashboard.url}/api/clusters/demo/nodes/n3`, {
      method: "DELETE",
    });
    assert.equal(refused.status, 409);
    assert.match((await refused.json()).detail, /remove node n3 while it is paused/);

    await t.step(
      "a dead last owner is removed by force, after a plan that shows the loss",
      async () => {
        const api = `${dashboard.url}/api/clusters/demo`;
        const { extent, keys } = await ownedBy(api, ["n1", "n2", "n3"]);
        for (const id of ["n1", "n2", "n3"]) await act(page, "Crash", id, "down");
        for (const id of ["n1", "n2"]) {
          await act(page, "Remove", id, "down");
          await page.waitForSelector(`#plan-title:text-is('If ${id} is removed')`);
          assert.match(
            await page.innerText(".plan"),
            /^Warning: this can destroy acknowledged writes: .* --store FILE --partial --out \.\//m,
          );
          await page.click(`button:text-is('Commit: ${id} is removed by force')`);
          await page.waitForSelector(`.nodes tbody tr:has-text('${id}')`, { state: "detached" });
        }
        const unforced = await fetch(`${api}/nodes/n3`, { method: "DELETE" });
        assert.match((await unforced.json()).detail, /last owner of the data/);
        await act(page, "Remove", "n3", "down");
        await page.waitForSelector(`.plan :text('this destroys all keys of ${extent}')`);
        await page.click("button:text-is('Commit: n3 is removed by force')");
        await page.waitForSelector(`.lost :text('${keys} are lost')`);
        await page.waitForSelector(".change :text('Done: n3 is removed')");
        await page.click(ACCEPT_LOSS);
        await page.click(".lost button");
        await page.waitForSelector(".lost", { state: "detached" });
        await page.waitForSelector(".feed-text:has-text('gave up the missing keys')");
      },
    );
  });
});
