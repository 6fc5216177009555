// An ordinary order service, which knows nothing about the simulator. The parameter `bug` plants
// one mistake in it.
import { randomUUID } from "node:crypto";
import { Hono } from "hono";
import pLimit from "p-limit";
import pRetry from "p-retry";
import pTimeout from "p-timeout";

export function createShop(urls, bug) {
  const limit = pLimit(4);
  const ask = (key, init) =>
    limit(async () => {
      const url = `${urls[Math.floor(Math.random() * urls.length)]}/kv/${key}`;
      const answer = await pTimeout(fetch(url, init), { milliseconds: 800 });
      if (answer.status >= 500) throw new Error(`the store answers ${answer.status}`);
      return answer;
    });
  const retried = (attempt) =>
    pRetry(() => attempt().catch((error) => Promise.reject(new Error(error.message))), {
      retries: 4,
      minTimeout: 200,
      randomize: true,
    });

  async function read(customer) {
    const answer = await ask(customer).catch((error) => {
      if (bug !== "an error is an empty list") throw error;
    });
    const context = answer?.headers.get("x-dynamo-context");
    if (answer === undefined || answer.status === 404) return { orders: [], context };
    const body = await answer.json();
    if (answer.status === 200) return { orders: body, context };
    const lists = body.siblings.map(({ value, valueBase64 }) =>
      JSON.parse(value ?? atob(valueBase64))
    );
    const all = bug === "the first sibling wins" ? lists[0] : lists.flat();
    return { orders: [...new Map(all.map((order) => [order.id, order])).values()], context };
  }

  return new Hono()
    .post("/:customer/orders/:item", async (c) => {
      const { customer, item } = c.req.param();
      const first = randomUUID();
      await retried(async () => {
        const id = bug === "each try has a new id" ? randomUUID() : first;
        const { orders, context } = await read(customer);
        const body = JSON.stringify([...orders.filter((each) => each.id !== id), {
          id,
          item,
          at: Date.now(),
        }]);
        await ask(customer, {
          method: "PUT",
          body,
          headers: context ? { "x-dynamo-context": context } : {},
        });
      });
      return c.body(null, 201);
    })
    .get("/:customer/orders", async (c) => {
      const { orders } = await retried(() => read(c.req.param("customer")));
      return c.json(orders.map(({ item }) => item));
    })
    .onError((error, c) => c.text(error.message, 503));
}
