// The operator's overview of a cluster: its plan, and how many bytes the planned moves will copy.
import type { ClusterView, MoveView } from '@quorate/client'
import {
  byName,
  type CallOptions,
  humanBytes,
  type ListedNode,
  listNodes,
  pluralize,
} from '@quorate/inspection'
import { shardName } from './cluster-tables.ts'
import type { CliCache } from '../context.ts'
import { type Cell, formatTable } from '../terminal/table.ts'
import { bytesToCopy, type Sizes, sizesOf } from './sizes.ts'

export interface OperatorOverview {
  readonly view: ClusterView
  readonly nodes: readonly ListedNode[]
  readonly sizes: Sizes
}

export async function fetchOverview(cache: CliCache, call: CallOptions): Promise<OperatorOverview> {
  const [view, reports] = await Promise.all([cache.admin.view(call), cache.status(call)])
  const nodes = listNodes(reports)
  return { view, nodes, sizes: sizesOf(nodes) }
}

/** A move, as printed by `quorate moves -o json`. */
export interface MoveRecord extends MoveView {
  readonly state: 'under way' | 'next'
  /** Bytes to copy. */
  readonly bytes: number
  /** The step that the shard's leader is on; null if unknown. */
  readonly step: string | null
}

export function moveRecords({ view, nodes, sizes }: OperatorOverview): MoveRecord[] {
  const changes = nodes.flatMap((node) => ('changes' in node ? node.changes : []))
  const record = (move: MoveView, state: MoveRecord['state']): MoveRecord => ({
    state,
    ...move,
    bytes: bytesToCopy([move], sizes),
    step: changes.find(({ id, step }) => id === move.change && step !== null)?.step ?? null,
  })
  return [
    ...view.underWay.map((move) => record(move, 'under way')),
    ...view.next.map((move) => record(move, 'next')),
  ]
}

/** Moves that wait for a node to become ready are not listed in `next` yet. */
export const hasPendingMoves = ({ next, slots, awaitedNodes }: ClusterView): boolean =>
  next.length > 0 || (slots?.left ?? 0) > 0 || awaitedNodes !== undefined

const signed = (names: readonly string[], sign: string): string[] => names.map((name) => `${sign}${name}`)

/**
 * Merges each shard's pending steps into a single move from its current nodes to its final nodes. The byte total still includes copies to
 * intermediate nodes.
 */
function merged(steps: readonly MoveRecord[], sizes: Sizes): MoveRecord[] {
  const groups = new Set(steps.map(({ group }) => group))
  return [...groups].flatMap((group) => {
    const ofShard = steps.filter((step) => step.group === group)
    const [first, last] = [ofShard[0], ofShard.at(-1)]
    if (first === undefined || last === undefined || first === last) return first ?? []
    const before = [...first.nodes.filter((name) => !first.coming.includes(name)), ...first.going]
    return {
      ...last,
      coming: last.nodes.filter((name) => !before.includes(name)),
      going: before.filter((name) => !last.nodes.includes(name)),
      bytes: bytesToCopy(ofShard, sizes),
    }
  })
}

/** Formats a table of running moves followed by planned moves. Each shard has at most one row of each kind. */
export function moveTable(overview: OperatorOverview, color: boolean): string {
  const records = moveRecords(overview)
  const [started, next] = [true, false].map((isStarted) =>
    records.filter(({ state }) => (state === 'under way') === isStarted),
  )
  const rows = [...(started ?? []), ...merged(next ?? [], overview.sizes)].map((move): Cell[] => {
    const { state, step, cancelled, bytes, copiedBytes } = move
    const isStarted = state === 'under way'
    return [
      shardName(move.group),
      [...signed(move.coming, '+'), ...signed(move.going, '-')].join(' ') || move.nodes.join(','),
      copiedBytes === undefined || cancelled === true || bytes === 0
        ? humanBytes(bytes)
        : `${humanBytes(Math.min(copiedBytes, bytes))} of ${humanBytes(bytes)}`,
      move.why,
      cancelled === true
        ? { text: 'rolling back', style: 'yellow' }
        : { text: isStarted ? (step ?? state) : 'next', style: isStarted ? 'green' : null },
    ]
  })
  return rows.length === 0 ? '' : formatTable([['SHARD', 'MOVES', 'COPIES', 'WHY', 'STATE'], ...rows], color)
}

/** Summarises the moves in one sentence, or returns null if there are none. */
export function summaryOf(moves: readonly MoveView[], sizes: Sizes): string | null {
  if (moves.length === 0) return null
  const bytes = bytesToCopy(moves, sizes)
  const coming = [...new Set(moves.flatMap((move) => move.coming))].toSorted(byName)
  const shards = pluralize(new Set(moves.map(({ group }) => group)).size, 'shard')
  const copied = coming.length === 0 ? '' : `; ${humanBytes(bytes)} will be copied to ${coming.join(', ')}`
  return `${shards} will change nodes${copied}`
}
