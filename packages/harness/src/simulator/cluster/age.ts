// The age at which a simulated cluster starts: its counters and clocks stand just below a power of two, and pass it during the load.
//
// The new cluster stops, and the simulator advances the numbers in its directories. Logs begin below segment 2^21, except with `--upgrade`.
// The run prints its `age`, and which counters really `crossed` under faults.
import type { SeededRandom } from '../../shared/seeded-random.ts'

export interface Age {
  /** Counters, and monotonic clocks in ms, begin just below 2 to this power. */
  readonly bits: 31 | 32
  /** The length of the load, which limits how far below they may begin. */
  readonly loadMs: number
  /** Whether the logs begin just below `SEGMENT_BOUNDARY`. */
  readonly hasOldLogs: boolean
}

export interface ProcessAge {
  readonly uptimeMs: number
  readonly counterStart: number
}

export interface GroupAge {
  readonly index: number
  readonly term: number
  readonly version: number
}

/** From this segment on, a position in the log is no safe integer. */
export const SEGMENT_BOUNDARY: number = 2 ** 21
export const NEW_PROCESS: ProcessAge = { uptimeMs: 0, counterStart: 0 }

const DAY_MS = 86_400_000
/** A node runs for about this long before the load begins. */
const ELECTION_MS = 1_500
/** The election before the load takes one term, and about this many entries and segments. */
const ELECTION_ENTRIES = 2
const ELECTION_SEGMENTS = 4
/** Low estimates of how fast a run advances the counters, so that most of them reach the boundary. */
const PER_SECOND = { heartbeats: 20, writesOfClient: 0.5, writesOfShard: 2, segments: 1, elections: 0.05 }

export function drawNodeAge(age: Age, random: SeededRandom): ProcessAge {
  const leftMs = ELECTION_MS + random.below(age.loadMs / 2)
  return {
    uptimeMs: 2 ** age.bits - leftMs,
    counterStart: 2 ** age.bits - Math.ceil((leftMs / 1_000) * PER_SECOND.heartbeats),
  }
}

export function drawClientAge(age: Age, random: SeededRandom): ProcessAge {
  return {
    uptimeMs: 2 ** age.bits - random.below(age.loadMs),
    counterStart: 2 ** age.bits - 1 - drawSteps(age, PER_SECOND.writesOfClient, random),
  }
}

/** The meta group's index is the next epoch, and advances only with elections and changes of the map. */
export function drawGroupAge(age: Age, isMeta: boolean, random: SeededRandom): GroupAge {
  const entries = drawSteps(age, isMeta ? PER_SECOND.elections : PER_SECOND.writesOfShard, random)
  return {
    index: 2 ** age.bits - ELECTION_ENTRIES - entries,
    term: 2 ** age.bits - 1 - drawSteps(age, PER_SECOND.elections, random),
    version: 2 ** age.bits - drawSteps(age, 2 * PER_SECOND.writesOfShard, random),
  }
}

export function drawFirstSegment(age: Age, random: SeededRandom): number {
  return SEGMENT_BOUNDARY - ELECTION_SEGMENTS - drawSteps(age, PER_SECOND.segments, random)
}

export function describeAge({ bits, hasOldLogs }: Age): string {
  const days = Math.floor((2 ** bits / DAY_MS) * 10) / 10
  return `counters near 2^${bits}, clocks near ${days} days${hasOldLogs ? ', logs near segment 2^21' : ''}`
}

const drawSteps = ({ loadMs }: Age, perSecond: number, random: SeededRandom): number =>
  1 + random.below((loadMs / 1_000) * perSecond)
