// Swarm testing: each seed enables its own random subset of faults and sizes, so that rare combinations are reached
// (Groce et al., "Swarm testing", ISSTA 2012).
import type { NodeSettings } from '@quorate/node'
import type { SeededRandom } from './seeded-random.ts'
import { type Climate, fairClimate } from './weather.ts'

export const faultKinds = [
  'crash',
  'crash-all',
  'crash-at-boundary',
  'power-loss',
  'power-loss-all',
  'crash-then-power-loss',
  'pause',
  'partition-one',
  'partition-halves',
  'partition-bridge',
  'partition-one-way',
  'cut',
  'slow-link',
  'black-hole',
  'swizzle',
  'clock',
  'leader-clock',
  'transfer',
  'members',
  'client-crash',
  'disk-slow',
  'disk-error',
  'disk-full',
  'bit-rot',
  'wipe',
  'old-copy',
  'storm',
] as const

/** Runs have these faults only if somebody asks for them, so that what a seed draws stays the same. */
export const rareFaultKinds = ['move', 'plan', 'slots', 'crash-at-step'] as const

export type FaultKind = (typeof faultKinds | typeof rareFaultKinds)[number]

export interface RunPlan {
  readonly nodes: number
  /** Nodes that join the first ones and host no shard until a change of members gives them one. */
  readonly spares: number
  readonly shards: number
  readonly clients: number
  readonly settings: Partial<NodeSettings>
  readonly faults: readonly FaultKind[]
  readonly faultPauseMsMean: number
  readonly climate: Climate
  readonly durationMs: number
  /** How much the cluster keeps, in bytes; 0 = no limit. */
  readonly maxBytes: number
  /** Whether some clients load through `getOrSet`. */
  readonly fills: boolean
  /** Whether some values are larger than a segment of the log. */
  readonly largeValues: boolean
  /** Mean time between two things that operators ask for, ms; absent if there are no operators. */
  readonly operatorPauseMsMean?: number
  /** Mean time between two changes of shards and of who owns slots, ms; absent if slots stay where they are. */
  readonly slotPauseMsMean?: number
}

const DURATION_MS = 60_000

/** Half of the runs have this many; the others draw 1 to the maximum, small numbers more often. */
const SHARDS_USUAL = 4
const SHARDS_MAX = 64

const SPARES_MAX = 2

/** A third of the runs is bounded to a few entries a shard, so that nearly every write evicts. */
const BOUNDED_SHARE = 1 / 3
const SHARD_BYTES = [350, 650] as const
/** On more shards than this, all keys of the workload would find room. */
const BOUNDED_SHARDS_MAX = 2

const FILLS_SHARE = 0.5

/** The share of runs with large values. Bounded runs have none, as their bound is less than one such value. */
const LARGE_VALUES_SHARE = 0.3

/** In half of the runs nodes are replaced within seconds, so that members change by plans, by faults and by both at once. */
const HEALING_SHARE = 0.5
const REPLACE_AFTER_MS = [1_000, 8_000] as const

const OPERATOR_PAUSE_MS_MEAN = [1_000, 6_000] as const
const SLOT_PAUSE_MS_MEAN = [1_500, 6_000] as const
/** Longer than any write of a simulated client may take. */
const RETIRE_MS = 12_000

/** One run in ten has tiny limits, and so meets boundaries on every step. */
const TINY_SHARE = 0.1

/**
 * Draws the plan of a run. With `cache` the run is bounded and loads through `getOrSet`; with `relocations` its nodes come back
 * elsewhere now and then; with `plans` operators say what shall move, and there are nodes to move it to. Everything else is drawn as
 * without them.
 */
export function planRun(random: SeededRandom, cache = false, relocations = false, plans = false): RunPlan {
  const enabled = faultKinds.filter(() => random.chance(0.5))
  const tiny = random.chance(TINY_SHARE)
  const nodes = random.chance(0.25) ? 5 : 3
  const spares = 1 + random.below(SPARES_MAX)
  const plan: Omit<RunPlan, 'maxBytes' | 'fills' | 'largeValues'> = {
    nodes,
    // With as many nodes as copies there is nothing to change. Each further node costs time, as all pairs of nodes talk.
    spares: (enabled.includes('members') && nodes === 3) || plans ? spares : 0,
    shards: random.chance(0.5) ? SHARDS_USUAL : Math.floor(SHARDS_MAX ** random.next()),
    clients: 4 + random.below(8),
    settings: {
      segmentBytes: 65_536,
      retainBytes: tiny ? 65_536 : 131_072,
      checkpointLogBytes: tiny ? 16_384 : 65_536,
      checkpointMsMin: tiny ? 50 : 500,
      checkpointMsMax: tiny ? 500 : 3_000,
      // Chunks are sent one by one, and every slot has a row: with smaller ones a snapshot would take longer than a run.
      snapshotChunkBytes: tiny ? 4_096 : 16_384,
      stateHashEvery: tiny ? 8 : 64,
    },
    faults: [
      ...(enabled.length > 0 ? enabled : (['crash'] as const)),
      ...(relocations ? (['move'] as const) : []),
    ],
    faultPauseMsMean: random.between(800, 3_000),
    climate: random.chance(0.5) ? fairClimate : poorClimate(random),
    durationMs: DURATION_MS,
  }
  // Drawn last, so that a seed draws everything before as it did when there were no limits.
  const isBounded = random.chance(BOUNDED_SHARE) || cache
  const shards = isBounded ? Math.min(plan.shards, BOUNDED_SHARDS_MAX) : plan.shards
  const maxBytes = isBounded ? shards * Math.floor(random.between(...SHARD_BYTES)) : 0
  const fills = random.chance(FILLS_SHARE) || cache
  const largeValues = random.chance(LARGE_VALUES_SHARE) && !isBounded
  const heals = random.chance(HEALING_SHARE) || plans
  const settings = heals
    ? { ...plan.settings, replaceAfterMs: random.between(...REPLACE_AFTER_MS) }
    : plan.settings
  const drawn = { ...plan, settings, shards, maxBytes, fills, largeValues }
  return plans ? { ...drawn, operatorPauseMsMean: random.between(...OPERATOR_PAUSE_MS_MEAN) } : drawn
}

/** Returns the same plan with slots that move between shards. */
export function withSlotMoves(plan: RunPlan, random: SeededRandom): RunPlan {
  const settings = { ...plan.settings, retireMs: RETIRE_MS }
  const slotPauseMsMean = random.between(...SLOT_PAUSE_MS_MEAN)
  return { ...withShards(plan, Math.max(2, plan.shards)), settings, slotPauseMsMean }
}

/** Returns the same plan with another number of shards, each of which has as many bytes as before. */
export function withShards(plan: RunPlan, shards: number): RunPlan {
  return { ...plan, shards, maxBytes: (plan.maxBytes / plan.shards) * shards }
}

function poorClimate(random: SeededRandom): Climate {
  return {
    delayMsMean: random.between(0.2, 8),
    loss: random.chance(0.5) ? random.between(0, 0.1) : 0,
    duplication: random.chance(0.5) ? random.between(0, 0.3) : 0,
    overtakingMs: random.chance(0.5) ? random.between(0, 40) : 0,
  }
}
