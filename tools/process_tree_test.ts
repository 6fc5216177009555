import { isAlive } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";
import { terminateTree } from "./process_tree.ts";

Deno.test({
  name: "a process ends with its grandchildren",
  ignore: !await new Deno.Command("sh", { args: ["-c", "ps"] }).output().then(
    ({ success }) => success,
    () => false,
  ),
  fn: async () => {
    const args = ["-c", "sh -c 'sleep 600 & echo $!; wait' & wait"];
    const child = new Deno.Command("sh", { args, stdout: "piped" }).spawn();
    const output = child.stdout.getReader();
    const grandchild = Number(new TextDecoder().decode((await output.read()).value));
    terminateTree(child.pid);
    await Promise.all([child.status, output.cancel()]);
    await until("the grandchild has ended", async () => !await isAlive(grandchild));
  },
});
