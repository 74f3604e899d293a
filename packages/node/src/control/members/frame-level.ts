// Finds the level that the contents of a peer's frame need on disk.
//
// A level in each frame would spare this inspection, but leaders of the previous release would not send it. A node inspects nothing once
// its directory has the format of every level that adds to logs, as in a new or finalized cluster.
import {
  ENTRY_CLASSES_LEVEL,
  levelOfKeys,
  levelOfPayload,
  META_GROUP,
  type PeerFrame,
  type SlotAnswer,
  VISIBILITY_LEVEL,
} from '@quorate/protocol'
import { levelOfMachineHeader, levelOfRow } from '@quorate/state-machine'

/** The highest level that any frame needs. */
export const FRAME_LEVEL_MAX: number = VISIBILITY_LEVEL

/**
 * Returns the highest level of the frame's log entries, snapshot rows or moved entries, or 0 if none is above `BASE_LEVEL`. A level
 * up to `allowed` may count as 0 too.
 */
export function levelOfFrame(frame: PeerFrame, allowed: number): number {
  if (frame.type === 'slotAnswer') return levelOfMoved(frame.answer)
  let level = 0
  // The meta group's log must take the plan that raises the level, and every release can store any plan.
  if (frame.type === 'snapshotChunk' && frame.group !== META_GROUP) {
    level = levelOfMachineHeader(frame.snapshot.machine)
    for (const row of frame.rows) level = Math.max(level, levelOfRow(row))
  }
  if (frame.type === 'messages')
    for (const { group, payloads } of frame.messages)
      for (const { type, payload } of payloads)
        if (type === 'commands' && group !== META_GROUP)
          level = Math.max(level, levelOfPayload(payload, allowed))
  return level
}

function levelOfMoved(answer: SlotAnswer): number {
  if (!('entries' in answer)) return 0
  if (answer.entries.some((entry) => 'entryClass' in entry && entry.entryClass !== undefined))
    return ENTRY_CLASSES_LEVEL
  const keys = answer.entries.map(({ key }) => key)
  return levelOfKeys(answer.type === 'changes' ? [...keys, ...answer.absent] : keys)
}
