import assert from "node:assert/strict";
import type { LogEntry } from "../record/fault_log.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { News } from "./news.ts";

Deno.test("news: facts with other sources or other carriers are kept apart", () => {
  const log: LogEntry[] = [
    { kind: "notice", node: "n2", peer: "n1", at: 10 },
    { kind: "answer", node: "n2", peer: "n1", at: 20 },
  ];
  const news = new News(log, parseScenario({ nodes: 3 }));
  const sources = [{ node: "n1", at: 5 }];
  const facts = [
    news.membershipFact(sources),
    news.eraFact(sources),
    news.eraFact(sources, ["notice", "answer"]),
    news.eraFact([{ node: "n1", at: 25 }]),
    news.eraFact([{ node: "n2", at: 5 }]),
  ];
  assert.deepEqual(facts.map((fact) => fact.knownFrom("n2", 0)), [10, 20, Infinity, Infinity, 5]);
});
