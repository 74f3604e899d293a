// The moves of replicas and slots, below the picture of the cluster.
import { blockedText, humanBytes, pluralize } from '@quorate/inspection/browser'
import { formatInteger, groupName } from '../format.ts'
import { html, type Markup } from '../html.ts'
import type {
  MoveOverview,
  ReplicaMoveOverview,
  ReplicaMovesOverview,
  SlotMovesOverview,
} from '../overview.ts'
import { badge, bar, literal } from './parts.ts'

export function replicaProgress({ running, planned, waits }: ReplicaMovesOverview): Markup {
  return html`<footer class="moving">
      <b>${`${pluralize(running.length, 'replica move')} running, ${planned} planned`}</b>${blocked(waits)}
    </footer>
    ${moveList(running.map((move) => moveItem(describeMove(move), move, move.why)))}`
}

export function slotProgress({ left, done, moves, waits }: SlotMovesOverview): Markup {
  const progress =
    done === null
      ? `${formatInteger(left)} slots are moving`
      : `${formatInteger(done)} of ${formatInteger(done + left)} slots moved`
  return html`<footer class="moving">
      <b>${progress}</b>${done !== null && bar(done / (done + left))}${blocked(waits)}
    </footer>
    ${moveList(moves.map((move) => moveItem(`shard ${move.from} → ${move.to}`, move)))}`
}

const blocked = (waits: string | null): Markup | null =>
  waits === null ? null : html`<span class="note">${literal(blockedText(waits))}</span>`

const moveList = (items: readonly Markup[]): Markup | null =>
  items.length === 0
    ? null
    : html`<ul class="moves moving">
        ${items}
      </ul>`

function moveItem(title: string, { isRollingBack, copy }: MoveOverview, why?: string): Markup {
  return html`<li key=${title}>
    ${literal(title)}${why !== undefined && badge(why)}${isRollingBack && badge('rolling back', 'warn')}
    ${copy !== null && html`${bar(copy.copiedBytes / copy.bytes)}<span class="note">${`${humanBytes(copy.copiedBytes)} of ${humanBytes(copy.bytes)} copied`}</span>`}
  </li>`
}

function describeMove({ shard, coming, going }: ReplicaMoveOverview): string {
  const [to, from] = [coming.join(', '), going.join(', ')]
  if (to === '' && from === '') return groupName(shard)
  return `${groupName(shard)}: ${from === '' ? `add ${to}` : to === '' ? `remove ${from}` : `${from} → ${to}`}`
}
