// Swarm testing: each seed enables its own random subset of faults, workloads and sizes, so that rare combinations are
// reached (Groce et al., "Swarm testing", ISSTA 2012).
//
// Half of the seeds run `fills`, half `windows`, a quarter `watch`, and a tenth `limits`. `locks`, `set` and `transfers` each run in a
// tenth of the seeds that have no size limit.
//
// `--plans` adds spare nodes, and operators who drain and remove nodes, change copies and labels, and order moves. The seed's other draws
// stay the same. After healing, the planner has 40 s, plus 2 s per shard, to finish and stay idle for 3 s. With `--slot-moves`, every slot
// must end where the last operator wanted it.
import { BASE_LEVEL, pinnedDatabaseOf } from '@quorate/protocol'
import { swarmFaults } from '../../shared/nemesis/faults.ts'
import { combined } from '../../shared/workload/combined.ts'
import { fills } from '../../shared/workload/fills.ts'
import { drawTenant, nativeKeyOf } from '../../shared/workload/tenant.ts'
import type { Workload } from '../../shared/workload/workload.ts'
import { workloads } from '../../shared/workload/workloads.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { type NetworkProfile, healthyProfile } from '../cluster/network-conditions.ts'
import { nodeNames } from '../cluster/simulated-cluster.ts'
import { drawGeography } from './geography.ts'
import type { RunOverrides, RunPlan } from './run-plan.ts'

export interface DrawnWorkload {
  readonly workload: Workload
  readonly clients: number
}

const DURATION_MS = 60_000
/** When the duration is overridden, each source of faults still makes at least this many attempts on average. */
const ATTEMPTS_MEAN_MIN = 10

/** Half of the runs have this many shards. The others have from 1 to `SHARDS_MAX`, biased towards small numbers. */
const SHARDS_USUAL = 4
const SHARDS_MAX = 64

const CLIENTS_MIN = 4
const SPARES_MAX = 2
/** The geography covers the largest cluster, so that a flag that adds spare nodes does not change it. */
const NODE_NAMES = nodeNames(5 + SPARES_MAX)

/** A third of the runs are limited to a few entries per shard, so that nearly every write causes an eviction. */
const BOUNDED_PROBABILITY = 1 / 3
const SHARD_BYTES = [350, 650] as const
/** With more shards than this, all the workload's keys would fit and nothing would be evicted. */
const BOUNDED_SHARDS_MAX = 2

/** Defaults for workloads that do not specify their own probability and number of clients. */
const WORKLOAD_PROBABILITY = 0.1
const WORKLOAD_CLIENTS = 2

/**
 * In half of the runs, failed nodes are replaced within seconds, so that membership changes come from the planner, from faults, or from
 * both.
 */
const HEALING_PROBABILITY = 0.5
const REPLACE_AFTER_MS = [1_000, 8_000] as const

const OPERATOR_PAUSE_MS_MEAN = [1_000, 6_000] as const
const SLOT_PAUSE_MS_MEAN = [1_500, 6_000] as const
/** The delay before a shard is retired, which is longer than any write of a simulated client may take. */
const RETIRE_MS = 12_000

/** The part of a run that passes before its level is raised. */
const RAISE_AT_SHARE = [0.05, 0.3] as const
/** About the time from the start of the nodes to the start of the load. */
const FORMING_MS = 500

const NEAR_PROBABILITY = 0.25
const CLIENT_FAULT_PAUSE_MS_MEAN = [400, 1_200] as const

/** A shorter run that has done too little goes on, with further faults, until it is this long. */
export const EXTENDED_MS = 10_000

const PAGE_BYTES = [96, 128, 256]
/** The memory limits to choose from. With a limit of 1 byte, every row must be fetched again after each checkpoint. */
const MEMORY_BYTES = [1, 1, 8_192, 16_777_216]

/** This part of the runs with programs has no large ones, unless `large` is set. */
const ORDINARY_PROBABILITY = 2 / 3
const LARGE_PROGRAM_SHARES = [0.5, 0.7, 0.9]
/** With the first size no reply fits into its session. With the others, the reply of one number does. */
const SESSION_REPLY_BYTES = [4, 24, 24]
const FRAGMENT_BYTES = [64, 256, 4_096]
/** Less than the longest element of a queue, whose page then continues in overflow rows. */
const ROW_BYTES = 160
const TURN_MS = [0.05, 0.5] as const
/** Short enough that a run of a few seconds outlasts several crashed callers. */
const REPLY_OVERDUE_MS = 500
/** The room in a shard's size limit for the group of keys. */
const LARGE_EXTRA_SHARD_BYTES = 4_000

/** Without programs, this part of the runs has little memory. With `cache`, all have. */
const LITTLE_MEMORY_PROBABILITY = 1 / 3
/** The range of a shard's memory in such a run: from nothing, over an index of cold keys alone, to more than all entries need. */
const SHARD_MEMORY_BYTES = [100, 30_000] as const

/** In a run with large values, a shard's size limit and a node's memory, as multiples of the largest value. */
const LIMIT_IN_VALUES = [2, 4] as const
const MEMORY_IN_VALUES = [0.1, 2, 4, 100]

/** This part of the runs with distances keeps reliable streams between its nodes, as TCP gives them. */
const RELIABLE_PROBABILITY = 0.5

const GROWTH_FAULTS = /^(?:crash|power-loss|partition|pause|clock)/

/** This part of the runs with a log of commands has a size limit. Only the others have native writes at the plain port. */
const QUOTA_PROBABILITY = 0.6

const OLD_PROBABILITY = 0.5

/** A short run ends before the balancer moves a leader, so most runs must begin with leaders on different nodes. */
const RANDOM_LEADERS_PROBABILITY = 0.75

/** One run in ten has tiny limits, so that it hits boundary cases constantly. */
const TINY_PROBABILITY = 0.1

/** Generates a run's plan from its seed. Settings that `overrides` does not mention get the same values as without overrides. */
export function planRun(seed: number, overrides: RunOverrides = {}): RunPlan {
  const drawn = withPrograms(
    withMemory(drawPlan(new SeededRandom(seed, 'plan'), overrides), seed, overrides),
    seed,
    overrides,
  )
  const placed = withGeography(withLargeValues(drawn, seed, overrides), seed, overrides)
  const sized = overrides.shards === undefined ? placed : withShards(placed, overrides.shards)
  const plan =
    overrides.slotMoves === true ? withSlotMoves(sized, new SeededRandom(seed, 'slot-moves')) : sized
  const near = new SeededRandom(seed, 'near-caches')
  const isNear = near.chance(NEAR_PROBABILITY) || overrides.near === true
  const complete = isNear
    ? { ...plan, clientFaultPauseMsMean: near.between(...CLIENT_FAULT_PAUSE_MS_MEAN) }
    : plan
  const timed = overrides.seconds === undefined ? complete : withDuration(complete, overrides.seconds * 1_000)
  const aged = withAge(
    withFaults(
      withFirstLeaders(withTurnBudget(withValueFiles(timed, seed, overrides), seed), seed),
      overrides,
    ),
    seed,
    overrides,
  )
  const recorded = withCommandLog(withRecordedChanges(aged, overrides), seed, overrides)
  if (overrides.upgrade !== true) return recorded
  const share = new SeededRandom(seed, 'upgrade').between(...RAISE_AT_SHARE)
  const raiseAtMs = Math.round(share * aged.durationMs)
  // The nodes finalize by themselves at about that time, unless a fault has restarted one as an older release.
  const upgrade = { initialLevel: BASE_LEVEL, levelMin: BASE_LEVEL, finalizeAfterMs: raiseAtMs + FORMING_MS }
  return { ...recorded, settings: { ...recorded.settings, ...upgrade }, raiseAtMs }
}

/** Picks a run's workloads. Each has its own random stream, so that adding a workload only changes the seeds that pick it. */
export function drawWorkloads(seed: number, plan: RunPlan, overrides: RunOverrides = {}): DrawnWorkload[] {
  const requested = [...(overrides.cache === true ? [fills] : []), ...(overrides.workloads ?? [])]
  const isExclusive = requested.some(({ simulated }) => simulated?.isExclusive === true)
  const combinedClients = isExclusive ? CLIENTS_MIN : plan.clients
  const drawn = (isExclusive ? [] : workloads)
    .filter(({ name, simulated }) =>
      new SeededRandom(seed, `draw/${name}`).chance(simulated?.share ?? WORKLOAD_PROBABILITY),
    )
    .filter((workload) => workload.whyNotSimulated === undefined)
    .filter((workload) => plan.maxBytes === 0 || judgesEvictions(workload))
  const always = hasOwnLoad(plan) ? [] : [combined]
  // Workloads are identified by name, so a requested module replaces a randomly picked workload of the same name.
  const byName = new Map([...always, ...drawn, ...requested].map((workload) => [workload.name, workload]))
  return [...byName.values()].map((workload) => ({
    workload,
    clients: workload === combined ? combinedClients : (workload.simulated?.clients ?? WORKLOAD_CLIENTS),
  }))
}

/** Returns true if the requested workloads make their own native calls, so that the run needs no `combined`. Such runs are short. */
export const hasOwnLoad = (plan: RunPlan): boolean =>
  plan.programSlots !== undefined || plan.hasLargeValues === true || plan.recordsChanges === true

const judgesEvictions = ({ simulated }: Workload): boolean => simulated?.judgesEvictions === true

function drawPlan(random: SeededRandom, overrides: RunOverrides): RunPlan {
  const { cache = false, relocations = false, plans = false, workloads: requested = [] } = overrides
  const enabled = swarmFaults.filter(() => random.chance(0.5))
  const tiny = random.chance(TINY_PROBABILITY)
  const nodes = random.chance(0.25) ? 5 : 3
  const spares = 1 + random.below(SPARES_MAX)
  const plan: Omit<RunPlan, 'maxBytes'> = {
    nodes,
    // Membership changes need more nodes than replicas. Spares are only added when needed, because all pairs of nodes talk, which slows the
    // run.
    spares: (enabled.includes('members') && nodes === 3) || plans ? spares : 0,
    shards: random.chance(0.5) ? SHARDS_USUAL : Math.floor(SHARDS_MAX ** random.next()),
    clients: CLIENTS_MIN + random.below(8),
    settings: {
      segmentBytes: 65_536,
      retainBytes: tiny ? 65_536 : 131_072,
      checkpointLogBytes: tiny ? 16_384 : 65_536,
      checkpointMsMin: tiny ? 50 : 500,
      checkpointMsMax: tiny ? 500 : 3_000,
      // Smaller chunks would make a snapshot take longer than a run, because chunks are sent one at a time and every slot has a row.
      snapshotChunkBytes: tiny ? 4_096 : 16_384,
      stateHashEvery: tiny ? 8 : 64,
    },
    faults: [...(enabled.length > 0 ? enabled : ['crash']), ...(relocations ? ['move'] : [])],
    faultPauseMsMean: random.between(800, 3_000),
    climate: random.chance(0.5) ? healthyProfile : degradedProfile(random),
    durationMs: DURATION_MS,
  }
  const needsLimit = cache || requested.some(({ simulated }) => simulated?.needsLimit === true)
  const isBounded = (random.chance(BOUNDED_PROBABILITY) || needsLimit) && requested.every(judgesEvictions)
  const shards = isBounded ? Math.min(plan.shards, BOUNDED_SHARDS_MAX) : plan.shards
  const extraBytes = requested.reduce((sum, { simulated }) => sum + (simulated?.extraShardBytes ?? 0), 0)
  const maxBytes = isBounded ? shards * Math.floor(random.between(...SHARD_BYTES) + extraBytes) : 0
  const heals = random.chance(HEALING_PROBABILITY) || plans
  const settings = heals
    ? { ...plan.settings, replaceAfterMs: random.between(...REPLACE_AFTER_MS) }
    : plan.settings
  const drawn = { ...plan, settings, shards, maxBytes }
  if (overrides.grow === true) return withGrowth(drawn, random)
  return plans ? { ...drawn, operatorPauseMsMean: random.between(...OPERATOR_PAUSE_MS_MEAN) } : drawn
}

/** No node counts as lost in such a run, so only a drain ends the copy to a dead node. Faults that need a replacement are left out. */
function withGrowth(plan: RunPlan, random: SeededRandom): RunPlan {
  return {
    ...plan,
    nodes: 3,
    spares: 3,
    shards: random.wholeBetween(3, 8),
    clients: CLIENTS_MIN,
    maxBytes: 0,
    settings: { ...plan.settings, replaceAfterMs: 3_600_000 },
    faults: [...new Set(['crash', ...plan.faults.filter((kind) => GROWTH_FAULTS.test(kind))])],
  }
}

/** Returns the plan with distances and slow disks, if it has drawn a degraded network, a workload needs them, or `isSlow` is set. */
function withGeography(
  plan: RunPlan,
  seed: number,
  { isSlow, workloads: requested = [] }: RunOverrides,
): RunPlan {
  const needsDistance = requested.some(({ simulated }) => simulated?.needsDistance === true)
  if (!(isSlow ?? (needsDistance || plan.climate !== healthyProfile)))
    return { ...plan, climate: healthyProfile }
  const random = new SeededRandom(seed, 'geography')
  const climate = random.chance(RELIABLE_PROBABILITY) ? healthyProfile : plan.climate
  return { ...plan, climate, geography: drawGeography(random, NODE_NAMES, needsDistance) }
}

function withFirstLeaders(plan: RunPlan, seed: number): RunPlan {
  const randomFirstLeaders = new SeededRandom(seed, 'first-leaders').chance(RANDOM_LEADERS_PROBABILITY)
  return { ...plan, settings: { ...plan.settings, randomFirstLeaders } }
}

/** The load of a run never uses up an ordinary budget, so a quarter of the seeds get one of 1 to 100 µs. */
function withTurnBudget(plan: RunPlan, seed: number): RunPlan {
  const random = new SeededRandom(seed, 'turn-budget')
  if (!random.chance(0.25)) return plan
  return { ...plan, settings: { ...plan.settings, turnBudgetUs: Math.round(100 ** random.next()) } }
}

/** Values of a few bytes go into files of a few values, so that collections run all the time. An upgrade reaches their level by itself. */
function withValueFiles(plan: RunPlan, seed: number, { hasValueFiles, upgrade }: RunOverrides): RunPlan {
  const random = new SeededRandom(seed, 'value-files')
  const isDrawn = random.chance(0.5)
  const valueFiles = { valueBytesMin: random.wholeBetween(1, 32), fileBytes: 2 ** random.wholeBetween(9, 13) }
  return upgrade === true || (hasValueFiles ?? isDrawn) ? { ...plan, valueFiles } : plan
}

/** Returns the plan with a record of changes, if a requested workload needs one. */
function withRecordedChanges(plan: RunPlan, { workloads: requested = [] }: RunOverrides): RunPlan {
  if (!requested.some(({ simulated }) => simulated?.readsChanges === true)) return plan
  // A shard that has given slots away would otherwise refuse the large values for their size.
  const size =
    plan.hasLargeValues === true && plan.maxBytes > 0 ? { shardBytesMin: plan.maxBytes / plan.shards } : {}
  return { ...plan, recordsChanges: true, settings: { ...plan.settings, ...size } }
}

/** Returns the plan with a log of commands, if a requested workload needs one. No slot move lowers a shard's limit, so nothing is evicted. */
function withCommandLog(plan: RunPlan, seed: number, { workloads: requested = [] }: RunOverrides): RunPlan {
  const [wanted] = requested.flatMap(({ simulated }) => simulated?.commandLog ?? [])
  if (wanted === undefined) return plan
  const isBounded = new SeededRandom(seed, 'command-log').chance(QUOTA_PROBABILITY)
  const maxBytes = isBounded ? plan.shards * wanted.shardBytes : 0
  return {
    ...plan,
    recordsCommands: true,
    maxBytes,
    settings: { ...plan.settings, shardBytesMin: wanted.shardBytes },
  }
}

/** Returns the plan with an age, if the seed draws one or `isOld` is set. */
function withAge(plan: RunPlan, seed: number, { isOld, upgrade, grow }: RunOverrides): RunPlan {
  const random = new SeededRandom(seed, 'age')
  const drawsOld = random.chance(OLD_PROBABILITY)
  if (grow === true || !(isOld ?? drawsOld)) return plan
  // An older release refuses a log beyond segment 2^21, so no rollback would run.
  const hasOldLogs = upgrade !== true
  return { ...plan, age: { bits: random.chance(0.5) ? 31 : 32, loadMs: plan.durationMs, hasOldLogs } }
}

/** Returns the plan with the requested faults, and with a spare node if changes of members need one. */
function withFaults(plan: RunPlan, { faults: requestedFaults }: RunOverrides): RunPlan {
  if (requestedFaults === undefined) return plan
  const needsSpare = requestedFaults.includes('members') && plan.nodes + plan.spares === 3
  const faults = [...new Set([...plan.faults, ...requestedFaults])]
  return { ...plan, faults, requestedFaults, spares: needsSpare ? 1 : plan.spares }
}

/** Returns the plan with so little memory that entries move between memory and the store, if the seed draws that. */
function withMemory(plan: RunPlan, seed: number, { cache = false }: RunOverrides): RunPlan {
  const random = new SeededRandom(seed, 'memory')
  if (!random.chance(LITTLE_MEMORY_PROBABILITY) && !cache) return plan
  const [least, most] = SHARD_MEMORY_BYTES
  return { ...plan, memory: Math.ceil(plan.shards * least * (most / least) ** random.next()) }
}

/** Returns the plan with a size limit, memory and a log that suit the values of a requested workload, if these are large. */
function withLargeValues(plan: RunPlan, seed: number, { workloads: requested = [] }: RunOverrides): RunPlan {
  const valueBytes = Math.max(0, ...requested.map(({ simulated }) => simulated?.valueBytesMax ?? 0))
  if (valueBytes === 0) return plan
  const random = new SeededRandom(seed, 'large-values')
  const shards = Math.min(plan.shards, BOUNDED_SHARDS_MAX)
  const shardBytes = Math.floor(valueBytes * random.between(...LIMIT_IN_VALUES))
  return {
    ...plan,
    hasLargeValues: true,
    // More nodes would only repeat the same copies.
    nodes: 3,
    spares: plan.nodes === 3 ? plan.spares : Math.max(1, plan.spares),
    shards,
    maxBytes: requested.every(judgesEvictions) ? shards * shardBytes : 0,
    memory: Math.round(valueBytes * random.pick(MEMORY_IN_VALUES)),
    settings: {
      ...plan.settings,
      // A follower that returns catches up from memory, from the log's files or from a snapshot.
      segmentBytes: 524_288,
      retainBytes: random.pick([524_288, 4_194_304]),
      checkpointLogBytes: random.pick([65_536, 1_048_576]),
      snapshotChunkBytes: 131_072,
    },
  }
}

/** Returns the plan with a tenant, tiny pages and little memory, if a requested workload runs programs. */
function withPrograms(plan: RunPlan, seed: number, overrides: RunOverrides): RunPlan {
  const { workloads: requested = [] } = overrides
  const ownSlots = requested.flatMap(({ simulated }) => simulated?.programSlots ?? [])
  if (ownSlots.length === 0) return plan
  const tenant = drawTenant(new SeededRandom(seed, 'tenant'), overrides)
  const pinned = pinnedDatabaseOf(Buffer.from(nativeKeyOf(tenant, '')))
  const programSlots = [...new Set(pinned === undefined ? ownSlots : [...ownSlots, pinned.slot])]
  const random = new SeededRandom(seed, 'programs')
  // Rows leave memory only at a checkpoint.
  const settings = {
    ...plan.settings,
    pageBytes: random.pick(PAGE_BYTES),
    checkpointMsMin: 300,
    checkpointMsMax: 600,
    stateHashEvery: 8,
  }
  // Programs run at the leader alone, so more nodes would only slow the run.
  const spares = Math.min(1, plan.spares + plan.nodes - 3)
  const extraBytes = requested.reduce((sum, { simulated }) => sum + (simulated?.extraPinnedBytes ?? 0), 0)
  const drawn = {
    ...plan,
    maxBytes: pinned === undefined || plan.maxBytes === 0 ? plan.maxBytes : plan.maxBytes + extraBytes,
    nodes: 3,
    spares,
    settings,
    memory: random.pick(MEMORY_BYTES),
    programSlots,
    tenant,
  }
  const shardBytes = Math.max(0, ...requested.map(({ simulated }) => simulated?.shardBytesForReplies ?? 0))
  if (shardBytes > 0) return withLargeReplies(withLargePrograms(drawn, random), shardBytes)
  // A client of the port cannot choose to send a program as a large one. Other workloads, such as that of an upgrade, send no programs.
  const isAtPort = requested.every(
    ({ needs, simulated }) => simulated?.programSlots === undefined || needs?.includes('plain-port') === true,
  )
  const isOrdinary = isAtPort || (random.chance(ORDINARY_PROBABILITY) && overrides.large !== true)
  return isOrdinary ? drawn : withLargePrograms(drawn, random)
}

/** Returns the plan with such tiny bounds that a program of a few keys is applied in parts, and keeps its reply in rows. */
function withLargePrograms(plan: RunPlan, random: SeededRandom): RunPlan {
  return {
    ...plan,
    settings: {
      ...plan.settings,
      entryPartEffects: random.wholeBetween(1, 3),
      sessionReplyBytes: random.pick(SESSION_REPLY_BYTES),
      fragmentBytes: random.pick(FRAGMENT_BYTES),
      replyOverdueMs: REPLY_OVERDUE_MS,
      ...(random.chance(0.5) ? { rowBytes: ROW_BYTES } : {}),
    },
    maxBytes: plan.maxBytes === 0 ? 0 : plan.maxBytes + plan.shards * LARGE_EXTRA_SHARD_BYTES,
    largeProgramShare: random.pick(LARGE_PROGRAM_SHARES),
    turnMs: random.between(...TURN_MS),
  }
}

/** Returns the plan with a limit that no slot move lowers below `shardBytes`. Tiny rows and fragments would make its replies slow. */
function withLargeReplies(plan: RunPlan, shardBytes: number): RunPlan {
  const shards = Math.min(plan.shards, BOUNDED_SHARDS_MAX)
  const sizes = {
    shardBytesMin: shardBytes,
    rowBytes: shardBytes,
    fragmentBytes: 16_384,
    sessionReplyBytes: 256,
  }
  return { ...plan, shards, maxBytes: shards * shardBytes, settings: { ...plan.settings, ...sizes } }
}

/** Returns the plan with slot moves enabled. */
function withSlotMoves(plan: RunPlan, random: SeededRandom): RunPlan {
  const settings = { ...plan.settings, retireMs: RETIRE_MS }
  const slotPauseMsMean = random.between(...SLOT_PAUSE_MS_MEAN)
  return { ...withShards(plan, Math.max(2, plan.shards)), settings, slotPauseMsMean }
}

/** Returns the plan with a different duration. A short run injects faults more frequently, because it would otherwise often have none. */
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

/** Returns the plan with a different number of shards, and the same size limit per shard. */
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
