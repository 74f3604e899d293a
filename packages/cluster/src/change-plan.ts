// Turns an operator's request into a new plan. Resolves node names to directory ids, and refuses invalid input before anything is proposed.
import {
  type ClusterPlan,
  type DirId,
  FIRST_LEVEL,
  hasLabels,
  validateMaxBytes,
  type Labels,
  leaderPolicies,
  LEVEL,
  limits,
  type MapNode,
  META_GROUP,
  NOEVICTION_LEVEL,
  type OperationRefusal,
  type PlanChange,
  type ShardMap,
  type SlotPlan,
} from '@quorate/protocol'
import { sameMembers } from './members.ts'
import {
  badRequest,
  requireInteger,
  requireArray,
  requireObject,
  PlanRefusedError,
  formatInput,
} from './validate-input.ts'
import { applyRedisChange } from './change-redis-settings.ts'
import { applyTokenChange } from './change-tokens.ts'
import { changeSlotPlan, plannedShards, withoutSlotMoves } from './slots/change-slot-plan.ts'
import type { SlotFields } from './slots/slot-fields.ts'
import { noSlotRecord, type SlotRecord } from './slots/slot-record.ts'

export type PlanResult =
  | { readonly plan: ClusterPlan }
  | { readonly code: OperationRefusal; readonly message: string }

/** The maximum number of shards whose membership may change at once. Each change copies data, and each of its steps updates the map. */
const CONCURRENT_MOVES_MAX = 64
/** Half the limit, because a group has both its old and its new members during a change. */
const REPLICAS_MAX = limits.configurationReplicas / 2
const LABELS_MAX = 16
/** The bounds of `maxPauseMs`. With a shorter pause hardly any slot move would finish, and no client waits longer than a minute. */
const PAUSE_MS_MIN = 50
const PAUSE_MS_MAX = limits.operationTimeoutMsMax
const LABEL_BYTES_MAX = 255
/**
 * 1 MiB/s. A snapshot is aborted if no data arrives for ten seconds. At this rate, four concurrent snapshots still deliver their chunks in
 * time, even if each chunk contains a value of the maximum size.
 */
const BYTES_PER_SECOND_MIN = 1_048_576

/**
 * Applies `change`, which is unvalidated client input, to the plan. `slots` has the ids of retired shards. `shardBytesMin` is the smallest
 * part of `maxBytes` that a shard may be given.
 */
export function changePlan(
  map: ShardMap,
  plan: ClusterPlan,
  change: PlanChange,
  slots: SlotRecord = noSlotRecord,
  shardBytesMin: number = limits.shardBytesMin,
): PlanResult {
  try {
    return { plan: applyPlanChange({ map, slots }, plan, change, shardBytesMin) }
  } catch (error) {
    if (error instanceof PlanRefusedError) return { code: error.code, message: error.message }
    throw error
  }
}

function applyPlanChange(
  fields: SlotFields,
  plan: ClusterPlan,
  change: PlanChange,
  shardBytesMin: number,
): ClusterPlan {
  const { map } = fields
  for (const field of Object.keys(change))
    if (!Object.hasOwn(settingParsers, field)) badRequest(`there is no setting ${field}`)
  const result = { ...plan }
  for (const [field, value] of Object.entries(change))
    if (value !== undefined)
      Object.assign(result, settingParsers[field as keyof PlanChange](value, result, map))
  // Set after all settings, because one change may both raise the level and hold it.
  if (change.holdUpgrade !== undefined) result.heldLevel = change.holdUpgrade ? result.level : 0
  // Checked after all settings, because one change may both label a node and prefer it.
  if (change.preferLeaders !== undefined) requirePreferredNode(map, result)
  if (result.redis.cachePolicy === 'noeviction' && result.level < NOEVICTION_LEVEL)
    throw new PlanRefusedError(
      'MIXED_VERSIONS',
      'an older node would evict, so cache=noeviction needs a finalized upgrade: upgrade all nodes, then run quorate finalize-upgrade',
    )
  const drained = applyDrainChange(map, plan, change)
  const maxBytes = result.maxBytes ?? map.bytesMax
  const slots = applySlotChange(fields, plan.slots, change, maxBytes)
  const fault =
    change.maxBytes === undefined
      ? null
      : validateMaxBytes(maxBytes, plannedShards(fields, slots), shardBytesMin)
  if (fault !== null) throw new PlanRefusedError('UNSAFE', fault)
  return { ...result, drained, labels: pruneLabels(map, result.labels), slots }
}

/** Returns `plan` itself if the change does not concern slots. */
function applySlotChange(
  fields: SlotFields,
  plan: SlotPlan,
  { shards, maxPauseMs, moves }: PlanChange,
  maxBytes: number,
): SlotPlan {
  const before = Array.isArray(moves) && moves.length === 0 ? withoutSlotMoves(fields, plan) : plan
  const changed = shards === undefined ? before : changeSlotPlan(fields, before, shards, maxBytes)
  if (maxPauseMs === undefined) return changed
  return { ...changed, maxPauseMs: requireInteger(maxPauseMs, PAUSE_MS_MIN, PAUSE_MS_MAX, 'maxPauseMs') }
}

/** Returns the operator's moves that are still pending, excluding moves that are complete or have become impossible. */
export const pendingMoves = (map: ShardMap, { moves }: ClusterPlan): ClusterPlan['moves'] =>
  moves.filter(({ group, nodes }) => {
    const known = map.groups.find((one) => one.group === group)
    const isPossible = nodes.every(
      (dirId) => map.nodes.some((node) => node.dirId === dirId) && !map.leaving.includes(dirId),
    )
    if (known === undefined || !isPossible) return false
    const hosts = known.replicas.map(({ node }) => node)
    return known.change !== null || !sameMembers(hosts, nodes)
  })

type SettingParser = (value: unknown, plan: ClusterPlan, map: ShardMap) => Partial<ClusterPlan>

const settingParsers: Readonly<Record<keyof PlanChange, SettingParser>> = {
  copies: (copies) =>
    copies === 1 || copies === 3 || copies === 5 ? { copies } : badRequest('copies must be 1, 3 or 5'),
  paused: (paused) => (typeof paused === 'boolean' ? { paused } : badRequest('paused must be true or false')),
  movesAtOnce: (movesAtOnce) => ({
    movesAtOnce: requireInteger(movesAtOnce, 1, CONCURRENT_MOVES_MAX, 'movesAtOnce'),
  }),
  bytesPerSecond: (bytes) => {
    if (typeof bytes === 'number' && bytes > 0 && bytes < BYTES_PER_SECOND_MIN)
      badRequest(
        `bytesPerSecond must be 0 (no limit) or at least ${BYTES_PER_SECOND_MIN}; snapshots would time out at a lower rate`,
      )
    return { bytesPerSecond: requireInteger(bytes, 0, Number.MAX_SAFE_INTEGER, 'bytesPerSecond') }
  },
  leaders: (input) => {
    const leaders = leaderPolicies.find((rule) => rule === input)
    return leaders === undefined
      ? badRequest(`leaders must be one of ${leaderPolicies.join(', ')}`)
      : { leaders }
  },
  preferLeaders: (input) => ({ preferLeaders: input === null ? null : parsePreference(input) }),
  maxBytes: (input) => ({ maxBytes: requireInteger(input, 0, Number.MAX_SAFE_INTEGER, 'maxBytes') }),
  drain: () => ({}),
  undrain: () => ({}),
  shards: () => ({}),
  maxPauseMs: () => ({}),
  level: (input, { level }) => ({
    level: Math.max(level, requireInteger(input, FIRST_LEVEL, LEVEL, 'level')),
  }),
  holdUpgrade: (input) => (typeof input === 'boolean' ? {} : badRequest('holdUpgrade must be true or false')),
  transactions: (input) => (input === true ? {} : badRequest('transactions can only be true')),
  tokens: (input, { tokens }) => ({ tokens: applyTokenChange(input, tokens) }),
  redis: (input, { redis }) => ({ redis: applyRedisChange(input, redis) }),
  labels: (input, plan, map) => ({ labels: applyLabelChange(input, plan, map) }),
  moves: (input, _, map) => {
    const moves = requireArray(input, 'moves').map((one) => parseMove(one, map))
    // Keep only the last move for each shard. Otherwise an earlier move would be executed after it.
    return { moves: [...new Map(moves.map((move) => [move.group, move])).values()] }
  },
}

/** Returns the new list of drained nodes, without nodes that are no longer in the map. At least one node must remain to host shards. */
function applyDrainChange(
  map: ShardMap,
  plan: ClusterPlan,
  { drain = [], undrain = [] }: PlanChange,
): DirId[] {
  const toDrain = requireArray(drain, 'drain').map((name) => requireNode(map, name).dirId)
  const toUndrain = requireArray(undrain, 'undrain').map((name) => requireNode(map, name).dirId)
  const both = toDrain.find((dirId) => toUndrain.includes(dirId))
  if (both !== undefined) badRequest('cannot drain and undrain the same node in one change')
  const drained = [...new Set([...plan.drained, ...toDrain])].filter(
    (dirId) => !toUndrain.includes(dirId) && map.nodes.some((node) => node.dirId === dirId),
  )
  const hasHostLeft = map.nodes.some(({ dirId }) => !drained.includes(dirId) && !map.leaving.includes(dirId))
  if (toDrain.length > 0 && !hasHostLeft)
    throw new PlanRefusedError(
      'UNSAFE',
      'cannot drain every node: at least one must remain to host the shards',
    )
  return drained
}

function applyLabelChange(input: unknown, plan: ClusterPlan, map: ShardMap): Record<DirId, Labels> {
  const labels = { ...plan.labels }
  for (const [name, wanted] of Object.entries(requireObject(input, 'labels'))) {
    const { dirId } = requireNode(map, name)
    const own: Record<string, string> = { ...labels[dirId] }
    for (const [key, value] of Object.entries(requireObject(wanted, `labels of ${name}`)))
      if (value === null) delete own[key]
      else own[requireLabel(key)] = requireLabel(value)
    if (Object.keys(own).length > LABELS_MAX) badRequest(`${name} would have more than ${LABELS_MAX} labels`)
    if (Object.keys(own).length === 0) delete labels[dirId]
    else labels[dirId] = own
  }
  return labels
}

function parsePreference(input: unknown): Labels {
  const labels = Object.entries(requireObject(input, 'preferLeaders'))
  if (labels.length === 0) badRequest('preferLeaders must have a label, or be null to prefer no node')
  return Object.fromEntries(labels.map(([name, value]) => [requireLabel(name), requireLabel(value)]))
}

/** Refuses a preference that no node meets. It is most likely a typing error, and would have no effect. */
function requirePreferredNode({ nodes }: ShardMap, { preferLeaders, labels }: ClusterPlan): void {
  if (preferLeaders === null || nodes.some(({ dirId }) => hasLabels(labels[dirId], preferLeaders))) return
  const known = [...new Set(nodes.flatMap(({ dirId }) => labelTexts(labels[dirId])))].toSorted()
  const listed = known.slice(0, LABELS_MAX).join(', ') + (known.length > LABELS_MAX ? ' and more' : '')
  badRequest(
    `no node has ${labelTexts(preferLeaders).join(' and ')}: ${known.length === 0 ? 'label a node first' : `the nodes have ${listed}`}`,
  )
}

const labelTexts = (labels: Labels = {}): string[] =>
  Object.entries(labels).map(([name, value]) => `${name}=${value}`)

const pruneLabels = (map: ShardMap, labels: ClusterPlan['labels']): ClusterPlan['labels'] =>
  Object.fromEntries(
    Object.entries(labels).filter(([dirId]) => map.nodes.some((node) => node.dirId === dirId)),
  )

function parseMove(input: unknown, map: ShardMap): ClusterPlan['moves'][number] {
  const { group, nodes: names } = requireObject(input, 'a move')
  const known = map.groups.find((one) => one.group === group && group !== META_GROUP)
  if (known === undefined)
    throw new PlanRefusedError('UNKNOWN_SHARD', `there is no shard ${formatInput(group)}`)
  const nodes = requireArray(names, 'nodes of a move').map((name) => requireNode(map, name).dirId)
  if (nodes.length === 0 || new Set(nodes).size < nodes.length)
    badRequest(`a move of shard ${known.group} must list at least one node, without duplicates`)
  if (nodes.length > REPLICAS_MAX)
    badRequest(`shard ${known.group} can be placed on at most ${REPLICAS_MAX} nodes`)
  return { group: known.group, nodes }
}

function requireNode(map: ShardMap, name: unknown): MapNode {
  const node = map.nodes.find((one) => one.name === name || one.dirId === name)
  if (node !== undefined) return node
  throw new PlanRefusedError('UNKNOWN_NODE', `there is no node ${formatInput(name)}`)
}

function requireLabel(text: unknown): string {
  if (typeof text !== 'string' || text === '' || Buffer.byteLength(text) > LABEL_BYTES_MAX)
    badRequest(`label names and values must be strings of 1 to ${LABEL_BYTES_MAX} bytes`)
  // Assigning to `__proto__` would set the object's prototype instead of a label.
  return text === '__proto__' ? badRequest('__proto__ is not allowed as a label name or value') : text
}
