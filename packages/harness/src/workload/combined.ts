// Everything that clients do with single keys, on the same few keys. Each run draws how they read, whether some values are long,
// and whether others scan. Every seed of the simulator has this workload.
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { Clients } from './clients.ts'
import { type KeyedLoad, startKeyed } from './keyed.ts'
import { LongValues } from './long-values.ts'
import { type ReadMix, registerShape } from './plan.ts'
import { joinScanners } from './scan.ts'
import type { Step } from './worker.ts'
import type { Workload } from './workload.ts'

/** Four in five runs have reads by lease, and four in five stale ones. */
const RELAXED_PROBABILITY = 0.8
/** Only a leader can satisfy the smallest `maxAge`. A follower can satisfy the largest throughout an election. */
const MAX_AGE_MS_MIN = 20
const MAX_AGE_MS_MAX = 5_000

const LONG_VALUES_PROBABILITY = 0.3
/** Such a value has memory of its own, and exceeds a segment of the log and a chunk of a snapshot as the harness sets them. */
const LONG_LENGTH = 140_000

const SCANS_PROBABILITY = 0.5

/** One for each of the first three nodes. */
const PINNED_CLIENTS = 3
/** There are several workers, so that a partitioned leader is still read while writes to it hang. */
const PINNED_WORKERS = 3
/** Few, so that somebody reads what somebody else has just written. */
const PINNED_CLIENT_KEYS = 3

export const combined: Workload = {
  name: 'combined',
  about: 'all operations on a few keys; some runs add relaxed reads, long values and scans',
  needs: ['quorate'],
  simulated: { share: 1, judgesEvictions: true },
  start: async (context) => {
    const { random } = context
    const shape = { ...registerShape, reads: drawReadMix(random) }
    // The limit of a cluster that evicts is less than one long value.
    const hasLongValues = random.chance(LONG_VALUES_PROBABILITY) && context.evictions === undefined
    const hasScans = random.chance(SCANS_PROBABILITY)
    const values = LongValues.amongShortOnes(hasLongValues ? LONG_LENGTH : 0)
    const load = await startKeyed(context, 'combined', shape, { values, hasPositions: true })
    await Promise.all([joinPinnedClients(load), hasScans && joinScanners(load)])
    return load
  },
}

function joinPinnedClients(load: KeyedLoad): Promise<Clients> {
  let written = 0
  const keys = (): string[] => load.keys().slice(0, PINNED_CLIENT_KEYS)
  const step: Step = ({ name, run, random }) => {
    const key = random.pick(keys())
    if (random.chance(0.5)) return run({ f: 'get', key })
    written += 1
    return run({ f: 'set', key, argument: `${name}.${written}` })
  }
  return load.join('combined-loyal', step, {
    count: PINNED_CLIENTS,
    workers: PINNED_WORKERS,
    isLoyal: true,
    bursts: { keys },
  })
}

function drawReadMix(random: SeededRandom): ReadMix {
  const lease = random.chance(RELAXED_PROBABILITY) ? random.between(0.1, 0.5) : 0
  const stale = random.chance(RELAXED_PROBABILITY) ? random.between(0.1, 0.5) : 0
  const limited = random.next()
  const maxAgeMs = MAX_AGE_MS_MIN * (MAX_AGE_MS_MAX / MAX_AGE_MS_MIN) ** random.next()
  return { lease, stale, limited, maxAgeMs }
}
