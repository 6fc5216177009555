/**
 * Reads the CPU time and memory of other processes from /proc on Linux. On other systems the
 * results are null, and the benchmark's table shows a dash.
 */

export interface ProcessUsage {
  /** User and system CPU time since the process started, in milliseconds. */
  readonly cpuMs: number;
  /** The part of `cpuMs` that the main thread has used, or NaN if it cannot be read. */
  readonly mainThreadCpuMs: number;
  readonly residentBytes: number;
  /** The highest resident memory since the process started. */
  readonly peakBytes: number;
}

/** Ticks per second in /proc/PID/stat (USER_HZ): 100 on every Linux that Deno supports. */
const TICKS_PER_SECOND = 100;

export async function usageOf(pid: number): Promise<ProcessUsage | null> {
  try {
    const [stat, status, mainThreadCpuMs] = await Promise.all([
      Deno.readTextFile(`/proc/${pid}/stat`),
      Deno.readTextFile(`/proc/${pid}/status`),
      // The main thread's id is the id of its process.
      Deno.readTextFile(`/proc/${pid}/task/${pid}/stat`).then(cpuMsIn, () => NaN),
    ]);
    const peakBytes = residentBytesIn(status, "VmHWM");
    return {
      cpuMs: cpuMsIn(stat),
      mainThreadCpuMs,
      residentBytes: residentBytesIn(status),
      peakBytes,
    };
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}

/**
 * Returns the CPU time that the whole machine has used since it booted, in milliseconds, without
 * idle time and I/O wait. Null without /proc.
 */
export async function busyMs(): Promise<number | null> {
  try {
    return busyMsIn(await Deno.readTextFile("/proc/stat"));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}

/**
 * Returns the busy CPU time in the text of /proc/stat, whose first line lists the ticks for user,
 * nice, system, idle, iowait, irq, softirq and steal.
 */
export function busyMsIn(stat: string): number {
  const firstLine = stat.slice(0, stat.indexOf("\n"));
  const fields = firstLine.split(/\s+/).slice(1).map(Number);
  const [user, nice, system, , , irq, softirq, steal] = fields;
  const ticks = [user, nice, system, irq, softirq, steal]
    .reduce<number>((sum, each) => sum + (each ?? 0), 0);
  return ticks / TICKS_PER_SECOND * 1_000;
}

/**
 * Returns user plus system CPU time from fields 14 and 15 of /proc/PID/stat. Fields are counted
 * from the end of the process's name in parentheses, as that name may contain spaces.
 */
export function cpuMsIn(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND * 1_000;
}

export function residentBytesIn(status: string, field = "VmRSS"): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status)?.[1] ?? NaN) * 1_024;
}
