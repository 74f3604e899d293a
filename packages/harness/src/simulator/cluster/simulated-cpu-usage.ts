// Simulates a machine's CPU load, which changes randomly every few seconds, so that leaders are alternately consolidated and spread out.
import type { CpuLoad } from '@quorate/runtime'
import { SeededRandom } from '../../shared/seeded-random.ts'

const CPUS = 4

interface UsagePattern {
  /** How long each utilization lasts. */
  readonly spanMs: number
  readonly draw: (random: SeededRandom) => number
}

const machineUsage: UsagePattern = {
  spanMs: 5_000,
  draw: (random) => (random.chance(0.5) ? 0 : random.next()),
}

/** A run with Redis ports lasts only seconds, and must meet both an idle and a saturated thread. */
export const portUsage: UsagePattern = {
  spanMs: 250,
  draw: (random) => (random.chance(0.5) ? random.between(0.9, 1) : machineUsage.draw(random)),
}

export function simulatedCpuUsage(
  seed: number,
  name: string,
  nowMs: () => number,
  { spanMs, draw }: UsagePattern = machineUsage,
): CpuLoad {
  const random = new SeededRandom(seed, `${name}/effort`)
  let [fromMs, busyMs, utilization] = [nowMs(), 0, 0]
  const advance = (): void => {
    for (let now = nowMs(); now > fromMs;) {
      const untilMs = Math.min(now, (Math.floor(fromMs / spanMs) + 1) * spanMs)
      busyMs += utilization * (untilMs - fromMs)
      fromMs = untilMs
      if (fromMs % spanMs === 0) utilization = draw(random)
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
