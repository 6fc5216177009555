/** The commands for users. Each is `dynamo NAME` in the package and a task in a clone. */
import { commandLine } from "../../lib/text/command.ts";

interface UserCommand {
  /** The path of the command's source file, from the project's root. */
  readonly program: string;
  /** The command's line in the overview of `dynamo --help`. */
  readonly summary: string;
  /** The examples in the command's help, each as a description and the arguments. */
  readonly examples: readonly (readonly [about: string, args: string])[];
}

export const COMMANDS = {
  start: {
    program: "main.ts",
    summary: "Start the dashboard and a cluster of five nodes",
    examples: [
      ["Serve the dashboard at http://127.0.0.1:8000/", ""],
      ["Use any free port, and start no cluster", "--port 0 --no-cluster"],
    ],
  },
  cluster: {
    program: "cli/cluster.ts",
    summary: "Run a cluster of node processes until Ctrl-C",
    examples: [
      ["Run three nodes that keep their data", "--nodes 3 --data data/three"],
      ["Make stale reads likely", "--r 1 --w 1 --latency 'all=exp(0.1)'"],
    ],
  },
  node: {
    program: "cli/node.ts",
    summary: "Run one node, for clusters on several machines",
    examples: [
      [
        "Start n1 of three, which wait for admin init, after: openssl rand -hex 16 > secret",
        "--id n1 --secret-file secret --peers " +
        "n1=http://127.0.0.1:9101,n2=http://127.0.0.1:9102,n3=http://127.0.0.1:9103",
      ],
      [
        "Add a node to their cluster",
        "--id n4 --port 9104 --secret-file secret --join http://127.0.0.1:9101",
      ],
    ],
  },
  kv: {
    program: "cli/kv.ts",
    summary: "Get, put, delete, list and load keys",
    examples: [
      ["Set a key", `put cart '["milk"]' --url http://127.0.0.1:9100`],
      ["With the nodes in DYNAMO_NODES, save its value in a file", "get cart > cart.json"],
      ["Store each row of a table as user:ID", "load users.csv --key id --prefix user:"],
    ],
  },
  admin: {
    program: "cli/admin.ts",
    summary: "Inspect and change a running cluster",
    examples: [
      ["Create a new cluster", "init --url http://127.0.0.1:9101 --secret-file secret"],
      ["Show all members", "status --url http://127.0.0.1:9101"],
      ["Let a member leave", "leave n2 --url http://127.0.0.1:9101 --secret-file secret"],
    ],
  },
  load: {
    program: "cli/load.ts",
    summary: "Put load on a store, also on others, and check thresholds",
    examples: [
      ["Load a node for ten seconds", "http://127.0.0.1:9100 --seconds 10"],
      [
        "Check a limit at a fixed rate",
        "http://127.0.0.1:9100 --workload B --rate 500 --threshold 'p99<50ms'",
      ],
    ],
  },
  choose: {
    program: "cli/choose.ts",
    summary: "Choose the number of nodes, and N, R and W, for a load and targets",
    examples: [
      [
        "Survive a zone without stale reads",
        "--zone-latency 2 --rate 5000 --survive zone --fresh 1",
      ],
      ["Try the answer on real processes", "--latency 'uniform(20,40)' --p99 150 --verify"],
    ],
  },
  pbs: {
    program: "cli/pbs.ts",
    summary: "Predict staleness and latency of reads and writes (WARS model)",
    examples: [
      ["Predict one quorum", "--profile LNKD-DISK --n 3 --r 1 --w 1"],
      ["Rank all quorums", "--profile YMMR --consistent 0.999 --after-ms 10"],
    ],
  },
  simulate: {
    program: "cli/simulate.ts",
    summary: "Simulate a cluster deterministically in virtual time and check the result",
    examples: [
      ["Run with faults, and save the scenario", "--faults loss,partition,kill --save run.json"],
      ["Repeat that run exactly", "--replay run.json"],
    ],
  },
  fuzz: {
    program: "cli/fuzz.ts",
    summary: "Simulate many seeds with random clusters, workloads and faults",
    examples: [
      ["Run 200 seeds", "--seeds 200"],
      ["Let members come and go", "--seeds 200 --churn"],
    ],
  },
  explore: {
    program: "cli/explore.ts",
    summary: "Explore the orders of events in small clusters, and check every run",
    examples: [
      ["Take a quick look at all scopes", "--deviations 1"],
      ["Explore one scope for a minute at most", "wiped-disk --seconds 60"],
    ],
  },
  exercise: {
    program: "cli/exercise.ts",
    summary: "Write four parts of Dynamo yourself, and check them in random clusters",
    examples: [
      ["Write the four starter files", "--start"],
      ["Check the function merge(a, b) that merge.ts exports", "merge.ts --seeds 50"],
    ],
  },
  grade: {
    program: "cli/grade.ts",
    summary: "Check the students' saved lessons and exercises, and write one CSV file",
    examples: [
      ["Grade the saved files and the students' folders in hand-ins", "hand-ins --out marks.csv"],
      ["Take a quick look", "hand-ins --out marks.csv --seeds 20"],
    ],
  },
  experiment: {
    program: "cli/experiment.ts",
    summary: "Run experiments and compare the results with published figures",
    examples: [
      ["List the experiments", "list"],
      ["Run one, and write its report", "run sibling-explosion --out out/siblings"],
    ],
  },
  site: {
    program: "cli/site.ts",
    summary: "Write lessons, time machine and reports as static files",
    examples: [
      ["Write the pages", "--out out/site"],
      ["Add the report of an experiment", "--out out/site --reports out/siblings"],
    ],
  },
  soak: {
    program: "cli/soak.ts",
    summary: "Run node processes under faults and check that no acknowledged write is lost",
    examples: [
      ["Run for 20 seconds", "--seconds 20"],
      ["Include wiped disks, old backups, joins and leaves", "--seconds 1200 --acts all"],
    ],
  },
  bench: {
    program: "cli/bench.ts",
    summary: "Run benchmarks, also of etcd if it is installed",
    examples: [
      ["Measure the store with 64 clients", "--only store --clients 64"],
      ["Measure the simulator", "--only simulator"],
    ],
  },
} as const satisfies Readonly<Record<string, UserCommand>>;

export type CommandName = keyof typeof COMMANDS;

/** Returns the section "Examples" that ends a command's help. */
export function examplesOf(name: CommandName): string {
  const examples = COMMANDS[name].examples
    .map(([about, args]) => `  # ${about}\n  ${commandLine(name)} ${args}`.trimEnd());
  return `Examples:\n${examples.join("\n")}`;
}
