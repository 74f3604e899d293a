// A workload that mixes all single-key operations on the same few keys. Each run randomly chooses the read modes, whether some values are
// long, and whether extra clients scan. The simulator runs it for every seed.
//
// Runs with programs omit it. Ordinary clients leave a deposed leader before it could show them old data. The workload therefore also pins
// a client to each of three nodes, so a leader that is cut off still gets requests. Half of the other clients live beside a node, and
// partitions cut them off with it.
import type { SeededRandom } from '../seeded-random.ts'
import type { Clients } from './clients.ts'
import { type KeyedLoad, startKeyed } from './keyed.ts'
import { LongValues } from './long-values.ts'
import { type ReadMix, registerShape } from '../history/plan.ts'
import { joinScanners } from './scan.ts'
import type { Step } from './worker.ts'
import type { Workload } from './workload.ts'

/** The probability that a run has lease reads and, independently, that it has stale reads. */
const RELAXED_PROBABILITY = 0.8
/**
 * The range of `maxAge` for stale reads. Only a leader can satisfy the minimum, while a follower can satisfy the maximum even during an
 * election.
 */
const MAX_AGE_MS_MIN = 20
const MAX_AGE_MS_MAX = 5_000

const LONG_VALUES_PROBABILITY = 0.3
/** A value this long gets its own allocation, and exceeds the sizes that the harness configures for log segments and snapshot chunks. */
const LONG_LENGTH = 140_000

const SCANS_PROBABILITY = 0.5

/** One client for each of the first three nodes. */
const PINNED_CLIENTS = 3
/** Several workers per client, so that a partitioned leader still receives reads while writes to it hang. */
const PINNED_WORKERS = 3
/** Few keys, so that one client often reads a value that another has just written. */
const PINNED_CLIENT_KEYS = 3

export const combined: Workload = {
  name: 'combined',
  about: 'all operations on a few keys; some runs add relaxed reads, long values and scans',
  needs: ['quorate'],
  simulated: { share: 1, judgesEvictions: true },
  start: async (context) => {
    const { random } = context
    const shape = { ...registerShape, reads: drawReadMix(random) }
    // With eviction enabled, the cluster's size limit is smaller than one long value.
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
