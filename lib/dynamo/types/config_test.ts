import assert from "node:assert/strict";
import { clusterConfig, CONFIG_BOUNDS, ConfigError, fixedPart, timeoutMsMax } from "./config.ts";

Deno.test("config: an invalid value is refused with its name", () => {
  assert.throws(() => clusterConfig({ n: 3, r: 4 }), {
    name: "ConfigError",
    message: "r must be a whole number from 1 to 3: current value is 4",
  });
  assert.throws(() => clusterConfig({ n: 0 }), ConfigError);
  assert.throws(() => clusterConfig({ mode: "crdt" as "dvv" }), /mode must be one of dvv, vector/);
  for (const name of ["partitioning", "durability", "readFanout", "coordinator"]) {
    assert.throws(() => clusterConfig({ [name]: "other" }), new RegExp(`${name} must be one of`));
  }
  const grace = { tombstoneGraceMs: 1_999, timeoutMs: 2_000 };
  assert.throws(() => clusterConfig(grace), /tombstoneGraceMs must be at least timeoutMs \(2000\)/);
  clusterConfig({ ...grace, reapIntervalMs: 0 });
  assert.equal(clusterConfig({ n: 1 }).r, 1, "defaults are at most N");
  assert.equal(clusterConfig({ timeoutMs: 1000 }).patienceMs, 250);
});

/** Users rely on the default settings, so any change of a default belongs in CHANGELOG.md. */
Deno.test("config: the defaults", () => {
  assert.deepEqual(clusterConfig(), {
    cluster: "dynamo",
    n: 3,
    partitioning: "equal-partitions",
    partitions: 128,
    tokensPerNode: 32,
    mode: "dvv",
    r: 2,
    w: 2,
    pr: 0,
    pw: 0,
    sloppy: true,
    timeoutMs: 2_000,
    patienceMs: 500,
    coordinator: "first",
    durability: "commit",
    readFanout: "all",
    readRepair: true,
    hintedHandoff: true,
    gossipIntervalMs: 1_000,
    adaptiveGossip: false,
    phiThreshold: 8,
    phiWindow: 100,
    hintsMax: 100_000,
    hintTtlMs: 10_800_000,
    handoffIntervalMs: 1_000,
    antiEntropyIntervalMs: 5_000,
    scrubIntervalMs: 10_000,
    tombstoneGraceMs: 86_400_000,
    reapIntervalMs: 60_000,
    antiEntropyKeysMax: 16,
    storageSlowMs: 50,
    handoffSendMax: 16,
    handoffReceiveMax: 64,
    transfersMax: 4,
    transferKeysMax: 16,
    requestsMax: 4_096,
    requestBytesMax: 268_435_456,
    siblingsMax: 100,
    siblingsWarn: 25,
    siblingBytesMax: 8_388_608,
  });
});

Deno.test("config: the least and the most of every number, and no more", () => {
  assert.deepEqual(CONFIG_BOUNDS, {
    n: [1, 20],
    r: [1, 20],
    w: [1, 20],
    pr: [0, 20],
    pw: [0, 20],
    partitions: [1, 65_536],
    tokensPerNode: [1, 1_024],
    timeoutMs: [1, 600_000],
    patienceMs: [1, 600_000],
    requestsMax: [1, 1_000_000],
    requestBytesMax: [1, 1_099_511_627_776],
    siblingsMax: [1, 10_000],
    siblingsWarn: [1, 10_000],
    siblingBytesMax: [1, 1_073_741_824],
    gossipIntervalMs: [0, 600_000],
    phiWindow: [1, 10_000],
    hintsMax: [0, 100_000_000],
    hintTtlMs: [1, 31_536_000_000],
    handoffIntervalMs: [1, 600_000],
    antiEntropyIntervalMs: [0, 600_000],
    scrubIntervalMs: [0, 86_400_000],
    tombstoneGraceMs: [0, 31_536_000_000],
    reapIntervalMs: [0, 86_400_000],
    antiEntropyKeysMax: [1, 10_000],
    storageSlowMs: [1, 600_000],
    handoffSendMax: [1, 10_000],
    handoffReceiveMax: [1, 10_000],
    transfersMax: [1, 10_000],
    transferKeysMax: [1, 10_000],
    phiThreshold: [0, 100],
  });
  const isRefused = (given: Parameters<typeof clusterConfig>[0]) => {
    try {
      clusterConfig(given);
      return false;
    } catch {
      return true;
    }
  };
  const thresholds = [0, 0.1, 100, 100.1].map((phiThreshold) => isRefused({ phiThreshold }));
  assert.deepEqual(thresholds, [true, false, false, true]);
  const windows = [0, 1, 1.5, 10_000, 10_001].map((phiWindow) => isRefused({ phiWindow }));
  assert.deepEqual(windows, [true, false, true, false, true]);
  assert.equal(clusterConfig({ timeoutMs: 1 }).patienceMs, 1);
});

Deno.test("config: no request may last longer than a tombstone, where tombstones are reaped", () => {
  const grace = { tombstoneGraceMs: 5_000 };
  assert.equal(timeoutMsMax(clusterConfig(grace)), 5_000);
  assert.equal(timeoutMsMax(clusterConfig()), 600_000);
  assert.equal(timeoutMsMax(clusterConfig({ ...grace, reapIntervalMs: 0 })), 600_000);
  clusterConfig({ tombstoneGraceMs: 2_000, timeoutMs: 2_000 });
});

Deno.test("config: what a cluster can never change", () => {
  const { cluster, n, partitioning, partitions, tokensPerNode, mode } = clusterConfig();
  assert.deepEqual(fixedPart(clusterConfig({ timeoutMs: 9 })), {
    cluster,
    n,
    partitioning,
    partitions,
    tokensPerNode,
    mode,
  });
});

Deno.test("config: the name of a cluster is short and plain, as it is part of every message", () => {
  for (const cluster of ["a", "7", "My.cluster_1-b", "a".repeat(64)]) clusterConfig({ cluster });
  for (const cluster of ["", "-a", "a b", "ä", "a".repeat(65)]) {
    assert.throws(() => clusterConfig({ cluster }), /^ConfigError: cluster must be 1 to 64 of/);
  }
});
