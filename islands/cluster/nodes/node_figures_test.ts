import { equal } from "node:assert/strict";
import { nodeStatus } from "../../../tests/dashboard/page_examples.ts";
import { NODE_FIGURES, type NodeRow } from "./node_figures.tsx";

Deno.test("the disk of a node that stores its data remotely is shown as unknown", () => {
  const disk = NODE_FIGURES.find(({ name }) => name === "Disk");
  const shown = (bytesOnDisk: number | null) =>
    disk?.cell({ status: nodeStatus({ bytesOnDisk }) } as NodeRow);
  equal(shown(0), "0 B");
  equal(shown(null), "–");
});
