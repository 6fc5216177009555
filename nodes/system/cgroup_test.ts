import { equal } from "node:assert/strict";
import { cgroupMemoryLimit } from "./cgroup.ts";

/** Returns the limit for these fake cgroup files, whose paths are relative to /sys/fs/cgroup. */
function limitWith(groups: string, files: Record<string, string | number>): number {
  return cgroupMemoryLimit((path) =>
    path === "/proc/self/cgroup" ? groups : `${files[path.replace("/sys/fs/cgroup/", "")] ?? ""}\n`
  );
}

Deno.test("cgroup v2: the lowest limit of the group and its parents counts", () => {
  const groups = "0::/db.slice/a:b.slice/dynamo.service\n";
  const own = "db.slice/a:b.slice/dynamo.service/memory.max";
  const files = { [own]: "max", "db.slice/memory.max": 900, "other.slice/memory.max": 100 };
  equal(limitWith(groups, files), 900);
  equal(limitWith(groups, { ...files, [own]: 2_000 }), 900);
  equal(limitWith(groups, { ...files, [own]: 800 }), 800);
  equal(limitWith(groups, { ...files, "db.slice/a:b.slice/memory.high": 700 }), 700);
  equal(limitWith(groups, { [own]: "max" }), Infinity);
  equal(limitWith("0::/\n", { "memory.max": 600 }), 600);
});

Deno.test("cgroup v1: only the memory controller's groups count", () => {
  const groups = "5:cpu,cpuacct:/other\n4:memory:/job/step\n1:name=systemd:/other\n0::/\n";
  const files = {
    "memory/job/step/memory.limit_in_bytes": "9223372036854771712",
    "memory/job/memory.limit_in_bytes": 900,
    "memory/other/memory.limit_in_bytes": 100,
  };
  equal(limitWith(groups, files), 900);
  equal(limitWith("4:memory:/docker/abc\n", { "memory/memory.limit_in_bytes": 600 }), 600);
});

Deno.test("a system without cgroups has no limit", () => equal(limitWith("", {}), Infinity));
