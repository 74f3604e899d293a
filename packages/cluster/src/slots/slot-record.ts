// The meta group's record of open slot moves, and of the counters that keep ids unique. It is stored in a separate row, which is created on
// first use.
import { type Reconciliation, decodeReconciliation, encodeReconciliation } from './reconciliation.ts'
import {
  BadFrameError,
  decodeSlotMoves,
  encodeSlotMoves,
  type GroupId,
  type SlotMove,
} from '@quorate/protocol'

export interface SlotRecord {
  /**
   * The epoch of the record's last change; 0 if no shard was ever opened or retired, no slot was ever moved, and the meta group was never
   * recovered.
   */
  readonly epoch: number
  /** The highest group id as of the last time that a shard was opened or retired; 0 if that never happened. */
  readonly lastGroup: GroupId
  /** The open moves, in the order in which they started. */
  readonly moves: readonly SlotMove[]
  /** How many times the meta group was recovered from a single survivor, which may have missed the last ids issued. */
  readonly recoveries: number
  /** Non-null while slot ownership is being re-established after the recovery of a shard or the meta group. No slot moves meanwhile. */
  readonly reconciliation: Reconciliation | null
}

export const noSlotRecord: SlotRecord = {
  epoch: 0,
  lastGroup: 0,
  moves: [],
  recoveries: 0,
  reconciliation: null,
}

/** Layout: `epoch f64 | lastGroup u32 | recoveries u32 | reconciliation length u32`, followed by the reconciliation and the moves. */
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

/** Throws a `BadFrameError` for malformed input. */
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
