// Simulates operators who change the cluster's plan under load: they drain nodes, change copies and labels, prefer leaders, request
// moves, pause and resume.
import type { Operation, PlanChange } from '@quorate/protocol'
import { nodeArguments, operation as anOperation } from './argument.ts'
import { type Effect, type Fault, type VirtualContext, virtualFault } from './fault.ts'
import { claimOne, names } from './victims.ts'

const RETRY_MS = 500
/** A requested move keeps at least this many replicas, so that a majority stays intact if one machine is damaged. */
const COPIES_MIN = 3
const COPIES_MAX = 5
/** The probability that the operator removes a node, if some node hosts no shard. */
const REMOVAL_PROBABILITY = 0.15

export const plan: Fault = virtualFault({
  name: 'plan',
  about: 'an operator asks a node to change the plan or to remove an empty node',
  isOnRequest: true,
  arguments: { ...nodeArguments, operation: anOperation },
  draw: (context) => {
    const { random } = context
    const node = claimOne(context)
    if (node === null) return null
    const empty = emptyNodes(context)
    const operation: Operation =
      empty.length > 0 && random.chance(REMOVAL_PROBABILITY)
        ? { do: 'remove', node: random.pick(empty) }
        : { do: 'change', change: random.pick(weighted)(context) }
    return { node, operation, for: random.wholeBetween(500, 4_000) }
  },
  strike: (context, { node, operation }) => retryOperation(context, node, operation),
})

/** Retries the operation on the node until it succeeds or fails with a non-retryable error. */
export function retryOperation(
  { world, cluster }: VirtualContext,
  node: string,
  operation: Operation,
): Effect | null {
  if (!isSafe(operation)) return null
  let isDone = false
  let isOver = false
  const request = (): void => {
    if (isOver) return
    cluster.machine(node).operate(operation, (answer) => {
      isDone ||= answer.ok
      if (!answer.ok) world.note('world', `operator at ${node}: ${answer.code} ${answer.message}`)
      isOver ||= answer.ok || !retryableCodes.has(answer.code)
    })
    world.process.schedule(RETRY_MS, 'ask', request)
  }
  request()
  return {
    proof: () => (isDone ? 'the operation is done' : null),
    heal: () => {
      isOver = true
    },
  }
}

/** Error codes after which a retry may succeed. */
const retryableCodes: ReadonlySet<string> = new Set(['NO_LEADER', 'UNKNOWN', 'OVERLOADED'])

/**
 * Rejects changes that keep fewer than `COPIES_MIN` replicas, because one damaged machine could then lose data without any bug in Quorate.
 */
function isSafe(operation: Operation): boolean {
  if (operation.do !== 'change') return true
  const { copies = COPIES_MIN, moves = [] } = operation.change
  return copies >= COPIES_MIN && moves.every(({ nodes }) => nodes.length >= COPIES_MIN)
}

/** Returns nodes that host no shard. */
const emptyNodes = ({ cluster }: VirtualContext): string[] =>
  cluster.statuses().flatMap(({ id, shards }) => (shards.some(({ group }) => group !== 0) ? [] : [id]))

type Draw = (context: VirtualContext) => PlanChange

const someNodes = (context: VirtualContext): string[] =>
  context.random.shuffle(names(context)).slice(0, context.random.chance(0.7) ? 1 : 2)

const drain: Draw = (context) => ({ drain: someNodes(context) })
const undrain: Draw = (context) => ({
  undrain: context.random.chance(0.5) ? names(context) : someNodes(context),
})
const copies: Draw = ({ random }) => ({ copies: random.chance(0.5) ? 3 : 5 })
const pause: Draw = () => ({ paused: true })
const resume: Draw = () => ({ paused: false })
const limit: Draw = ({ random }) => ({ movesAtOnce: 1 + random.below(8) })
const cancel: Draw = () => ({ moves: [] })

/** Usually labels all nodes at once, because a single label has little effect on placement. */
const label: Draw = (context) => {
  const { random } = context
  const key = random.chance(0.7) ? 'zone' : 'host'
  const labelled = random.chance(0.6) ? names(context) : someNodes(context)
  const value = (): string | null => (random.chance(0.2) ? null : random.pick(['a', 'b', 'c']))
  return { labels: Object.fromEntries(labelled.map((name) => [name, { [key]: value() }])) }
}

/** Labels the nodes in the same change, because a preference that no node meets is refused. */
const preferLeaders: Draw = (context) => {
  const wanted = { leads: context.random.pick(['a', 'b']) }
  return {
    labels: Object.fromEntries(someNodes(context).map((name) => [name, wanted])),
    preferLeaders: wanted,
  }
}
const preferNoLeaders: Draw = () => ({ preferLeaders: null })

const manualMoves: Draw = (context) => {
  const { cluster, random } = context
  const groups = cluster.leaders().filter(({ group }) => group !== 0)
  const all = names(context)
  const count = all.length >= COPIES_MAX && random.chance(0.2) ? COPIES_MAX : COPIES_MIN
  const chosen = random.shuffle(groups).slice(0, 1 + random.below(4))
  return { moves: chosen.map(({ group }) => ({ group, nodes: random.shuffle(all).slice(0, count) })) }
}

/** Entries are repeated to weight the random choice. `pause` is rarer than `resume`, because nothing moves while the plan is paused. */
const weighted: readonly Draw[] = [
  drain,
  drain,
  drain,
  drain,
  undrain,
  undrain,
  copies,
  copies,
  label,
  label,
].concat([
  manualMoves,
  manualMoves,
  manualMoves,
  cancel,
  limit,
  pause,
  resume,
  resume,
  preferLeaders,
  preferLeaders,
  preferNoLeaders,
])
