/** Tables that name no unit, but whose form shows the tool that wrote them. */
import type { TimeUnit } from "../../../random/duration.ts";
import { headOf } from "./cells.ts";
import { LineError } from "./measurements.ts";
import type { Table } from "./table.ts";

interface Tool {
  readonly name: string;
  readonly unit: TimeUnit;
  /** Each matches the words of one head. */
  readonly heads: readonly RegExp[];
  /** The column with the time of a whole request. */
  readonly column?: string;
}

const TOOLS: readonly Tool[] = [
  { name: "hey", unit: "s", heads: [/^response time$/, /^dns ?dialup$/], column: "response time" },
  { name: "curl", unit: "s", heads: [/^time total$/], column: "time total" },
  { name: "curl", unit: "s", heads: [/^time (namelookup|(app)?connect|(pre|start)transfer)$/] },
  {
    name: "JMeter",
    unit: "ms",
    heads: [/^time ?stamp$/, /^elapsed$/, /^label$/],
    column: "elapsed",
  },
  { name: "k6", unit: "ms", heads: [/^metric name$/, /^timestamp$/, /^metric value$/] },
];
/** Time in ns, status code, latency, bytes out, bytes in. */
const VEGETA = /^\d{19},\d{1,3}(,\d+){3}/;
/** Time in ms, value, direction, block size, and in later versions offset and priority. */
const FIO = /^\d+, \d+, [012], (\d+)(, (0x)?[\da-f]+){0,3}$/;
/** The labels that users give to curl's times, which are seconds with six decimals. */
const OWN_LABEL = /\b([a-z]{1,20})(?= ?[:=] {0,20}\d+[.,]\d{6}(?!\d| ?[mµun]s))/gi;

/** `line` is the file's first. Throws {@link LineError}. */
export function toolOf(
  { head }: Table,
  line: string,
  name: string,
): Omit<Tool, "heads"> | null {
  if (Number(FIO.exec(line.trim())?.[1]) % 512 === 0) {
    if (!/_(bw|iops)(\.\d+)?\.log$/.test(name)) return { name: "fio", unit: "ns", column: "2" };
    throw new LineError(
      1,
      "this log of fio has rates, not latencies: run fio with --write_lat_log",
    );
  }
  if (VEGETA.test(line)) return { name: "vegeta", unit: "ns", column: "3" };
  const words = head?.cells.map((cell) => headOf(cell).words) ?? [];
  return TOOLS.find(({ heads }) => heads.every((form) => words.some((each) => form.test(each)))) ??
    null;
}

/** The JSON lines of k6, and curl's labelled times, as tables. Other text stays as it is. */
export function asTableText(text: string): string {
  if (/^\s*\{[^\n]{0,1000}"type":"Metric"/.test(text)) {
    const rows = text.split("\n").slice(1).map((line) => {
      if (!line.includes('"type":"Point"')) return "";
      return [/"metric":"(\w+)"/, /"time":"([^"]+)"/, /"value":([\d.e+-]+)/]
        .map((field) => field.exec(line)?.[1]).join();
    });
    return `metric_name,timestamp,metric_value\n${rows.join("\n")}`;
  }
  const own = [...text.matchAll(OWN_LABEL)].map(([, label]) => label?.toLowerCase());
  const named = own.includes("connect") && own.includes("total")
    ? text.replace(OWN_LABEL, (label) => `time_${label.toLowerCase()}`)
    : text;
  const labelled = [...named.matchAll(/\b(time_\w{1,20})"? ?[:=] {0,20}(\d+)[.,](\d+)/g)];
  if (!labelled.some(([, name]) => name === "time_total")) return text;
  const rows = labelled.map(([, name, whole, fraction]) => `${name},${whole}.${fraction}`);
  return `metric,value (s)\n${rows.join("\n")}`;
}
