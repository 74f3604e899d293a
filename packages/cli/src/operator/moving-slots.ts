// Reports the slot moves in progress, for `quorate status` and `quorate top`.
import { type CallOptions, type ListedNode, movesOf, type MovingSlots, pluralize } from '@quorate/inspection'
import type { CliCache } from '../context.ts'
import { type Cell, formatTable } from '../terminal/table.ts'

/** Returns null if no slots are moving. */
export async function movingSlots(
  nodes: readonly ListedNode[],
  cache: CliCache,
  call: CallOptions,
): Promise<MovingSlots | null> {
  const moves = movesOf(nodes)
  if (moves.length === 0) return null
  // Many clusters allow admin requests only from their own machines. If the request fails, show the moves without the totals.
  const view = await cache.admin.view(call).catch(() => null)
  return { moves, left: view?.slots?.left ?? null, done: view?.slots?.done ?? null }
}

/** Formats one row per move and the overall progress. Returns an empty string if no slots are moving. */
export function movingSlotsTable(moving: MovingSlots | null, color: boolean): string {
  if (moving === null) return ''
  const { moves, left, done } = moving
  const rows = moves.map(({ from, to, left: open, back }): Cell[] => [
    String(from),
    String(to),
    String(open),
    { text: back ? 'rolling back' : open === 0 ? 'cleaning up' : '', style: 'yellow' },
  ])
  const progress =
    left === null || done === null
      ? ''
      : `${done} of ${pluralize(left + done, 'slot')} ${left + done === 1 ? 'has' : 'have'} moved\n`
  return `\n${formatTable([['FROM SHARD', 'TO SHARD', 'SLOTS LEFT', ''], ...rows], color)}${progress}`
}
