/** `admin export`: writes every key of a cluster, with all its versions, to a file. */
import { versioning } from "../../../lib/dynamo/versions/versions.ts";
import { formatShare, plural } from "../../../lib/text/format.ts";
import { showProgress } from "../../progress.ts";
import type { Access } from "../access.ts";
import { log, report } from "../output.ts";
import { ExportText, SETTINGS } from "./file_format.ts";
import { writeOutput } from "./files.ts";
import { RingReader } from "./ring_reader.ts";

export async function exportCluster(access: Access, { out }: { out: string }): Promise<number> {
  const startedAt = new Date().toISOString();
  const { members, reached: [{ status }] } = await access.members();
  const { cluster, config } = status;
  // A node that another cluster claims is exported alone, which must not pass for that cluster's backup.
  if (members.length === 1 && !status.ready) {
    log(...status.warnings.map((each) => `warning: ${each}`));
  }
  const settings = SETTINGS.parse(config);
  const reader = new RingReader(access, members, versioning(settings.mode));
  const text = new ExportText();
  const unreachable = () => [...reader.missed.keys()].sort();
  await writeOutput(out, async (write) => {
    await write(text.head({ cluster, startedAt, ...settings }));
    for await (const { records, done } of reader.windows()) {
      await write(text.records(records));
      showProgress(`exporting: ${formatShare(done)}, ${plural(text.keys, "key")}`);
    }
    await write(text.end(unreachable()));
  });
  const missed = unreachable();
  log(...missed.map((id) => `warning: ${id} was not read completely: ${reader.missed.get(id)}`));
  if (missed.length > 0) {
    log(
      `warning: only writes with W of ${missed.length + 1} or more are certain to be in the ` +
        `export (the cluster's W is ${config.w})`,
    );
  }
  const result = { keys: text.keys, unreachable: missed };
  const line = `Exported ${plural(text.keys, "key")}${out === "-" ? "" : ` to ${out}`}.`;
  // Standard output may be taken by the data.
  if (out === "-") log(access.isJson ? JSON.stringify(result) : line);
  else report(access.isJson, result, [line]);
  return 0;
}
