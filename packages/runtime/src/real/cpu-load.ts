import { cpus, loadavg } from 'node:os'
import { performance } from 'node:perf_hooks'
import type { CpuLoad } from '../cpu-load.ts'

export function createRealCpuLoad(): CpuLoad {
  // Count the CPUs only once, because the call is slow on machines with many CPUs.
  const count = cpus().length
  return {
    busyMs: () => performance.eventLoopUtilization().active,
    freeCpus: () => count - (loadavg()[0] ?? 0),
  }
}
