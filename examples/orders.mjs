// An order service on Express and axios. `orders.test.mjs` tests it.
import axios from "axios";
import express from "express";

export function createApp(nodeUrls) {
  const nodes = nodeUrls.map((url) => axios.create({ baseURL: `${url}/kv/`, timeout: 1_000 }));

  // A put without an answer may be stored all the same. Repeating these only adds equal siblings.
  async function put(key, value) {
    for (const node of nodes) {
      try {
        return await node.put(encodeURIComponent(key), value);
      } catch (error) {
        if (node === nodes.at(-1) || error.status < 500) throw error;
      }
    }
  }

  const app = express();
  app.use(express.json());
  app.put("/orders/:id", async ({ params: { id }, body }, response) => {
    try {
      // No transaction spans two keys. A mailer can skip an entry whose order is missing, but it
      // cannot find an order whose entry is missing. So the entry goes first.
      await put(`outbox:${id}`, { confirm: id });
      await put(`order:${id}`, body);
      response.sendStatus(201);
    } catch {
      response.sendStatus(503);
    }
  });
  return app;
}
