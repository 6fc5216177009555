/** `dynamo-simulator/simulation` in Node.js and Deno. Its types are those of `lib/own_code/mod.ts`. */
export { runScenario } from "../../lib/own_code/mod.ts";
