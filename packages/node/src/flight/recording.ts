// The file format of a flight recording: a line that names the format, a checksum, then MessagePack.
import type { Input, RaftImage } from '@quorate/raft'
import type { LogEntry, StateRow } from '@quorate/storage'
import { Packr } from 'msgpackr'
import zlib from 'node:zlib'

const MAGIC = 'quorate flight recording 1\n'
const HEADER_BYTES = MAGIC.length + 4

/** A flight recording: the recent inputs of one replica, which `replayRecording` runs again. */
export interface Recording {
  /** Why it was recorded. */
  readonly reason: string
  /** The node's name. */
  readonly node: string
  /** Wall clock time, in ms. */
  readonly at: number
  /** Number of the shard. */
  readonly group: number
  /** Id of the replica. */
  readonly incarnation: number
  /** Raft's state at the start, its inputs, and its state at the end. */
  readonly core: CoreRecording
  /** Null if the state machine could not be recorded; see `machineMissing`. */
  readonly machine: MachineRecording | null
  /** Why `machine` is null. */
  readonly machineMissing: string | null
}

export interface CoreRecording {
  readonly image: RaftImage
  readonly inputs: readonly Input[]
  /** The state after the last input. Null if it violated the invariant in `broken`. */
  readonly end: RaftImage | null
  readonly broken: string | null
}

export interface MachineRecording {
  readonly clusterId: string
  /** The newest durable checkpoint; null if there was none yet. */
  readonly head: {
    readonly appliedIndex: number
    readonly appliedTerm: number
    readonly machine: Uint8Array
  } | null
  /** All reads from the store, in order. */
  readonly reads: readonly StoreRead[]
  /** Committed entries after the checkpoint, in order. */
  readonly entries: readonly LogEntry[]
  /** The result of reapplying `entries` to the checkpoint when the recording was made. */
  readonly end: MachineEnd
  /** The live state machine's hash, or null if it had stopped in the middle of an entry. */
  readonly live: string | null
}

export type StoreRead =
  | { readonly type: 'beginning'; readonly rows: readonly StateRow[] }
  | { readonly type: 'rows'; readonly values: readonly (Uint8Array | null)[] }
  | { readonly type: 'scan'; readonly rows: readonly Pick<StateRow, 'key' | 'value'>[] }

export interface MachineEnd {
  readonly appliedIndex: number
  /** Null if apply threw. */
  readonly stateHash: string | null
  readonly broken: string | null
}

/** Thrown for an invalid or incomplete recording. */
export class BadRecordingError extends Error {
  /** Always `BadRecordingError`. */
  override readonly name = 'BadRecordingError'
}

const packr = new Packr({ useRecords: false, structuredClone: false, int64AsType: 'number' })

export function encodeRecording(recording: Recording): Uint8Array {
  const body = packr.pack(recording)
  const bytes = Buffer.alloc(HEADER_BYTES + body.length)
  bytes.write(MAGIC, 'latin1')
  bytes.writeUInt32LE(zlib.crc32(body), MAGIC.length)
  bytes.set(body, HEADER_BYTES)
  return bytes
}

/** Decodes a flight recording, or throws a `BadRecordingError`. Only a replay shows whether the recorded results are true. */
export function decodeRecording(bytes: Uint8Array): Recording {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (buffer.length < HEADER_BYTES || buffer.toString('latin1', 0, MAGIC.length) !== MAGIC)
    throw new BadRecordingError('not a flight recording, or its format version is not supported')
  const body = buffer.subarray(HEADER_BYTES)
  if (zlib.crc32(body) !== buffer.readUInt32LE(MAGIC.length))
    throw new BadRecordingError('the recording is damaged: checksum mismatch')
  const decoded: unknown = packr.unpack(body)
  if (typeof decoded !== 'object' || decoded === null || !('core' in decoded) || !('machine' in decoded))
    throw new BadRecordingError('the recording is incomplete: its "core" or "machine" field is missing')
  return decoded as Recording
}
