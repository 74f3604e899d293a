// Asks the shards' leaders what they hold, and adds up how much a change of the plan would evict (docs/internals/eviction.md, "The limit").
//
// A forecast counts no later writes. A shard that gives no sizes in time is listed in `unknownShards`, and the change goes ahead. Only a
// lower limit needs every answer, because the pinned entries must still fit.
import { forecastSlotMoves, type ShardExcess, type SlotForecastInput } from '@quorate/cluster'
import {
  type GroupId,
  type LimitForecast,
  limits,
  META_GROUP,
  type Operation,
  type OperationAnswer,
  type ShardMap,
} from '@quorate/protocol'
import { EVICTION_SLACK, type ShardState } from '@quorate/state-machine'
import type { NodeContext } from '../../base/context.ts'
import { CancellableTimeouts } from '../../base/timeouts.ts'
import { limitForDatabases, statsWithoutDatabases } from '../../shard/database-quotas.ts'
import { evictionCost, forecast as forecastQuota } from '../../shard/shrink-throttle.ts'

export interface ForecastDeps extends Pick<NodeContext, 'settings'> {
  readonly timers: Pick<NodeContext['timers'], 'after'>
  /** Routes requests to shard leaders. */
  readonly router: { operate(operation: Operation): Promise<OperationAnswer> }
}

/** The number of shards queried concurrently. */
const CONCURRENCY = 16
/** Half the time that a node waits for a view, so that a silent shard cannot fail a change that is safe without its answer. */
const OPTIONAL_TIMEOUT_MS = 500

type Answers = Map<GroupId, Extract<OperationAnswer, { ok: true }>>

const noEvictions: LimitForecast = { maxBytesLeast: 0, bytes: 0, entries: 0, ms: 0 }

/** Returns the answer of one shard's leader. */
export function forecastShard(state: ShardState, maxBytes: number, shardBytesMin: number): LimitForecast {
  const own = forecastQuota(statsWithoutDatabases(state), maxBytes, shardBytesMin)
  return { ...own, maxBytesLeast: Math.max(own.maxBytesLeast, limitForDatabases(state)) }
}

/** Forecasts a new size limit with the slots where they are. If the answers are `optional`, slow shards count as unknown. */
export async function forecastLimit(
  deps: ForecastDeps,
  map: ShardMap,
  maxBytes: number,
  need: 'required' | 'optional',
): Promise<LimitForecast> {
  const shards = shardsOf(map)
  const answers = await askShards(deps, shards, { maxBytes }, need)
  const total = [...answers.values()].flatMap(({ forecast }) => forecast ?? []).reduce(merge, noEvictions)
  return withUnknown(
    total,
    shards.filter((shard) => !answers.has(shard)),
  )
}

/**
 * Forecasts the moves to the `planned` owners. A shard that keeps its slots counts only under a new limit, because its other evictions are
 * not caused by the change.
 */
export async function forecastSlots(
  deps: ForecastDeps,
  map: ShardMap,
  planned: Uint32Array,
  limit: { readonly maxBytes: number; readonly isNew: boolean },
): Promise<LimitForecast> {
  const { maxBytes } = limit
  const owners = map.slots
  const changed = new Set<GroupId>()
  for (const [slot, to] of planned.entries()) if (to !== owners[slot]) changed.add(to).add(owners[slot] ?? to)
  const shards = shardsOf(map).filter((shard) => limit.isNew || changed.has(shard))
  const answers = await askShards(deps, shards, { maxBytes, withSlots: true }, 'optional')
  const slotBytes = new Float64Array(limits.slots)
  const held = { keys: 0, bytes: 0 }
  let total = noEvictions
  for (const { content, forecast = noEvictions } of answers.values()) {
    total = merge(total, { ...noEvictions, maxBytesLeast: forecast.maxBytesLeast })
    held.keys += content?.keys ?? 0
    held.bytes += content?.bytes ?? 0
    for (const { slot, bytes } of content?.slots ?? []) slotBytes[slot] = bytes
  }
  const { shardBytesMin } = deps.settings
  let peakBytes = 0
  for (const excess of evictionsOf({ owners, planned, slotBytes, maxBytes, shardBytesMin })) {
    total = merge(total, { ...noEvictions, ...evictionCost(held, excess.bytes) })
    peakBytes += excess.peakBytes
  }
  return withUnknown(
    { ...total, peakBytes },
    shards.filter((shard) => answers.get(shard)?.content === undefined),
  )
}

/** Prefers the forecast of the slot moves, which includes the new limit, unless missing sizes make it the lower one. */
export function combineForecasts(
  ofLimit: LimitForecast | null,
  ofSlots: LimitForecast | null,
): LimitForecast | null {
  if (ofLimit === null || ofSlots === null) return ofSlots ?? ofLimit
  const { bytes, peakBytes = bytes, unknownShards } = ofSlots
  if (unknownShards === undefined || bytes > ofLimit.bytes) return ofSlots
  return { ...ofLimit, peakBytes: Math.max(peakBytes, ofLimit.bytes), unknownShards }
}

/** A shard evicts only above its quota, but then goes on until it is `EVICTION_SLACK` below the quota. */
function evictionsOf(input: SlotForecastInput): ShardExcess[] {
  const evicting = [...forecastSlotMoves(input)].filter(([, { peakBytes }]) => peakBytes > 0)
  if (evicting.length === 0) return []
  const kept = 1 - EVICTION_SLACK
  const withSlack = forecastSlotMoves({
    ...input,
    maxBytes: input.maxBytes * kept,
    shardBytesMin: Math.floor(input.shardBytesMin * kept),
  })
  return evicting.map(([shard, excess]) => {
    const { bytes, peakBytes } = withSlack.get(shard) ?? excess
    return { bytes: excess.bytes > 0 ? bytes : 0, peakBytes }
  })
}

const shardsOf = ({ groups }: ShardMap): GroupId[] =>
  groups.flatMap(({ group }) => (group === META_GROUP ? [] : group))

async function askShards(
  { router, timers }: ForecastDeps,
  shards: readonly GroupId[],
  query: { readonly maxBytes: number; readonly withSlots?: true },
  need: 'required' | 'optional',
): Promise<Answers> {
  const answers: Answers = new Map()
  const queue = [...shards]
  const askNext = async (): Promise<void> => {
    for (let group = queue.shift(); group !== undefined; group = queue.shift()) {
      const answer = await router.operate({ do: 'forecast', group, ...query })
      if (answer.ok) answers.set(group, answer)
      else if (need === 'required') queue.length = 0
    }
  }
  const asked = Promise.all(Array.from({ length: CONCURRENCY }, askNext))
  await (need === 'required'
    ? asked
    : new CancellableTimeouts(timers).withTimeout(OPTIONAL_TIMEOUT_MS, asked))
  queue.length = 0
  return answers
}

const withUnknown = (forecast: LimitForecast, unknownShards: readonly GroupId[]): LimitForecast =>
  unknownShards.length === 0 ? forecast : { ...forecast, unknownShards }

/** Shards evict in parallel, so the combined duration is the maximum, not the sum. */
const merge = (sum: LimitForecast, one: LimitForecast): LimitForecast => ({
  maxBytesLeast: Math.max(sum.maxBytesLeast, one.maxBytesLeast),
  bytes: sum.bytes + one.bytes,
  entries: sum.entries + one.entries,
  ms: Math.max(sum.ms, one.ms),
})
