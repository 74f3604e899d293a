// The plan: what operators have said about the cluster. The meta group keeps it beside the shard map, and only nodes get it.
import { BadFrameError } from '../bad-frame-error.ts'
import { isNatural } from '../bytes/numbers.ts'
import type { DirId, GroupId } from '../identity.ts'
import { levels } from '../levels.ts'
import { limits } from '../limits.ts'
import { type AccessToken, noTokens, parseTokens } from './access-token.ts'
import { noSlotPlan, type SlotPlan, parseSlotPlan } from './slot-plan.ts'

/** Copies of each shard. The number is odd, as four copies survive no more losses than three. */
export type Copies = 1 | 3 | 5

/** The labels of a node, for example `{ zone: 'a', host: 'h7' }`. */
export type Labels = Readonly<Record<string, string>>

/**
 * Where leaders go. Together, a write costs least; spread, they have more CPUs. `auto`: together while there is time, and spread when a node
 * has none left.
 */
export const leaderPolicies = ['auto', 'even', 'together'] as const
export type LeaderPolicy = (typeof leaderPolicies)[number]

export interface ClusterPlan {
  /** What a node must know to take part (`levels`). Never shrinks. */
  readonly level: number
  /** Copies of each shard, as far as there are nodes. */
  readonly copies: Copies
  /** No replica is moved while this is true; what is under way ends. */
  readonly paused: boolean
  /** Most shards whose members change at the same time. */
  readonly movesAtOnce: number
  /** Bytes of snapshots that a node sends in a second; 0 = no limit. */
  readonly bytesPerSecond: number
  readonly leaders: LeaderPolicy
  /** Bytes that the entries of all shards may take; 0 = no limit; null = as the cluster was formed (`ShardMap.bytesMax`). */
  readonly maxBytes: number | null
  /** Nodes that are being emptied, or are kept empty. */
  readonly drained: readonly DirId[]
  /** Labels of nodes, `zone` and `host` among them. */
  readonly labels: Readonly<Record<DirId, Labels>>
  /** Moves that an operator has ordered and that are not done, in this order. */
  readonly moves: readonly RequestedMove[]
  /** From level `slotMoves` on. */
  readonly slots: SlotPlan
  /** Those that let clients in. */
  readonly tokens: readonly AccessToken[]
  /** Seals the grants of sessions. Nodes alone know it; empty as long as there was no token. */
  readonly sessionSecret: string
}

export interface RequestedMove {
  readonly group: GroupId
  /** All nodes that shall host the group. */
  readonly nodes: readonly DirId[]
}

/** The plan of a cluster of which nobody has said anything. */
export const emptyPlan: ClusterPlan = {
  level: levels.plan,
  copies: 3,
  paused: false,
  movesAtOnce: 1,
  bytesPerSecond: 0,
  leaders: 'auto',
  maxBytes: null,
  drained: [],
  labels: {},
  moves: [],
  slots: noSlotPlan,
  tokens: noTokens,
  sessionSecret: '',
}

/** Returns the text that is replicated. Fields that this version does not know are kept by whoever changes a plan. */
export function serializePlan(plan: ClusterPlan): string {
  const { slots, leaders, tokens, sessionSecret, maxBytes, ...rest } = plan
  // What nobody has said anything about is left out: earlier versions write the same text.
  return JSON.stringify({
    ...rest,
    ...(leaders === emptyPlan.leaders ? {} : { leaders }),
    ...(maxBytes === null ? {} : { maxBytes }),
    ...(slots === noSlotPlan ? {} : { slots }),
    ...(tokens.length === 0 ? {} : { tokens }),
    // Nodes of 02fa112 look for this in place of the level.
    ...(plan.level < levels.transactions ? {} : { transactions: true }),
    ...(sessionSecret === '' ? {} : { sessionSecret }),
  })
}

/** Throws a `BadFrameError` for anything that is no plan. Fields that are missing have their value from `emptyPlan`. */
export function parsePlan(text: string): ClusterPlan {
  const input = parseObject(text)
  const { transactions = false, ...fields } = input as Record<string, unknown>
  const plan = { ...emptyPlan, ...fields } as Record<keyof ClusterPlan, unknown>
  const { level } = plan
  if (!isNatural(level)) return fail('level')
  if (plan.copies !== 1 && plan.copies !== 3 && plan.copies !== 5) fail('copies')
  if (typeof plan.paused !== 'boolean') fail('paused')
  if (!isNatural(plan.movesAtOnce) || plan.movesAtOnce === 0) fail('movesAtOnce')
  if (!isNatural(plan.bytesPerSecond)) fail('bytesPerSecond')
  if (!leaderPolicies.some((rule) => rule === plan.leaders)) fail('leaders')
  if (plan.maxBytes !== null && !isNatural(plan.maxBytes)) fail('maxBytes')
  if (!isListOf(plan.drained, isString)) fail('drained')
  if (!isRecordOf(plan.labels, (labels) => isRecordOf(labels, isString))) fail('labels')
  if (!isListOf(plan.moves, isMove)) fail('moves')
  if (typeof transactions !== 'boolean') fail('transactions')
  if (!isString(plan.sessionSecret)) fail('sessionSecret')
  const slots = plan.slots === noSlotPlan ? noSlotPlan : parseSlotPlan(plan.slots)
  return {
    ...(plan as unknown as ClusterPlan),
    level: transactions ? Math.max(level, levels.transactions) : level,
    slots: slots ?? fail('slots'),
    tokens: parseTokens(plan.tokens) ?? fail('tokens'),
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

/** Spells each label as other nodes do: `A` beside a zone `a` would be a zone of its own, which nobody means. */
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
