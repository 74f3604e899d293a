// A batch is a block-aligned set of records written together, with a header that lists their replicas
// (docs/internals/storage-formats.md, "Log format").
import assert from 'node:assert/strict'
import { type BorrowedPayload, piecesOf } from './borrowed-payloads.ts'
import { checksum, seedAt } from './checksum.ts'
import { BLOCK_BYTES, KEPT_BUFFER_BYTES_MAX } from './limits.ts'
import type { ReplicaKey } from './record.ts'
import {
  HARD_STATE_RECORD_BYTES,
  intactRecordBytes,
  readRecord,
  recordBytes,
  type StoredRecord,
  writeRecord,
} from './record-codec.ts'

const MAGIC = 0x474f4c51
const FORMAT = 1
const FLAG_OPENS_SEGMENT = 1
export const FIXED_HEADER_BYTES = 64
const GROUP_BYTES = 12
const DIR_ID_BYTES = 16

/** Identifies the data directory that a log belongs to. Every checksum in the log is seeded with this identity. */
export interface LogIdentity {
  readonly dirId: Uint8Array
  readonly seed: number
}

export interface BatchHeader {
  readonly segment: number
  readonly offset: number
  /** True for the first batch of a segment. In that batch, `syncedUpTo` is the end of the previous segment. */
  readonly opensSegment: boolean
  /** How far the log was synced when this batch was written. */
  readonly syncedUpTo: number
  /** The oldest segment that the log still needs. Meaningful only in a segment's first batch. */
  readonly firstSegment: number
  readonly groups: readonly ReplicaKey[]
  readonly headerBytes: number
  readonly hardStates: number
  readonly recordBytes: number
  /** The block-aligned offset at which the batch ends. */
  readonly end: number
}

export interface BatchPlan {
  readonly segment: number
  readonly offset: number
  readonly opensSegment: boolean
  readonly syncedUpTo: number
  readonly firstSegment: number
  readonly records: readonly StoredRecord[]
}

export interface BuiltBatch {
  /** The batch, padded to whole blocks. Large payloads alternate with views of the builder's buffer, which the next batch overwrites. */
  readonly pieces: readonly Uint8Array[]
  /** The total length of the pieces. */
  readonly bytes: number
  /** Each record's offset in the segment, or -1 for a hard state that was skipped because a later hard state supersedes it. */
  readonly offsets: readonly number[]
}

export interface LocatedRecord {
  readonly record: StoredRecord
  readonly offset: number
  readonly bytes: number
}

export function alignToBlock(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
}

/** Returns an upper bound of the bytes that a batch of these records takes on disk. */
export function batchBytesMax(recordCount: number, bytes: number, hardStates: number): number {
  const first = alignToBlock(FIXED_HEADER_BYTES + recordCount * GROUP_BYTES + bytes)
  return hardStates === 0 ? first : first + alignToBlock(hardStates * HARD_STATE_RECORD_BYTES)
}

/** Encodes batches into a reusable buffer, in a single pass and without allocating per record. */
export class BatchBuilder {
  readonly #identity: LogIdentity
  #buffer: Buffer = Buffer.allocUnsafeSlow(16 * BLOCK_BYTES)

  constructor(identity: LogIdentity) {
    this.#identity = identity
  }

  build(plan: BatchPlan): BuiltBatch {
    const { records, segment, offset } = plan
    const groups = groupsOf(records)
    const hardStates = lastHardStates(records)
    let needed = FIXED_HEADER_BYTES + groups.length * GROUP_BYTES + BLOCK_BYTES * 2
    for (const record of records) needed += recordBytes(record) * (record.kind === 'hardState' ? 2 : 1)
    const out = needed > this.#buffer.length ? Buffer.allocUnsafeSlow(alignToBlock(needed)) : this.#buffer
    if (out.length <= KEPT_BUFFER_BYTES_MAX) this.#buffer = out
    const offsets = records.map(() => -1)
    const borrowed: BorrowedPayload[] = []
    const put = (at: number, record: StoredRecord): number =>
      writeRecord(out, at, seedAt(this.#identity.seed, segment, offset + at), record, borrowed)

    const headerBytes = FIXED_HEADER_BYTES + groups.length * GROUP_BYTES
    let at = headerBytes
    for (const index of hardStates) {
      offsets[index] = offset + at
      at = put(at, recordAt(records, index))
    }
    const sectionStart = at
    records.forEach((record, index) => {
      if (record.kind === 'hardState') return
      offsets[index] = offset + at
      at = put(at, record)
    })
    const sectionBytes = at - sectionStart
    if (hardStates.length > 0) {
      out.fill(0, at, alignToBlock(at))
      at = alignToBlock(at)
      for (const index of hardStates) at = put(at, recordAt(records, index))
    }
    const end = alignToBlock(at)
    out.fill(0, at, end)
    this.#writeHeader(out, plan, groups, hardStates.length, sectionBytes)
    return { pieces: piecesOf(out, 0, end, borrowed), bytes: end, offsets }
  }

  #writeHeader(
    out: Buffer,
    plan: BatchPlan,
    groups: readonly ReplicaKey[],
    hardStates: number,
    sectionBytes: number,
  ): void {
    out.writeUInt32LE(MAGIC, 0)
    out.writeUInt16LE(FORMAT, 4)
    out.writeUInt16LE(plan.opensSegment ? FLAG_OPENS_SEGMENT : 0, 6)
    out.set(this.#identity.dirId, 8)
    out.writeUInt32LE(plan.segment, 24)
    out.writeUInt32LE(plan.offset, 28)
    out.writeUInt32LE(sectionBytes, 32)
    out.writeUInt32LE(hardStates, 36)
    out.writeDoubleLE(plan.syncedUpTo, 40)
    out.writeUInt32LE(plan.firstSegment, 48)
    out.writeUInt32LE(groups.length, 52)
    out.writeUInt32LE(0, 56)
    let at = FIXED_HEADER_BYTES
    for (const { group, incarnation } of groups) {
      out.writeUInt32LE(group, at)
      out.writeDoubleLE(incarnation, at + 4)
      at += GROUP_BYTES
    }
    out.writeUInt32LE(headerChecksum(out, at, seedAt(this.#identity.seed, plan.segment, plan.offset)), 60)
  }
}

/**
 * Returns the unverified length of the header at the start of `bytes`, or 0 if `bytes` does not start with a header for this directory and
 * position. `readHeader` verifies the checksum.
 */
export function claimedHeaderBytes(
  bytes: Buffer,
  segment: number,
  offset: number,
  identity: LogIdentity,
): number {
  if (bytes.length < FIXED_HEADER_BYTES || bytes.readUInt32LE(0) !== MAGIC) return 0
  if (bytes.readUInt16LE(4) !== FORMAT) return 0
  if (bytes.readUInt32LE(24) !== segment || bytes.readUInt32LE(28) !== offset) return 0
  if (Buffer.compare(bytes.subarray(8, 8 + DIR_ID_BYTES), identity.dirId) !== 0) return 0
  return FIXED_HEADER_BYTES + bytes.readUInt32LE(52) * GROUP_BYTES
}

/**
 * Parses the batch header at the start of `bytes`, which were read from `offset` in `segment`. Returns null if there is no valid header for
 * this directory.
 */
export function readHeader(
  bytes: Buffer,
  segment: number,
  offset: number,
  identity: LogIdentity,
): BatchHeader | null {
  const headerBytes = claimedHeaderBytes(bytes, segment, offset, identity)
  if (headerBytes === 0 || headerBytes > bytes.length) return null
  const start = seedAt(identity.seed, segment, offset)
  if (headerChecksum(bytes, headerBytes, start) !== bytes.readUInt32LE(60)) return null
  const groups: ReplicaKey[] = []
  for (let at = FIXED_HEADER_BYTES; at < headerBytes; at += GROUP_BYTES) {
    groups.push({ group: bytes.readUInt32LE(at), incarnation: bytes.readDoubleLE(at + 4) })
  }
  const hardStates = bytes.readUInt32LE(36)
  const recordSection = bytes.readUInt32LE(32)
  return {
    segment,
    offset,
    opensSegment: (bytes.readUInt16LE(6) & FLAG_OPENS_SEGMENT) !== 0,
    syncedUpTo: bytes.readDoubleLE(40),
    firstSegment: bytes.readUInt32LE(48),
    groups,
    headerBytes,
    hardStates,
    recordBytes: recordSection,
    end:
      offset +
      alignToBlock(headerBytes + hardStates * HARD_STATE_RECORD_BYTES + recordSection) +
      alignToBlock(hardStates * HARD_STATE_RECORD_BYTES),
  }
}

/**
 * Parses all records of the batch at the start of `bytes`. Returns null if any record is damaged. Hard states are stored twice, so one
 * intact copy of each is enough.
 *
 * Hard states are returned last, so that their replicas are already known even if the batch removes a replica and creates its successor.
 */
export function readBatch(bytes: Buffer, header: BatchHeader, identity: LogIdentity): LocatedRecord[] | null {
  const start = (at: number): number => seedAt(identity.seed, header.segment, header.offset + at)
  const hardStatesAt = header.headerBytes
  const recordsAt = hardStatesAt + header.hardStates * HARD_STATE_RECORD_BYTES
  const recordsEnd = recordsAt + header.recordBytes
  const copiesAt = alignToBlock(recordsEnd)
  if (recordsEnd > bytes.length) return null
  const placed: LocatedRecord[] = []
  for (let at = recordsAt; at < recordsEnd;) {
    const length = intactRecordBytes(bytes, at, recordsEnd, start(at))
    const record = length === 0 ? null : readRecord(bytes, at)
    if (record === null) return null
    placed.push({ record, offset: header.offset + at, bytes: length })
    at += length
  }
  for (let index = 0; index < header.hardStates; index += 1) {
    const copies = [hardStatesAt, copiesAt].map((section) => section + index * HARD_STATE_RECORD_BYTES)
    const intact = copies.find(
      (at) => intactRecordBytes(bytes, at, bytes.length, start(at)) === HARD_STATE_RECORD_BYTES,
    )
    const record = intact === undefined ? null : readRecord(bytes, intact)
    if (intact === undefined || record?.kind !== 'hardState') return null
    placed.push({ record, offset: header.offset + intact, bytes: HARD_STATE_RECORD_BYTES })
  }
  return placed
}

/** Returns the header's checksum, which covers everything except the checksum field at offset 60. */
function headerChecksum(bytes: Buffer, headerBytes: number, start: number): number {
  return checksum(bytes.subarray(FIXED_HEADER_BYTES, headerBytes), checksum(bytes.subarray(0, 60), start))
}

function groupsOf(records: readonly StoredRecord[]): ReplicaKey[] {
  const seen = new Map<number, number[]>()
  const groups: ReplicaKey[] = []
  for (const { kind, group, incarnation } of records) {
    if (kind === 'nodeDamaged') continue
    const incarnations = seen.get(group)
    if (incarnations?.includes(incarnation) === true) continue
    if (incarnations === undefined) seen.set(group, [incarnation])
    else incarnations.push(incarnation)
    groups.push({ group, incarnation })
  }
  return groups
}

/** Returns the index in `records` of each replica's newest hard state. */
function lastHardStates(records: readonly StoredRecord[]): number[] {
  const last = new Map<string, number>()
  records.forEach((record, index) => {
    if (record.kind === 'hardState') last.set(`${record.group}/${record.incarnation}`, index)
  })
  return [...last.values()]
}

function recordAt(records: readonly StoredRecord[], index: number): StoredRecord {
  const record = records[index]
  assert(record !== undefined)
  return record
}
