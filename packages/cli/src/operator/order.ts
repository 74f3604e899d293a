// Decides whether the cluster has carried out a change, once nothing moves any more (docs/operations/grow-and-shrink.md, "Wait in a
// script"). An empty plan proves nothing, because a cancellation or a rollback empties the plan too.
//
// A drain is complete if its nodes are still drained, host no shard, and their move out of the meta group is not blocked. In a cluster of
// three, they stay in that group until `node remove`. A change of shards needs its planned slots to have moved, an ordered move needs its
// shard on the named nodes, and a setting must still hold. Only a change without such a goal of its own fails because other moves are
// blocked, or because a node that was to get a copy is skipped.
import type { ClusterView, Labels, PlanChange } from '@quorate/client'
import { byName, explainSkip, pluralize } from '@quorate/inspection'
import { META_GROUP } from '@quorate/protocol'
import { type Hosts, namesIn } from './hosts.ts'

/** A change, and the cluster at the moment when it accepted that change. */
export interface Order {
  readonly change: PlanChange
  readonly view: ClusterView
  readonly hosts: Hosts
}

/** A part of a change that the cluster has not carried out. */
export interface Unfinished {
  readonly kind: 'slots' | 'move' | 'drain' | 'copies' | 'setting' | 'blocked' | 'skipped'
  readonly message: string
  /** The shard of a `move`. */
  readonly shard?: number
  /** The node of a `drain`, or the `skipped` node. */
  readonly node?: string
  /** How many slots, replicas to drain, or shards with a wrong number of copies are left. */
  readonly left?: number
}

/**
 * Returns what is missing from the order in the final state. Trouble with other moves does not count against an order with its own goal.
 */
export function checkOrder(order: Order, view: ClusterView, hosts: Hosts): Unfinished[] {
  const { change } = order
  const missed = [
    ...(change.shards !== undefined || ordersAllPending(change) ? unmovedSlots(order.view, view) : []),
    ...orderedMoves(order).flatMap((move) => unmovedShard(move, order.hosts, view, hosts)),
    ...(change.drain ?? []).flatMap((name) => undrainedNode(name, order.view, view)),
    ...(change.copies === undefined ? [] : wrongCopies(change.copies, view, hosts)),
    ...replacedSettings(change, view),
  ]
  if (missed.length > 0) return missed
  const hasOwnGoal = (change.shards ?? change.moves ?? change.drain) !== undefined || change.paused === true
  return hasOwnGoal ? [] : [...blockedMoves(view), ...skippedTargets(order, view)]
}

/** Whether `checkOrder` looks at the hosts of shards. */
export const dependsOnHosts = (order: Order): boolean =>
  orderedMoves(order).length > 0 || order.change.copies !== undefined

/** Returns why the cluster has stopped short of its own plan, whoever has asked for that plan. */
export function blockedMoves(view: ClusterView): Unfinished[] {
  const message = blockedReason(view)
  return message === null ? [] : [{ kind: 'blocked', message }]
}

function blockedReason({ nodes, next, paused, waits, slots }: ClusterView): string | null {
  if (paused && next.length > 0) return `moves are paused with ${next.length} left: quorate rebalance resume`
  const slotsLeft = slots?.left ?? 0
  if (slotsLeft > 0)
    return `${pluralize(slotsLeft, 'slot')} did not move: ${slots?.waits ?? 'see "quorate rebalance status"'}`
  if (waits !== null && !paused) return waits
  const full = nodes.find(({ drained, replicas }) => drained && replicas > 0)
  return full === undefined ? null : `${full.name} still hosts ${pluralize(full.replicas, 'replica')}`
}

/** The planner drops its moves to a node that has died or is full, so such moves are neither done nor blocked. */
function skippedTargets({ change, view: { underWay, next } }: Order, { nodes }: ClusterView): Unfinished[] {
  const targets = new Set([
    ...(change.undrain ?? []),
    ...[...underWay, ...next].flatMap(({ coming }) => coming),
  ])
  return nodes.flatMap(({ name, skipped }) =>
    skipped === undefined || !targets.has(name)
      ? []
      : { kind: 'skipped', node: name, message: explainSkip(name, skipped) },
  )
}

/** `rebalance resume`, and a `rebalance apply` that adds nothing, ask for the moves that earlier changes have left. */
const ordersAllPending = (change: PlanChange): boolean =>
  change.paused === false || Object.keys(change).length === 0

type OrderedMove = NonNullable<PlanChange['moves']>[number]

/** Keeps the last move of each shard, as the cluster does. A saved plan may name a node by its directory. */
function orderedMoves({ change, view }: Order): OrderedMove[] {
  const pending = [...view.underWay, ...view.next].filter(
    ({ why, cancelled }) => why === 'ordered' && cancelled !== true,
  )
  const moves = change.moves ?? (ordersAllPending(change) ? pending : [])
  const nameOf = (given: string): string => view.nodes.find(({ dirId }) => dirId === given)?.name ?? given
  return [...new Map(moves.map(({ group, nodes }) => [group, { group, nodes: nodes.map(nameOf) }])).values()]
}

/**
 * A slot is left if a source still has it and a target still lacks it. Either test alone would fail an order on which a later change has
 * built: a second `shard add` takes slots from the first new shard, and a `shard remove` gives slots to a shard that was split.
 */
function unmovedSlots(accepted: ClusterView, { slots: final }: ClusterView): Unfinished[] {
  const counts = new Map(final?.shards.map(({ shard, slots }) => [shard, slots]))
  let [kept, lacking, keptByLeaving] = [0, 0, 0]
  for (const { shard, state, slots, slotsPlanned } of accepted.slots?.shards ?? []) {
    const surplus = (counts.get(shard) ?? 0) - slotsPlanned
    if (slotsPlanned > slots) lacking += Math.max(0, -surplus)
    if (slotsPlanned < slots) kept += Math.max(0, surplus)
    if (state === 'leaving') keptByLeaving += surplus
  }
  const left = Math.max(Math.min(kept, lacking), keptByLeaving)
  if (left === 0) return []
  const reason = (final?.left ?? 0) > 0 ? final?.waits : 'the change was cancelled or replaced'
  return [{ kind: 'slots', left, message: because(`${pluralize(left, 'slot')} did not move`, reason) }]
}

/**
 * The cluster brings a shard that was put on too few nodes back to its number of copies, which is how a damaged replica is rebuilt. Such an
 * order therefore allows further hosts, if their replicas are new.
 */
function unmovedShard(
  { group, nodes }: OrderedMove,
  before: Hosts,
  view: ClusterView,
  hosts: Hosts,
): Unfinished[] {
  const names = namesIn(hosts, group)
  const isNew = (name: string): boolean => {
    const [former, present] = [before.get(group)?.get(name), hosts.get(group)?.get(name)]
    return former === undefined || (former !== null && present !== null && former !== present)
  }
  const others = names.filter((name) => !nodes.includes(name))
  const allowsOthers = nodes.length < view.copies && others.every(isNew)
  if (nodes.every((name) => names.includes(name)) && (others.length === 0 || allowsOthers)) return []
  const fact = `shard ${group} is on ${listOf(names) || 'no node'}, not on ${listOf(nodes)}`
  const reason = view.waits ?? 'the move was cancelled, or the cluster has moved the shard again'
  return [{ kind: 'move', shard: group, message: because(fact, reason) }]
}

/** Follows the node by its directory, because a node that was wiped has the same name as its successor. A removed node hosts nothing. */
function undrainedNode(
  node: string,
  accepted: ClusterView,
  { nodes, waits, paused }: ClusterView,
): Unfinished[] {
  const dirId = accepted.nodes.find(({ name, drained }) => name === node && drained)?.dirId
  const { drained = true, replicas = 0, hostsMeta = false } = nodes.find((one) => one.dirId === dirId) ?? {}
  if (drained && replicas === 0) {
    // Unless something blocks it, the meta group's move starts at its leader's next tick.
    const reason = paused ? 'moves are paused' : waits
    if (!hostsMeta || reason === null) return []
    return [{ kind: 'drain', node, left: 1, message: because(`${node} still hosts the meta group`, reason) }]
  }
  const fact = `${node} ${drained ? 'still ' : ''}hosts ${pluralize(replicas, 'replica')}`
  return [
    { kind: 'drain', node, left: replicas, message: because(fact, drained ? waits : 'it was undrained') },
  ]
}

function wrongCopies(copies: number, view: ClusterView, hosts: Hosts): Unfinished[] {
  const left = [...hosts].filter(([group, { size }]) => group !== META_GROUP && size !== copies).length
  if (left === 0) return []
  const fact = `${pluralize(left, 'shard')} ${left === 1 ? 'does' : 'do'} not have ${pluralize(copies, 'copy')}`
  const manual = view.replaceAfterMs === 0 ? '--replace-after 0 disables automatic moves' : null
  return [{ kind: 'copies', left, message: because(fact, view.waits ?? manual) }]
}

const SETTINGS = ['copies', 'paused', 'movesAtOnce', 'bytesPerSecond', 'maxBytes', 'leaders'] as const

/** Returns the settings of the change that a later change has replaced. */
function replacedSettings(change: PlanChange, view: ClusterView): Unfinished[] {
  const { undrain = [], labels = {}, preferLeaders } = change
  const hasOtherPreference =
    preferLeaders === null
      ? view.preferLeaders !== undefined
      : differs(preferLeaders ?? {}, view.preferLeaders)
  const wanted = new Map(Object.entries(labels))
  return [
    ...SETTINGS.filter(
      (name) => change[name] !== undefined && (view[name] ?? change[name]) !== change[name],
    ).map((name) => `a later change has set ${name} to ${view[name]}`),
    ...(hasOtherPreference ? ['a later change has set other preferred leaders'] : []),
    ...byFirstName(view).flatMap(({ name, drained, labels: found }) => [
      ...(drained && undrain.includes(name) ? [`${name} was drained again`] : []),
      ...(differs(wanted.get(name) ?? {}, found) ? [`a later change has set other labels of ${name}`] : []),
    ]),
  ].map((message) => ({ kind: 'setting', message }))
}

const differs = (wanted: Readonly<Record<string, string | null>>, found: Labels = {}): boolean =>
  Object.entries(wanted).some(([name, value]) => (found[name] ?? null) !== value)

/** Keeps the first node of each name, because a change applies to the first of two nodes with one name. */
const byFirstName = ({ nodes }: ClusterView): ClusterView['nodes'] =>
  nodes.filter((node) => nodes.find(({ name }) => name === node.name) === node)

const because = (fact: string, reason: string | null = null): string =>
  reason === null ? fact : `${fact}: ${reason}`

const listOf = (names: readonly string[]): string => names.toSorted(byName).join(', ')
