// The open moves of slots as the meta group keeps them, and what it must remember to give no number twice: a row of its own, which is there
// only once there was something to note.
import { type Reconciliation, decodeReconciliation, encodeReconciliation } from './reconciliation.ts'
import {
  BadFrameError,
  decodeSlotMoves,
  encodeSlotMoves,
  type GroupId,
  type SlotMove,
} from '@quorate/protocol'

export interface SlotRecord {
  /** Number of the last change; 0 = no shard was ever opened or retired, no slot was ever moved, and the group was never recovered. */
  readonly epoch: number
  /** The highest id that a group had when a shard was last opened or retired; 0 = that never happened. */
  readonly lastGroup: GroupId
  /** In the order in which they were begun. */
  readonly moves: readonly SlotMove[]
  /** How often the group went on with one survivor, which may not know the last numbers that were given. */
  readonly recoveries: number
  /** Null unless a shard or this group was recovered, and it is not known yet whose the slots are. No slot moves meanwhile. */
  readonly reconciliation: Reconciliation | null
}

export const noSlotRecord: SlotRecord = {
  epoch: 0,
  lastGroup: 0,
  moves: [],
  recoveries: 0,
  reconciliation: null,
}

/** `epoch f64 | lastGroup u32 | recoveries u32 | bytes of the census u32`, in front of the census and the moves. */
const HEAD_BYTES = 20

export function encodeSlotRecord({
  epoch,
  lastGroup,
  moves,
  recoveries,
  reconciliation,
}: SlotRecord): Uint8Array {
  const reconciliationBytes = encodeReconciliation(reconciliation)
  const encoded = encodeSlotMoves(moves)
  const bytes = Buffer.alloc(HEAD_BYTES + reconciliationBytes.length + encoded.length)
  bytes.writeDoubleLE(epoch)
  bytes.writeUInt32LE(lastGroup, 8)
  bytes.writeUInt32LE(recoveries, 12)
  bytes.writeUInt32LE(reconciliationBytes.length, 16)
  bytes.set(reconciliationBytes, HEAD_BYTES)
  bytes.set(encoded, HEAD_BYTES + reconciliationBytes.length)
  return bytes
}

/** Throws a `BadFrameError` for other bytes. */
export function decodeSlotRecord(bytes: Uint8Array): SlotRecord {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const epoch = buffer.length > HEAD_BYTES ? buffer.readDoubleLE() : 0
  if (!Number.isSafeInteger(epoch) || epoch <= 0) throw new BadFrameError('malformed slot move row')
  const end = HEAD_BYTES + buffer.readUInt32LE(16)
  const reconciliation = decodeReconciliation(buffer.subarray(HEAD_BYTES, end))
  const moves = decodeSlotMoves(buffer.subarray(end))
  return {
    epoch,
    lastGroup: buffer.readUInt32LE(8),
    moves,
    recoveries: buffer.readUInt32LE(12),
    reconciliation,
  }
}
