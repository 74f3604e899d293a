// Explains what `rebalance cancel` ends, and what it leaves behind.
import type { ClusterView } from '@quorate/client'
import { pluralize } from '@quorate/inspection'
import { explainStall } from './progress.ts'

export function explainCancel(before: ClusterView, after: ClusterView): string[] {
  const automatic = before.underWay.filter(({ why }) => why !== 'ordered' && why !== 'unknown')
  const ordered = before.underWay.length - automatic.length
  const undone = `, and ${pluralize(ordered, 'move')} in progress will be rolled back if possible`
  const sentences = [`manually requested moves will be cancelled${ordered === 0 ? '' : undone}`]
  if (automatic.length > 0) {
    const stall = explainStall({ ...before, underWay: automatic })
    const advice =
      stall === null ? 'to start no further moves: quorate rebalance pause' : `${stall}; see "quorate doctor"`
    sentences.push(`${pluralize(automatic.length, 'automatic move')} will not be cancelled; ${advice}`)
  }
  // No number of slots would hold: they keep moving while the user reads the question, and the running batch may be too far along to undo.
  const areSlotsMoving = (before.slots?.left ?? 0) > 0
  if (areSlotsMoving)
    sentences.push(
      'slots that are being moved may still arrive; the others will stay in their current shards',
    )
  for (const { shard, state, slotsPlanned } of after.slots?.shards ?? [])
    if (state === 'open' && slotsPlanned === 0)
      sentences.push(
        `shard ${shard} ${areSlotsMoving ? 'may' : 'will'} be left without slots; to remove it: quorate shard remove ${shard}`,
      )
  return sentences
}
