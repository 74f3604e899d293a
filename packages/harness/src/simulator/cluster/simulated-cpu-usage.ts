// Simulates a machine's CPU load, which changes randomly every few seconds, so that leaders are alternately consolidated and spread out.
import type { CpuLoad } from '@quorate/runtime'
import { SeededRandom } from '../../shared/seeded-random.ts'

const SPAN_MS = 5_000
const CPUS = 4

export function simulatedCpuUsage(seed: number, name: string, nowMs: () => number): CpuLoad {
  const random = new SeededRandom(seed, `${name}/effort`)
  let [fromMs, busyMs, utilization] = [nowMs(), 0, 0]
  const advance = (): void => {
    for (let now = nowMs(); now > fromMs;) {
      const untilMs = Math.min(now, (Math.floor(fromMs / SPAN_MS) + 1) * SPAN_MS)
      busyMs += utilization * (untilMs - fromMs)
      fromMs = untilMs
      if (fromMs % SPAN_MS === 0) utilization = random.chance(0.5) ? 0 : random.next()
    }
  }
  return {
    busyMs: () => {
      advance()
      return busyMs
    },
    freeCpus: () => {
      advance()
      return CPUS * (1 - utilization)
    },
  }
}
