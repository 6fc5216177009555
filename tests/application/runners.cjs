// What must hold under every test runner. `load` imports a module as that runner does.
module.exports = async function check(load) {
  await load("dynamo-simulator/globals");
  const { fuzz } = await load("dynamo-simulator/simulation");
  const { DynamoClient } = await load("dynamo-simulator/client");
  const { operations } = await fuzz({ seeds: 2, nodes: 1, kinds: [] }, async (cluster) => {
    const [date, uptime] = [Date.now(), performance.now()];
    await new Promise((wake) => setTimeout(wake, 5_000));
    await new Promise((wake) => process.nextTick(() => queueMicrotask(wake)));
    if (Date.now() - date !== 5_000 || performance.now() - uptime !== 5_000) {
      throw new Error("wrong time");
    }
    await new DynamoClient({ nodes: cluster.urls }).put("k", { json: [1] });
    if (typeof fetch === "function") await (await fetch(`${cluster.urls[0]}/kv/k`)).json();
  });
  // jsdom has no `fetch`, and there axios takes itself for a browser's.
  if (typeof fetch === "function") await checkSockets(load, fuzz);
  const behind = await fuzz({ nodes: 1 }, (cluster) => {
    cluster.sleep(1).then(() => Promise.reject(new Error("behind")));
  }).catch((error) => error);
  if (operations.ok < 2 || behind.seed !== 1) throw new Error(`wrong results: ${behind.message}`);
};

async function checkSockets(load, fuzz) {
  const library = async (name) => (await load(name)).default ?? load(name);
  const [axios, express, request] = await Promise.all(
    ["axios", "express", "supertest"].map(library),
  );
  await fuzz({ seeds: 2, nodes: 1, kinds: [], realSockets: "fail" }, async (cluster) => {
    const app = express().post(
      "/",
      async (_, response) =>
        response.sendStatus(
          (await axios.put(`${cluster.urls[0]}/kv/k`, "v", { timeout: 50 })).status,
        ),
    );
    await request(app).post("/").timeout(50).expect(200);
    cluster.process("shop", () => app.listen(3000));
    await cluster.restart("shop");
    await request("http://localhost:3000").post("/").timeout(50).expect(200);
  });
}
