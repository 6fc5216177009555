/**
 * Looks for nodes in `--peers` that belong to a separate cluster, as after a trial start on each of
 * two machines. Neither cluster lists the other's node, so neither calls the other, and both would
 * look healthy.
 */
import type { Warning } from "../../lib/health/warnings.ts";
import type { ListedPeer } from "../config/peer_list.ts";
import type { NodeService } from "../host/node_service.ts";
import type { NodeLog } from "../system/log.ts";
import { askCluster } from "./ask_peers.ts";
import { belongsTo } from "./cluster_choice.ts";
import type { DiskMemory } from "./disk_memory.ts";

const ASK_AGAIN_MS = 2_000;

export class ListedStrangers {
  warnings: readonly Warning[] = [];

  /**
   * Keeps asking the listed nodes that are not members, and updates `warnings`. Resolves when the
   * membership knows every listed node, or when this node stops.
   */
  async watch(
    service: NodeService,
    listed: readonly ListedPeer[],
    disk: DiskMemory,
    log: NodeLog,
  ): Promise<void> {
    while (service.readiness.whyRefused("peers") === null) {
      const unknown = listed.filter(({ id }) =>
        id !== service.self.id && service.memberOf(id) === null
      );
      const { secret, ca } = service;
      const answers = await Promise.all(unknown.map(({ url }) => askCluster(url, { secret, ca })));
      const logged = this.warnings.map(({ text }) => text);
      this.warnings = answers.filter((each) => each.kind === "cluster" && !belongsTo(disk, each))
        .map(({ url }) => ({
          code: "other-cluster",
          text: `${url} of --peers is a node of another cluster`,
        }));
      for (const { text } of this.warnings) {
        if (!logged.includes(text)) log.warn(text, { event: "stranger" });
      }
      if (unknown.length === 0) return;
      await new Promise((resolve) => setTimeout(resolve, ASK_AGAIN_MS));
    }
  }
}
