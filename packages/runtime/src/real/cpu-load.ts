import { cpus, loadavg } from 'node:os'
import { performance } from 'node:perf_hooks'
import type { CpuLoad } from '../cpu-load.ts'

export function createRealCpuLoad(): CpuLoad {
  // Counting the CPUs takes longer the more there are.
  const count = cpus().length
  return {
    busyMs: () => performance.eventLoopUtilization().active,
    freeCpus: () => count - (loadavg()[0] ?? 0),
  }
}
