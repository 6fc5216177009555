/**
 * Checks every sentence of "Why?" against random runs of the front page. The evidence is the raw
 * messages, the disks, the clients' history, and fresh runs: never the records that the sentences
 * are made from.
 */
import assert from "node:assert/strict";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { hadSeen } from "../../lib/simulation/checkers/causality.ts";
import { firstHalfOf } from "../../lib/simulation/time_machine/cause.ts";
import { RequestWords } from "../../lib/simulation/time_machine/request_words.ts";
import { Surprises } from "../../lib/simulation/time_machine/surprises.ts";
import type { Timeline } from "../../lib/simulation/time_machine/timeline.ts";
import { listed } from "../../lib/text/format.ts";
import { checkNamedFaults, namedFaults } from "../../tests/support/named_faults.ts";
import { checkGap, checkStandIns } from "../../tests/support/quorum_claims.ts";
import { TEST_SEED } from "../../tests/support/seed.ts";
import { SHOPPERS } from "../time_machine/client_names.ts";
import { quorumOf } from "../time_machine/quorum.ts";
import { whyOf } from "../time_machine/server.ts";
import { queryOf, readPlot } from "./plot.ts";
import { Staging } from "./scenario.ts";
import { finished, isStale, randomPlot, sameIn } from "./testing/random_runs.ts";

const RUNS = Number(Deno.env.get("WHY_RUNS") ?? 200);
const SIDE = /\(([^)]+) on one side\)/g;

/** Returns the coordinator's calls to a replica for this request, or for a later one of its key. */
function callsOf({ recorder }: Timeline, operation, at: string, node: string) {
  const { key, kind, startedAt } = operation;
  return recorder.messages.filter(({ from, to, sentAt, content }) =>
    from === at && to === node && sentAt >= startedAt && content.key === key &&
    (kind === "get"
      ? content.method === "replica.get"
      : content.siblings?.some(({ value }) => value === operation.value))
  );
}

/** Checks what one sentence says of one replica. */
function checkDeed(timeline: Timeline, operation, at: string, name: string, deed: string): void {
  const { recorder, valueNames, finished: { driver, simulation } } = timeline;
  const { id, key, kind, startedAt, endedAt, outcome, acks } = operation;
  const node = name.replace("stand-in ", "");
  const isInTime = deed === "stored it" || deed.startsWith("had ");
  if (outcome === "ok") assert.equal(acks.includes(node), isInTime, name);
  const isSettled = !timeline.scenario.faults.some(({ kind }) =>
    ["join", "leave", "remove", "wipe"].includes(kind)
  );
  const owners = timeline.ringAt(startedAt).primariesOfKey(key);
  if (isSettled && node !== at) assert.equal(name === node, owners.includes(node), name);
  if (node === at) {
    const index = simulation.machines.findIndex((machine) => machine.id === node);
    if (deed === "stored it") assert.ok(driver.record.committedAt(id, index) <= endedAt, name);
    if (!deed.startsWith("had ")) return;
    const instants = recorder.steps.filter((step) =>
      step.node === node && step.at >= startedAt && step.at <= endedAt
    );
    const held = instants.map((step) =>
      timeline.frameAt(step.at).keys.find((each) => each.key === key)?.copies
        .find((copy) => copy.node === node)?.siblings ?? []
    );
    assert.ok(held.some((siblings) => deed === `had ${valueNames.inWords(siblings)}`), name);
    return;
  }
  const answers = callsOf(timeline, operation, at, node).map((call) =>
    recorder.messages.find(({ about, lost, content }) =>
      about === call.content && lost === null && ["stored", "record"].includes(content.status)
    )
  );
  const fits = (answer) =>
    isInTime
      ? answer?.endedAt <= endedAt &&
        (kind !== "get" || deed === `had ${valueNames.inWords(answer.content.siblings)}`)
      : deed === "answered later"
      ? answer !== undefined
      : answer === undefined || answer.endedAt > endedAt - 10_000 ||
        timeline.frameAt(answer.endedAt).nodes.some(({ id, state }) => id === at && state !== "up");
  assert.ok(answers.some(fits), `${name} ${deed}`);
}

const strictRuns = new WeakMap<Timeline, Timeline>();

function strictRunOf(timeline: Timeline): Timeline {
  const { scenario } = timeline;
  return strictRuns.getOrInsertComputed(
    timeline,
    () => finished({ ...scenario, config: { ...scenario.config, sloppy: false } }),
  );
}

/** Checks what `answer` says of the quorums of this read, if it is stale. Returns the reason. */
function checkQuorums(timeline: Timeline, read, answer: string): string {
  const mark = timeline.marks.find(({ kind, operations }) =>
    kind === "stale" && operations[0] === read.id
  );
  if (mark === undefined) {
    assert.doesNotMatch(answer, /That write counted|R \+ W/);
    return "none";
  }
  return checkGap(timeline, [timeline.history.get(mark.operations.at(-1)), read], answer, () => {
    const other = strictRunOf(timeline);
    return isStale(other, sameIn(other, timeline, read));
  });
}

/** Returns what each form of sentence claims. A sentence of any other form fails the test. */
function claimsOf(timeline: Timeline, explanation, sentence) {
  const { valueNames, scenario, operations, finished: { driver: { history } } } = timeline;
  const labelOf = (each) => {
    if (SHOPPERS[each.client] === undefined) return valueNames.labelOf(each);
    const request = each.kind === "get" ? "read" : `write of ${valueNames.inWords([each])}`;
    return `${SHOPPERS[each.client]}’s ${request}`;
  };
  const named = (label: string) => {
    const found = operations.find((each) =>
      labelOf(each) === label && [each.startedAt, each.endedAt].includes(sentence.at)
    );
    assert.ok(found, label);
    return found;
  };
  const [first, last] = [0, -1].map((i) => history.get(explanation.operations.at(i)));
  const shared = last.acks.filter((node) => first.acks.includes(node));
  const owners = timeline.ringAt(first.startedAt).primariesOfKey(first.key);
  const sentTo = ({ key, startedAt, endedAt, node }, to: string, method: string) =>
    timeline.recorder.messages.some((each) =>
      each.from === node && each.to === to && each.sentAt >= startedAt && each.sentAt <= endedAt &&
      each.content.method === method && each.content.request.key === key
    );
  return new Map([
    [
      /^(.+) needed ([RW]) = (\d), and (succeeded|failed) at (\w+): (.+)\.$/,
      (label, letter, needed, end, at, deeds) => {
        const operation = named(label);
        assert.equal(letter, operation.kind === "get" ? "R" : "W");
        assert.equal(Number(needed), operation.options[letter.toLowerCase()]);
        assert.equal(end === "succeeded", operation.outcome === "ok");
        assert.equal(at, operation.coordinator ?? at);
        for (const node of operation.acks) assert.match(deeds, RegExp(`\\b${node}\\b`));
        for (const part of deeds.split("; ")) {
          if (part.startsWith(`${at} did not ask `)) {
            for (const node of part.match(/\w\d/g).slice(1)) {
              const calls = callsOf(timeline, operation, at, node).filter(({ sentAt, content }) =>
                sentAt <= operation.endedAt && [undefined, "replicate"].includes(content.purpose)
              );
              // The messages of a get cannot be told from those of other gets of its key.
              const others = operations.filter((each) =>
                each !== operation && each.key === operation.key && each.kind === operation.kind &&
                each.startedAt <= operation.endedAt && each.endedAt >= operation.startedAt
              );
              assert.ok(calls.length <= others.length && !operation.acks.includes(node), part);
            }
            continue;
          }
          const [, names, deed] = /^(.+?) ((?:stored|had|did|could|answered) .+)$/.exec(part);
          for (const name of names.split(/, | and /)) {
            checkDeed(timeline, operation, at, name, deed);
          }
        }
      },
    ],
    [
      /^(.+) failed at (\w+)(?:, which passed it on to (.+) without success)?\.$/,
      (label, at, tried = "") => {
        const operation = named(label);
        assert.deepEqual([operation.outcome === "ok", operation.node], [false, at]);
        for (const to of tried.match(/\w\d/g) ?? []) assert.ok(sentTo(operation, to, "forward"));
      },
    ],
    [/^(.+) never reached (\w+): the connection was refused\.$/, (label, at) => {
      assert.deepEqual([named(label).reason, named(label).node], ["refused", at]);
    }],
    [
      /^(.+) got no answer(: the connection to| from) (\w+) (?:broke|in time)\.$/,
      (label, how, at) => {
        const reason = how === " from" ? "no answer" : "reset";
        assert.deepEqual([named(label).reason, named(label).node], [reason, at]);
      },
    ],
    [/^No node is in both quorums; R \+ W = (\d), and N = (\d)\.$/, (sum, n) => {
      assert.deepEqual(
        [shared, +sum, +n],
        [[], last.options.r + first.options.w, scenario.config.n],
      );
    }],
    [/^Both quorums have (.+)\.$/, (nodes) => assert.equal(nodes, listed(shared))],
    [/^In a run with strict quorums, without stand-ins, the (.+)\.$/, (outcome) => {
      const other = strictRunOf(timeline);
      const [write, read] = [first, last].map((each) => sameIn(other, timeline, each));
      assert.equal(outcome === "write is not acknowledged", write?.outcome !== "ok");
      if (outcome === "read is refused") {
        assert.notEqual(read.outcome, "ok");
      }
      if (outcome === "read is not stale") {
        assert.ok(read.outcome === "ok" && !isStale(other, read));
      }
    }],
    [/^(.+) returned (“.+”)\.$/, (label, values) => {
      assert.equal(values, valueNames.inWords(named(label).returned.map((id) => history.get(id))));
    }],
    [/^(.+?) missed (.+?[”)])\.( That write counted .+)?$/, (label, missed, rest = "") => {
      assert.deepEqual([named(label).id, missed], [last.contextFrom, labelOf(first)]);
      assert.ok(isStale(timeline, named(label)));
      checkQuorums(timeline, named(label), rest);
    }],
    [/^(.+) had not seen (“.+”)\.$/, (label, value) => {
      assert.deepEqual([named(label), value], [last, valueNames.inWords([first])]);
      assert.ok(!hadSeen(history, last.id, first.id));
    }],
    [/^No owner answered, and stand-ins alone/, () => {
      const told = explanation.sentences[0].text;
      assert.doesNotMatch(told, /had “/);
      const isMoved = scenario.faults.some(({ kind }) =>
        ["join", "leave", "remove"].includes(kind)
      );
      const answered = /: (.+) had nothing/.exec(told)[1].match(/\w\d/g);
      assert.ok(isMoved || !answered.some((node) => owners.includes(node)));
    }],
    [
      /^Disks of this range are missing/,
      () => assert.equal(first.reason, "range-lost"),
    ],
    [
      /^Its timeout of 400 ms ran out\.$/,
      () => assert.ok(first.endedAt - first.startedAt >= 400e3),
    ],
    [/^The error was (.+)\.$/, (reason) => assert.equal(reason, first.reason)],
    [/^It was stored by (.+), and is gone in the end\.$/, (nodes) => {
      const stored = timeline.recorder.steps
        .filter(({ stores }) =>
          stores?.some(({ siblings }) => siblings.some(({ value }) => value === first.value))
        );
      for (const id of nodes.match(/\w\d/g)) assert.ok(stored.some(({ node }) => node === id));
      const copies = timeline.frameAt(timeline.endAt).keys.flatMap(({ copies }) => copies);
      assert.ok(!copies.some(({ writes }) => writes.includes(first.id)));
    }],
    [
      /^It took ([\d.]+) ms\. The last answer in time came from (\w+), which was asked/,
      (ms, node) => {
        assert.ok(Math.abs(ms * 1_000 - (first.endedAt - first.startedAt)) <= 500);
        assert.equal(node, first.acks.at(-1));
      },
    ],
    // `checkCause` and `checkNamedFaults` check the sentences about causes.
    [/^(?:A cause|A possible cause|One of the causes): /, () => {}],
  ]);
}

/** Checks that the cause names the faults in its evidence, and all that its remedy changed. */
function checkCause({ scenario }: Timeline, explanation): void {
  const { cause, remedy } = explanation;
  assert.equal(cause.startsWith("No cause was found"), remedy === null);
  if (remedy === null || cause.includes("faults came together")) return;
  const named = namedFaults(scenario, explanation);
  const [answer] = cause.split(/(?<=\.) /);
  assert.deepEqual(
    new Set(answer.replaceAll(SIDE, "").match(/\b[ns]\d\b/g)),
    new Set(named.flatMap(({ node }) => node ?? [])),
  );
  const sides = [...answer.matchAll(SIDE)].map(([, nodes]) => nodes);
  for (const { groups } of named.filter(({ kind }) => kind === "partition")) {
    assert.ok(groups.some((group) => sides.includes(listed(group))));
  }
  assert.equal(answer.includes("split"), named.some(({ kind }) => kind === "partition"));
  assert.equal(answer.includes("accepted"), named.some(({ kind }) => kind === "accept-loss"));
  for (const fault of scenario.faults) {
    assert.ok(named.includes(fault) || remedy.scenario.faults.includes(fault));
  }
  const differs = (of) =>
    scenario.workload.operations
      .some((each, i) => of(each) !== of(remedy.scenario.workload.operations[i]));
  assert.equal(answer.includes("in time"), differs(({ atUs }) => atUs));
  assert.equal(/waited for only|all owners/.test(answer), differs(({ options }) => options.r));
}

/** Checks that the explained event does not happen in a fresh run of the remedy. */
function checkRemedy(timeline: Timeline, kind: string, { operations, remedy }): void {
  const other = finished(remedy.scenario);
  const { history } = timeline.finished.driver;
  const all = operations.map((id) => sameIn(other, timeline, history.get(id)));
  for (const [i, id] of operations.entries()) {
    if (kind === "refused" || history.get(id).outcome === "ok") assert.equal(all[i].outcome, "ok");
  }
  const [low, high] = all.map(({ id }) => id).toSorted((a, b) => a - b);
  if (kind === "stale") assert.ok(!isStale(other, all[1]));
  if (kind === "siblings") assert.ok(hadSeen(other.finished.driver.history, high, low));
  if (kind === "lost") {
    assert.ok(!other.marks.some((m) => m.kind === kind && m.operations[0] === low));
  }
}

/** Checks that a served request's slots are full from its answer on, and never before. */
function checkSlots(timeline: Timeline, operation): void {
  const record = timeline.requests.of(operation.id);
  if (operation.outcome === "ok") assert.ok(record?.isHeard);
  if (!record?.isHeard) return;
  assert.ok(record.answeredAt <= operation.endedAt, "the client has heard the coordinator");
  const needed = operation.options[operation.kind === "get" ? "r" : "w"];
  const filled = (at: number) =>
    quorumOf({ ...operation, needed, record }, at, 0, () => null).slots.filter(Boolean);
  const isAnswered = operation.outcome === "ok";
  const sent = timeline.recorder.messages.findLast((each) =>
    each.from === record.coordinator && (each.about === operation.id ||
      (each.content.status === "forwarded" && each.sentAt === record.answeredAt))
  );
  if (isAnswered) assert.ok(filled(sent.sentAt - 1).length < needed);
  assert.equal(filled(isAnswered ? sent.sentAt : Infinity).length === needed, isAnswered);
  if (isAnswered) assert.ok(filled(Infinity).every(({ node }) => operation.acks.includes(node)));
}

/** Checks that each anomaly reported for a shopper's read is real, and that none is missed. */
function checkSurprises(timeline: Timeline, read): void {
  const { history, operations } = timeline;
  const cause = new Surprises(timeline, new RequestWords(timeline, SHOPPERS)).of(read).join(" ");
  const returned = read.returned.map((id) => history.get(id));
  const ended = returned.filter(({ endedAt }) => endedAt <= read.endedAt);
  const count = (form: RegExp) => cause.match(form)?.length ?? 0;
  assert.equal(count(/still in progress/g), returned.length - ended.length, cause);
  assert.equal(
    count(/which had failed|which got no answer/g),
    ended.filter(({ outcome }) => outcome !== "ok").length,
    cause,
  );
  const isIn = (writes, { id }) => writes.some((each) => each === id || hadSeen(history, each, id));
  const before = operations.filter(({ key, endedAt, outcome }) =>
    key === read.key && endedAt < read.startedAt && outcome === "ok"
  );
  const seen = before.findLast(({ kind }) => kind === "get")?.returned.map((id) => history.get(id));
  const wentBack = read.outcome === "ok" &&
    seen?.some((write) => !before.includes(write) && !isIn(read.returned, write));
  assert.equal(cause.includes("An earlier read returned"), wentBack === true, cause);
  const missed = before.filter((each) => each.kind === "put" && !isIn(read.returned, each));
  if (!timeline.scenario.faults.some(({ kind }) => ["wipe", "remove"].includes(kind))) {
    return assert.doesNotMatch(cause, /no node had it/);
  }
  const stored = missed.length === 0
    ? []
    : [read.startedAt, read.endedAt].flatMap((at) =>
      timeline.frameAt(at).keys.find(({ key }) => key === read.key)?.copies
        .flatMap(({ writes }) => writes) ?? []
    );
  const isGone = missed.some((write) => !isIn(stored, write));
  assert.equal(cause.includes("no node had it"), isGone, cause);
}

Deno.test("why: writes that overlap during a split have both causes", () => {
  for (const atMs of [4301, 4312]) {
    const acts = `300.add.Ann_2300.split_4300.add.Ann_${atMs}.add.Bob_6300.heal_8300.read.Ann`;
    const timeline = finished(new Staging(readPlot(`?acts=${acts}`)).scenario);
    const mark = timeline.marks.findLast(({ kind }) => kind === "siblings");
    const explanation = whyOf(timeline).explain(mark);
    assert.match(explanation.cause, /because the network was split \(.*\), and the two overlapped/);
    checkRemedy(timeline, "siblings", explanation);
  }
});

Deno.test("why: every sentence, remedy and slot is true of its run", () => {
  const random = SeededRandom.from(`why ${TEST_SEED}`);
  const found = new Map<string, { all: number; remedied: number; claimed: number }>();
  const reasons: string[] = [];
  const isServedShopper = ({ outcome, client }) => outcome === "ok" && client in SHOPPERS;
  for (let run = 0; run < RUNS; run++) {
    const plot = randomPlot(random);
    const timeline = finished(new Staging(plot).scenario);
    const why = whyOf(timeline);
    const served = timeline.operations.findLast(({ outcome }) => outcome === "ok");
    const explained = ["stale", "siblings", "refused", "lost"].flatMap((kind) => {
      const mark = timeline.marks.findLast((each) => each.kind === kind);
      return mark === undefined ? [] : [[kind, why.explain(mark), mark]];
    });
    let checking = "the slots";
    try {
      for (const operation of timeline.operations) checkSlots(timeline, operation);
      checking = "the surprises";
      for (const each of timeline.operations) {
        const isOfShopper = !each.healing && each.client < SHOPPERS.length;
        if (isOfShopper && each.kind === "get") checkSurprises(timeline, each);
      }
      for (const each of timeline.operations.filter(isServedShopper)) {
        checking = why.served(each.id).cause;
        if (checkStandIns(timeline, each, checking)) reasons.push("stand-in");
        const read = each.kind === "get" ? each : firstHalfOf(each, timeline);
        reasons.push(checkQuorums(timeline, read, checking));
      }
      for (
        const [kind, explanation, mark] of [
          ...explained,
          ...served ? [["served", why.served(served.id)]] : [],
        ]
      ) {
        for (const sentence of explanation.sentences) {
          checking = sentence.text;
          const claim = [...claimsOf(timeline, explanation, sentence)]
            .find(([form]) => form.test(sentence.text));
          assert.ok(claim, "no check knows this sentence");
          claim[1](...claim[0].exec(sentence.text).slice(1));
        }
        checking = explanation.cause;
        if (kind !== "served") checkCause(timeline, explanation);
        if (kind === "stale") {
          reasons.push(checkQuorums(timeline, timeline.history.get(mark.operations[0]), checking));
        }
        checking = `the run ${explanation.remedy?.text}`;
        if (explanation.remedy !== null) checkRemedy(timeline, kind, explanation);
        checking = explanation.cause;
        const isClaimed = explanation.remedy !== null &&
          checkNamedFaults(timeline, mark, explanation);
        const { all = 0, remedied = 0, claimed = 0 } = found.get(kind) ?? {};
        found.set(kind, {
          all: all + 1,
          remedied: remedied + Number(explanation.remedy !== null),
          claimed: claimed + Number(isClaimed),
        });
      }
    } catch (cause) {
      throw new Error(`/${queryOf(plot)}: ${checking}`, { cause });
    }
  }
  for (const reason of ["stand-in", "sloppy", "small"]) assert.ok(reasons.includes(reason), reason);
  for (const kind of ["stale", "siblings", "refused", "lost"]) {
    const { all, remedied, claimed } = found.get(kind);
    assert.ok(all >= 8 && remedied >= 0.8 * all, `${kind}: ${remedied} of ${all} have a remedy`);
    assert.ok(claimed >= 0.7 * all, `${kind}: ${claimed} of ${all} have a confirmed cause`);
  }
});
