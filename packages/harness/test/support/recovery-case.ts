// Draws the link, the burst and the faults of one seed of `link-recovery.test.ts`.
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { kBPerSecond } from './slow-link.ts'

const KINDS = ['set', 'setMany', 'get', 'getMany', 'stale get', 'scan', 'getOrSet', 'lock', 'incr'] as const
/** Keeps a seed quick. */
const BURST_BYTES_MAX = 12_000_000
const BURST_CALLS_MAX = 300

export type RecoveryCase = ReturnType<typeof drawRecoveryCase>

export function drawRecoveryCase(seed: number) {
  const random = new SeededRandom(seed, 'recovery')
  const timeoutMs = random.wholeOfAnyScale(300, 10_000)
  const drawBandwidth = () =>
    kBPerSecond(random.wholeOfAnyScale(30, 2_000), random.pick([0, 65_536, 4_000_000]))
  const [up, down] = [drawBandwidth(), drawBandwidth()]
  const kinds = random.shuffle(KINDS).slice(0, random.wholeBetween(1, 3))
  // The burst's size, in multiples of what the link carries within one timeout.
  const load = random.chance(0.3) ? random.between(0.1, 0.6) : random.between(1.5, 20)
  const spreadMs = random.pick([0, 0, timeoutMs / 2, 3 * timeoutMs])
  const patientShare = random.pick([0, 0, 0.1])
  const burst = kinds.flatMap((kind) => {
    const { bytesPerMs } = kind === 'set' || kind === 'setMany' || kind === 'getOrSet' ? up : down
    const total = Math.min(BURST_BYTES_MAX, load * bytesPerMs * timeoutMs) / kinds.length
    // Values above 1 MiB travel in fragments.
    const bytes = Math.ceil(
      Math.min(total, Math.max(total / BURST_CALLS_MAX, random.wholeOfAnyScale(1_000, 5_000_000))),
    )
    return Array.from({ length: kind === 'lock' || kind === 'incr' ? 4 : Math.round(total / bytes) }, () => ({
      kind,
      bytes,
      atMs: random.between(0, spreadMs),
      timeoutMs: random.chance(patientShare) ? 4 * timeoutMs : timeoutMs,
    }))
  })
  const period = (chance: number) =>
    random.chance(chance)
      ? { atMs: random.between(0, spreadMs + timeoutMs), forMs: random.wholeOfAnyScale(300, 12_000) }
      : null
  return {
    nodes: random.pick([1, 3]),
    shards: random.pick([1, 2, 4]),
    up,
    down,
    // A handshake, the opening of a session and a redirect fit into one timeout.
    latencyMs: random.between(0, Math.min(40, timeoutMs / 30)),
    timeoutMs,
    burst,
    stall: period(0.3),
    stalls: random.pick(['open', 'all'] as const),
    refusal: period(0.3),
    slowSyncs: period(0.3),
    syncMs: random.wholeBetween(100, 700),
    hasNearCache: random.chance(0.3),
    hasWatch: random.chance(0.3),
    /** Whether the client stays idle after the burst, so that no later call helps it to notice the backlog. */
    idlesFirst: random.chance(0.3),
    smallCall: random.pick(['get', 'set'] as const),
  }
}
