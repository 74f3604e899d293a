import { cpus, loadavg } from 'node:os'
import { performance } from 'node:perf_hooks'
import type { CpuLoad } from '../cpu-load.ts'
import { readOrEmpty } from './cgroup-limit.ts'

/** The machine's idle time is read at most this often. */
const SAMPLE_MS = 1_000
/** The unit of the times in /proc/stat (`USER_HZ`). */
const TICK_MS = 10

/** The total time for which the event loop has been idle, in ms. Unlike `busyMs`, it allocates nothing. */
export const realIdleMs = (): number => performance.nodeTiming.idleTime

/** Asks the operating system only from the first `freeCpus` on. Clients never call it, and on Deno they would need further permissions. */
export function createRealCpuLoad(): CpuLoad {
  let freeCpus: (() => number) | undefined
  return {
    busyMs: () => performance.eventLoopUtilization().active,
    freeCpus: () => (freeCpus ??= sampleFreeCpus())(),
  }
}

function sampleFreeCpus(): () => number {
  // Count the CPUs only once, because the call is slow on machines with many CPUs.
  const count = cpus().length
  let last = { at: performance.now(), stat: readStat() }
  let idleCpus = count
  return () => {
    const at = performance.now()
    if (at - last.at >= SAMPLE_MS) {
      const stat = readStat()
      idleCpus = idleCpusBetween(last.stat, stat, at - last.at) ?? count
      last = { at, stat }
    }
    // The load average alone would show free CPUs for half a minute after the machine has become saturated.
    return Math.min(idleCpus, count - (loadavg()[0] ?? 0))
  }
}

const readStat = (): string => readOrEmpty('/proc/stat')

/**
 * Returns the mean number of idle CPUs between two texts of /proc/stat. Returns null if the file is missing, as outside Linux, if a sandbox
 * shows constant times, or if the idle time has fallen, which proc(5) allows for `iowait`.
 */
export function idleCpusBetween(before: string, after: string, elapsedMs: number): number | null {
  const earlier = ticksOf(before)
  const ticks = ticksOf(after).map((total, at) => total - (earlier[at] ?? NaN))
  const [idle = NaN, iowait = NaN] = ticks.slice(3)
  return idle + iowait >= 0 && ticks.some((spent) => spent > 0)
    ? ((idle + iowait) * TICK_MS) / elapsedMs
    : null
}

/** Returns the times user, nice, system, idle and iowait of all CPUs together. */
const ticksOf = (stat: string): number[] => stat.split(/\s+/, 6).slice(1).map(Number)
