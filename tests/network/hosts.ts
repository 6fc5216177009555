/**
 * Simulated hosts for a test: network namespaces, joined by a bridge. The process that creates them
 * must be in its own empty namespace (`unshare -rn`), so that none of the machine's interfaces is
 * touched.
 */
import assert from "node:assert/strict";

export const PORT = 9101;
const BRIDGE_ADDRESS = "10.77.0.254";
/** A MAC address that no interface has, so frames sent to it vanish without an error. */
const NOBODY = "02:00:00:00:00:01";

/** Runs a program to its end and returns its output. Throws unless it succeeds. */
export async function run(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await new Deno.Command(program, { args }).output();
  const out = new TextDecoder().decode(stdout);
  const errors = new TextDecoder().decode(stderr);
  assert.ok(code === 0, `${program} ${args.join(" ")} ended with ${code}: ${errors}${out}`);
  return out;
}

/** Returns the reason why this user cannot create simulated hosts, or null if they can. */
export function whyNoHosts(): Promise<string | null> {
  const probe = "ip link add name hub type bridge && ip link add name one type veth && " +
    "ip rule add ipproto tcp dport 1 blackhole && unshare -n true && nsenter --version";
  return run("unshare", "-rn", "sh", "-c", probe).then(() => null, (error) => error.message);
}

export async function makeBridge(): Promise<void> {
  assert.equal(await run("ip", "-o", "address"), "", "this must run in an empty network namespace");
  await run(
    "sh",
    "-ec",
    `ip link set dev lo up; ip link add name hub type bridge
     ip address add ${BRIDGE_ADDRESS}/24 dev hub; ip link set dev hub up`,
  );
}

export class Host {
  private constructor(private readonly holder: Deno.ChildProcess, public address: string) {}

  /**
   * Creates a host. A child process holds its namespace open by reading a pipe from this process,
   * so the host lasts as long as this process.
   */
  static async make(address: string): Promise<Host> {
    const holder = new Deno.Command("unshare", {
      args: ["-n", "sh", "-c", "echo made; exec cat"],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    assert.ok((await holder.stdout.getReader().read()).value, "unshare made no namespace");
    const { pid } = holder;
    await run(
      "sh",
      "-ec",
      `ip link add name to${pid} type veth peer name eth0 netns ${pid}
       ip link set dev to${pid} master hub up`,
    );
    const host = new Host(holder, address);
    await host.ip("link set dev lo up", "link set dev eth0 up");
    await host.moveTo(address);
    return host;
  }

  /** Returns the arguments for `nsenter` that run a command on this host. */
  enter(...command: string[]): string[] {
    return ["-t", `${this.holder.pid}`, "-n", ...command];
  }

  async moveTo(address: string): Promise<void> {
    await this.ip("address flush dev eth0", `address add ${address}/24 dev eth0`);
    this.address = address;
  }

  /**
   * Blocks this host's calls to the other host's node, while calls in the other direction still
   * work. Returns a function that heals the link.
   */
  async cutOneWay({ address }: Host): Promise<() => Promise<void>> {
    const rule = `to ${address} ipproto tcp dport ${PORT} blackhole`;
    await this.ip(`rule add ${rule}`);
    return () => this.ip(`rule delete ${rule}`);
  }

  /**
   * Silently drops all packets between this host and `other`. Returns a function that heals the
   * link.
   */
  async cutBothWays(other: Host): Promise<() => Promise<void>> {
    const ways = [[this, other], [other, this]] as const;
    for (const [from, { address }] of ways) {
      await from.ip(`neighbour replace ${address} lladdr ${NOBODY} dev eth0 nud permanent`);
    }
    return async () => {
      for (const [from, { address }] of ways) await from.ip(`neighbour delete ${address} dev eth0`);
    };
  }

  private async ip(...commands: string[]): Promise<void> {
    await run("nsenter", ...this.enter("sh", "-ec", commands.map((c) => `ip ${c}`).join("\n")));
  }
}
