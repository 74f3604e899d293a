// The cluster plan: the desired state that operators have configured. The meta group stores it next to the shard map. It is sent to nodes,
// but not to clients.
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { isNatural } from '../bytes/numbers.ts'
import type { DirId, GroupId } from '../identity.ts'
import { FIRST_LEVEL } from '../levels.ts'
import { limits } from '../limits.ts'
import { type AccessToken, noTokens, parseTokens } from './access-token.ts'
import {
  defaultRedisSettings,
  isDefaultRedisSettings,
  parseRedisSettings,
  type RedisSettings,
} from './redis-settings.ts'
import { noSlotPlan, type SlotPlan, parseSlotPlan } from './slot-plan.ts'

/** Copies of each shard. The number is odd, as four copies tolerate no more failures than three. */
export type Copies = 1 | 3 | 5

/** The labels of a node, for example `{ zone: 'a', host: 'h7' }`. */
export type Labels = Readonly<Record<string, string>>

/** Returns true if a node with the labels `own` has all of `wanted`. */
export const hasLabels = (own: Labels | undefined, wanted: Labels): boolean =>
  Object.entries(wanted).every(([name, value]) => own?.[name] === value)

/**
 * Leader placement policies:
 * - `together` puts all leaders on one node, which makes writes cheapest.
 * - `even` spreads leaders over the nodes, to use more CPUs.
 * - `auto` keeps leaders together until their node is too busy.
 */
export const leaderPolicies = ['auto', 'even', 'together'] as const
export type LeaderPolicy = (typeof leaderPolicies)[number]

export interface ClusterPlan {
  /** The feature level that a node must support to be in the cluster (docs/internals/shards.md, "Mixed versions"). */
  readonly level: number
  /** The level at which an operator has held the upgrade, or 0. A raise thus ends the hold, also if the previous release makes it. */
  readonly heldLevel: number
  /** The number of replicas per shard, provided that there are enough nodes. */
  readonly copies: Copies
  /** While true, no new replica move starts. Moves in progress finish. */
  readonly paused: boolean
  /** The maximum number of shards that may change membership at the same time. */
  readonly movesAtOnce: number
  /** The rate limit on the snapshots that a node sends; 0 means no limit. */
  readonly bytesPerSecond: number
  readonly leaders: LeaderPolicy
  /** Nodes with all these labels lead the shards whenever they can. Null if no node is preferred. */
  readonly preferLeaders: Labels | null
  /** The size limit for the entries of all shards. 0 means no limit, and null means the limit set at bootstrap (`ShardMap.bytesMax`). */
  readonly maxBytes: number | null
  /** Nodes that are being emptied, or are kept empty. */
  readonly drained: readonly DirId[]
  /** The labels of each node, such as `zone` and `host`. */
  readonly labels: Readonly<Record<DirId, Labels>>
  /** The unfinished moves that operators have requested, in execution order. */
  readonly moves: readonly RequestedMove[]
  /** The desired slot assignment. */
  readonly slots: SlotPlan
  /** The tokens that clients can authenticate with. */
  readonly tokens: readonly AccessToken[]
  /** The secret that signs session grants. Only nodes know it. It is empty until the first token is created. */
  readonly sessionSecret: string
  /** The settings of the Redis port. */
  readonly redis: RedisSettings
}

export interface RequestedMove {
  readonly group: GroupId
  /** The complete list of nodes that should host the group. */
  readonly nodes: readonly DirId[]
}

/** The default plan, before operators have changed anything. */
export const emptyPlan: ClusterPlan = {
  level: FIRST_LEVEL,
  heldLevel: 0,
  copies: 3,
  paused: false,
  movesAtOnce: 1,
  bytesPerSecond: 0,
  leaders: 'auto',
  preferLeaders: null,
  maxBytes: null,
  drained: [],
  labels: {},
  moves: [],
  slots: noSlotPlan,
  tokens: noTokens,
  sessionSecret: '',
  redis: defaultRedisSettings,
}

/** Returns true if the cluster must not finalize an upgrade by itself. */
export const isUpgradeHeld = ({ level, heldLevel }: ClusterPlan): boolean => heldLevel === level

/** Returns the JSON text that the meta group replicates. Code that modifies a plan preserves fields that this release does not know. */
export function serializePlan(plan: ClusterPlan): string {
  const { slots, leaders, preferLeaders, tokens, sessionSecret, maxBytes, redis, heldLevel, ...rest } = plan
  // Omit settings that are at their defaults, so that the text matches what earlier releases write.
  return JSON.stringify({
    ...rest,
    ...(isUpgradeHeld(plan) ? { heldLevel } : {}),
    ...(leaders === emptyPlan.leaders ? {} : { leaders }),
    ...(preferLeaders === null ? {} : { preferLeaders }),
    ...(maxBytes === null ? {} : { maxBytes }),
    ...(slots === noSlotPlan ? {} : { slots }),
    ...(tokens.length === 0 ? {} : { tokens }),
    ...(sessionSecret === '' ? {} : { sessionSecret }),
    ...(isDefaultRedisSettings(redis) ? {} : { redis }),
  })
}

/** Release 0.2.0 stored this level as `transactions: true`. */
const TRANSACTIONS_LEVEL = 3

/** Throws a `BadFrameError` if the text is not a valid plan. Missing fields take their defaults from `emptyPlan`. */
export function parsePlan(text: string): ClusterPlan {
  const input = parseObject(text)
  const { transactions = false, ...fields } = input as Record<string, unknown>
  const plan = { ...emptyPlan, ...fields } as Record<keyof ClusterPlan, unknown>
  const { level } = plan
  if (!isNatural(level)) return fail('level')
  if (!isNatural(plan.heldLevel)) fail('heldLevel')
  if (plan.copies !== 1 && plan.copies !== 3 && plan.copies !== 5) fail('copies')
  if (typeof plan.paused !== 'boolean') fail('paused')
  if (!isNatural(plan.movesAtOnce) || plan.movesAtOnce === 0) fail('movesAtOnce')
  if (!isNatural(plan.bytesPerSecond)) fail('bytesPerSecond')
  if (!leaderPolicies.some((rule) => rule === plan.leaders)) fail('leaders')
  if (plan.preferLeaders !== null && !isRecordOf(plan.preferLeaders, isString)) fail('preferLeaders')
  if (plan.maxBytes !== null && !isNatural(plan.maxBytes)) fail('maxBytes')
  if (!isListOf(plan.drained, isString)) fail('drained')
  if (!isRecordOf(plan.labels, (labels) => isRecordOf(labels, isString))) fail('labels')
  if (!isListOf(plan.moves, isMove)) fail('moves')
  if (typeof transactions !== 'boolean') fail('transactions')
  if (!isString(plan.sessionSecret)) fail('sessionSecret')
  const slots = plan.slots === noSlotPlan ? noSlotPlan : parseSlotPlan(plan.slots)
  return {
    ...(plan as unknown as ClusterPlan),
    level: transactions ? Math.max(level, TRANSACTIONS_LEVEL) : level,
    slots: slots ?? fail('slots'),
    tokens: parseTokens(plan.tokens) ?? fail('tokens'),
    redis: parseRedisSettings(plan.redis) ?? fail('redis'),
  }
}

function parseObject(text: string): object {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (error) {
    throw new BadFrameError('cluster plan is not valid JSON', { cause: error })
  }
  return isRecord(value) ? value : fail('top-level value')
}

function fail(field: string): never {
  throw new BadFrameError(`malformed cluster plan: invalid ${field}`)
}

const isString = (value: unknown): value is string => typeof value === 'string'

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const isRecordOf = (value: unknown, isItem: (one: unknown) => boolean): boolean =>
  isRecord(value) && Object.values(value).every(isItem)

const isListOf = (value: unknown, isItem: (one: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(isItem)

const isMove = (value: unknown): boolean =>
  isRecord(value) &&
  isNatural(value['group']) &&
  isListOf(value['nodes'], isString) &&
  (value['nodes'] as unknown[]).length <= limits.configurationReplicas

/**
 * Changes the case of each label value to match existing nodes. Otherwise, typing `A` for zone `a` would accidentally create a separate
 * zone.
 */
export function normalizeLabelCase<Value extends string | null>(
  labels: Readonly<Record<string, Value>>,
  { nodes }: { readonly nodes: readonly { readonly labels: Labels }[] },
): Record<string, Value | string> {
  const spell = (name: string, value: string): string => {
    const known = nodes.flatMap(({ labels: own }) => own[name] ?? [])
    if (known.includes(value)) return value
    return known.find((other) => other.toLowerCase() === value.toLowerCase()) ?? value
  }
  return Object.fromEntries(
    Object.entries(labels).map(([name, value]) => [name, value === null ? value : spell(name, value)]),
  )
}
