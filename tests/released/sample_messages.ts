/**
 * Runs seeds of the fuzzer in the checkout of any release, and prints samples of what its replicas send
 * and store, as JSON. In that checkout: `deno run -A --config deno.json THIS_FILE SEEDS`.
 *
 * A message becomes a sample if one of its fields has a form that no earlier sample has there.
 */
import { pathToFileURL } from "node:url";

const { Replica } = await import(pathToFileURL("lib/dynamo/replica.ts").href);
const { fuzzSeed } = await import(pathToFileURL("lib/simulation/scenario/fuzz.ts").href);

const samples = { requests: [], replies: [], documents: [] };
const seen = new Map();

function formOf(value) {
  if (typeof value === "string") return /^[a-z-]+$/.test(value) ? value : value.length;
  if (typeof value === "number") return `${Math.sign(value)} ${Number.isSafeInteger(value)}`;
  if (Array.isArray(value)) return `list ${Math.min(value.length, 8)}`;
  return value !== null && typeof value === "object" ? Object.keys(value).join() : value;
}

/** Records the forms of the value and of all its parts. Returns true if one of them is new. */
function hasNewForm(places, name, value) {
  if (!places.has(name)) places.set(name, { forms: new Set(), parts: new Map() });
  const { forms, parts } = places.get(name);
  let isNew = forms.size < forms.add(formOf(value)).size;
  if (value === null || typeof value !== "object") return isNew;
  for (const [field, part] of Object.entries(value)) {
    const isItem = Array.isArray(value) && (value.length > 8 || typeof part === "object");
    if (hasNewForm(parts, isItem ? "item" : field, part)) isNew = true;
  }
  return isNew;
}

function note(kind, message) {
  if (hasNewForm(seen, `${kind} ${message.method ?? message.status}`, message)) {
    samples[kind].push(structuredClone(message));
  }
}

const { step } = Replica.prototype;
Replica.prototype.step = function (now, event, effects) {
  if (event.kind === "peer") note("requests", event.request);
  // Skip tree replies whose fan-out the seed has reduced. No real process has such trees, so the
  // wire format rejects them.
  const isDrawnTree = event.reply?.status === "tree" && (this.node?.knobs?.treeFanOut ?? 16) !== 16;
  if (event.kind === "reply" && !isDrawnTree) note("replies", event.reply);
  step.call(this, now, event, {
    push(effect) {
      if (effect.kind === "save") note("documents", effect.document);
      effects.push(effect);
    },
  });
};

for (let seed = 1; seed <= Number(Deno.args[0]); seed++) fuzzSeed(seed);
// Only simulated nodes have `sim://` URLs, so they are replaced by `http://`.
console.log(JSON.stringify(samples).replaceAll("sim://", "http://"));
