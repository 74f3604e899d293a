// Swarm testing: each seed enables its own random subset of faults, workloads and sizes, so that rare combinations are
// reached (Groce et al., "Swarm testing", ISSTA 2012).
import type { NodeSettings } from '@quorate/node'
import { swarmFaults } from '../nemesis/faults.ts'
import { combined } from '../workload/combined.ts'
import { fills } from '../workload/fills.ts'
import type { Workload } from '../workload/workload.ts'
import { workloads } from '../workload/workloads.ts'
import { SeededRandom } from './seeded-random.ts'
import { type NetworkProfile, healthyProfile } from './network-conditions.ts'

export interface RunPlan {
  readonly nodes: number
  /** Nodes that join the first ones and host no shard until a change of members gives them one. */
  readonly spares: number
  readonly shards: number
  /** Clients of the workload `combined`. */
  readonly clients: number
  readonly settings: Partial<NodeSettings>
  readonly faults: readonly string[]
  readonly faultPauseMsMean: number
  readonly climate: NetworkProfile
  readonly durationMs: number
  /** How much the cluster keeps, in bytes; 0 = no limit. */
  readonly maxBytes: number
  /** Mean time between two things that operators ask for, ms; absent if there are no operators. */
  readonly operatorPauseMsMean?: number
  /** Mean time between two changes of shards and of who owns slots, ms; absent if slots stay where they are. */
  readonly slotPauseMsMean?: number
  /** Mean time between two faults of clients with a near cache, ms; absent if no client has a near cache. */
  readonly clientFaultPauseMsMean?: number
}

/** What a run shall have, whatever its seed draws. */
export interface RunOverrides {
  /** How long load and faults last, in simulated seconds. */
  readonly seconds?: number | undefined
  /** The number of shards, in place of the one that the seed draws. */
  readonly shards?: number | undefined
  /** The cluster evicts, and clients load through `getOrSet`. */
  readonly cache?: boolean | undefined
  /** Nodes come back elsewhere now and then. */
  readonly relocations?: boolean | undefined
  /** Operators change the plan of the cluster, which heals itself and has nodes to move replicas to. */
  readonly plans?: boolean | undefined
  /** Slots move between shards, there and back. */
  readonly slotMoves?: boolean | undefined
  /** Half of the clients read through a near cache, and the run fails unless that matters. */
  readonly near?: boolean | undefined
  /** These workloads run beside those that the seed draws. The cluster evicts only if all of them can judge that. */
  readonly workloads?: readonly Workload[] | undefined
}

export interface DrawnWorkload {
  readonly workload: Workload
  readonly clients: number
}

const DURATION_MS = 60_000
/** In a run of another length, each source of faults makes at least this many attempts on average. */
const ATTEMPTS_MEAN_MIN = 10

/** Half of the runs have this many; the others draw 1 to the maximum, small numbers more often. */
const SHARDS_USUAL = 4
const SHARDS_MAX = 64

const SPARES_MAX = 2

/** A third of the runs is bounded to a few entries a shard, so that nearly every write evicts. */
const BOUNDED_PROBABILITY = 1 / 3
const SHARD_BYTES = [350, 650] as const
/** On more shards than this, all keys of the workload would find room. */
const BOUNDED_SHARDS_MAX = 2

/** For a workload that does not say otherwise. */
const WORKLOAD_PROBABILITY = 0.1
const WORKLOAD_CLIENTS = 2

/** In half of the runs nodes are replaced within seconds, so that members change by plans, by faults and by both at once. */
const HEALING_PROBABILITY = 0.5
const REPLACE_AFTER_MS = [1_000, 8_000] as const

const OPERATOR_PAUSE_MS_MEAN = [1_000, 6_000] as const
const SLOT_PAUSE_MS_MEAN = [1_500, 6_000] as const
/** Longer than any write of a simulated client may take. */
const RETIRE_MS = 12_000

const NEAR_PROBABILITY = 0.25
const CLIENT_FAULT_PAUSE_MS_MEAN = [400, 1_200] as const

/** One run in ten has tiny limits, and so meets boundaries on every step. */
const TINY_PROBABILITY = 0.1

/** Draws the plan of a run. Whatever the wishes do not name is drawn as without them. */
export function planRun(seed: number, overrides: RunOverrides = {}): RunPlan {
  const drawn = drawPlan(new SeededRandom(seed, 'plan'), overrides)
  const sized = overrides.shards === undefined ? drawn : withShards(drawn, overrides.shards)
  const plan =
    overrides.slotMoves === true ? withSlotMoves(sized, new SeededRandom(seed, 'slot-moves')) : sized
  const near = new SeededRandom(seed, 'near-caches')
  const isNear = near.chance(NEAR_PROBABILITY) || overrides.near === true
  const complete = isNear
    ? { ...plan, clientFaultPauseMsMean: near.between(...CLIENT_FAULT_PAUSE_MS_MEAN) }
    : plan
  return overrides.seconds === undefined ? complete : withDuration(complete, overrides.seconds * 1_000)
}

/** Draws the workloads of a run. Each has a stream of chance of its own, so that a new workload changes only the seeds that draw it. */
export function drawWorkloads(seed: number, plan: RunPlan, overrides: RunOverrides = {}): DrawnWorkload[] {
  const requested = [...(overrides.cache === true ? [fills] : []), ...(overrides.workloads ?? [])]
  const drawn = workloads
    .filter(({ name, simulated }) =>
      new SeededRandom(seed, `draw/${name}`).chance(simulated?.share ?? WORKLOAD_PROBABILITY),
    )
    .filter((workload) => workload.overloads !== true && (plan.maxBytes === 0 || judgesEvictions(workload)))
  // A run knows its workloads by name, so a module takes the place of a drawn workload of the same name.
  const byName = new Map([combined, ...drawn, ...requested].map((workload) => [workload.name, workload]))
  return [...byName.values()].map((workload) => ({
    workload,
    clients: workload === combined ? plan.clients : (workload.simulated?.clients ?? WORKLOAD_CLIENTS),
  }))
}

const judgesEvictions = ({ simulated }: Workload): boolean => simulated?.judgesEvictions === true

function drawPlan(random: SeededRandom, overrides: RunOverrides): RunPlan {
  const { cache = false, relocations = false, plans = false, workloads: requested = [] } = overrides
  const enabled = swarmFaults.filter(() => random.chance(0.5))
  const tiny = random.chance(TINY_PROBABILITY)
  const nodes = random.chance(0.25) ? 5 : 3
  const spares = 1 + random.below(SPARES_MAX)
  const plan: Omit<RunPlan, 'maxBytes'> = {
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
    faults: [...(enabled.length > 0 ? enabled : ['crash']), ...(relocations ? ['move'] : [])],
    faultPauseMsMean: random.between(800, 3_000),
    climate: random.chance(0.5) ? healthyProfile : degradedProfile(random),
    durationMs: DURATION_MS,
  }
  const isBounded = (random.chance(BOUNDED_PROBABILITY) || cache) && requested.every(judgesEvictions)
  const shards = isBounded ? Math.min(plan.shards, BOUNDED_SHARDS_MAX) : plan.shards
  const maxBytes = isBounded ? shards * Math.floor(random.between(...SHARD_BYTES)) : 0
  const heals = random.chance(HEALING_PROBABILITY) || plans
  const settings = heals
    ? { ...plan.settings, replaceAfterMs: random.between(...REPLACE_AFTER_MS) }
    : plan.settings
  const drawn = { ...plan, settings, shards, maxBytes }
  return plans ? { ...drawn, operatorPauseMsMean: random.between(...OPERATOR_PAUSE_MS_MEAN) } : drawn
}

/** Returns the same plan with slots that move between shards. */
function withSlotMoves(plan: RunPlan, random: SeededRandom): RunPlan {
  const settings = { ...plan.settings, retireMs: RETIRE_MS }
  const slotPauseMsMean = random.between(...SLOT_PAUSE_MS_MEAN)
  return { ...withShards(plan, Math.max(2, plan.shards)), settings, slotPauseMsMean }
}

/** Returns the same plan with another length. A short run has its faults closer together, or it would often have none. */
function withDuration(plan: RunPlan, durationMs: number): RunPlan {
  const closer = (pauseMsMean: number): number => Math.min(pauseMsMean, durationMs / ATTEMPTS_MEAN_MIN)
  const { faultPauseMsMean, operatorPauseMsMean, slotPauseMsMean } = plan
  return {
    ...plan,
    durationMs,
    faultPauseMsMean: closer(faultPauseMsMean),
    ...(operatorPauseMsMean === undefined ? {} : { operatorPauseMsMean: closer(operatorPauseMsMean) }),
    ...(slotPauseMsMean === undefined ? {} : { slotPauseMsMean: closer(slotPauseMsMean) }),
  }
}

/** Returns the same plan with another number of shards, each of which has as many bytes as before. */
function withShards(plan: RunPlan, shards: number): RunPlan {
  return { ...plan, shards, maxBytes: (plan.maxBytes / plan.shards) * shards }
}

function degradedProfile(random: SeededRandom): NetworkProfile {
  return {
    delayMsMean: random.between(0.2, 8),
    loss: random.chance(0.5) ? random.between(0, 0.1) : 0,
    duplication: random.chance(0.5) ? random.between(0, 0.3) : 0,
    overtakingMs: random.chance(0.5) ? random.between(0, 40) : 0,
  }
}
