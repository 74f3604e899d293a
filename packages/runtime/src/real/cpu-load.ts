import { readFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { performance } from 'node:perf_hooks'
import type { CpuLoad } from '../cpu-load.ts'

/** The machine's idle time is read at most this often. */
const SAMPLE_MS = 1_000
/** The unit of the times in /proc/stat (`USER_HZ`). */
const TICK_MS = 10

export function createRealCpuLoad(): CpuLoad {
  // Count the CPUs only once, because the call is slow on machines with many CPUs.
  const count = cpus().length
  let last = { at: performance.now(), idleMs: machineIdleMs() }
  let idleCpus = count
  return {
    busyMs: () => performance.eventLoopUtilization().active,
    freeCpus: () => {
      const at = performance.now()
      if (at - last.at >= SAMPLE_MS) {
        const idleMs = machineIdleMs()
        idleCpus = idleMs === null || last.idleMs === null ? count : (idleMs - last.idleMs) / (at - last.at)
        last = { at, idleMs }
      }
      // The load average alone would show free CPUs for half a minute after the machine has become saturated.
      return Math.min(idleCpus, count - (loadavg()[0] ?? 0))
    },
  }
}

/** Returns the idle time of all CPUs together. Returns null outside Linux, and in a sandbox that hides the file or fills it with zeros. */
function machineIdleMs(): number | null {
  try {
    const [idle, iowait] = readFileSync('/proc/stat', 'latin1').split(/ +/, 6).slice(4)
    const ticks = Number(idle) + Number(iowait)
    return ticks > 0 ? ticks * TICK_MS : null
  } catch {
    return null
  }
}
