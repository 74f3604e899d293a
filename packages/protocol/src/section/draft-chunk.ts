// Drafts are commands and read keys that are encoded in advance, before their send time, target node, session and sequence number are
// known.
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { CommandBody } from '../command/command.ts'
import { CommandCursor } from './command-cursor.ts'
import { commandBytes, writeCommand } from './command-layout.ts'

/** The location of one draft: bytes `[offset, offset + length)` of its chunk. */
export interface DraftLocation {
  readonly chunk: DraftChunk
  readonly offset: number
  readonly length: number
}

/** Offsets within an encoded command: the flags (u8), the `sequenceField` (u32) with its half for the predecessor, and `notAfter` (f64). */
export const FLAGS_OFFSET = 1
export const SEQUENCE_OFFSET = 8
export const NOT_AFTER_OFFSET = 12
/** The size of the length prefix of each key in a read. */
const KEY_LENGTH_BYTES = 2

/**
 * A buffer that stores drafts back to back, without an object per command. For each attempt, the sender copies the drafts into a frame
 * (adjacent drafts in one operation) and fills in the fields that vary between attempts.
 */
export class DraftChunk {
  readonly capacity: number
  readonly writer: ByteWriter
  /** The number of drafts still in use, maintained by the chunk's owner. The chunk may be cleared when this reaches 0. */
  live = 0

  constructor(capacity: number) {
    this.capacity = capacity
    this.writer = new ByteWriter(capacity, 'own')
  }

  get length(): number {
    return this.writer.length
  }

  fits(bytes: number): boolean {
    return this.writer.length + bytes <= this.capacity
  }

  /** Appends a command, and asserts that it is within the limits. Its sequence and `notAfter` are filled in when it is sent. */
  command(key: Uint8Array, command: CommandBody): void {
    writeCommand(this.writer, key, command, 0, 0)
  }

  /** Appends a key in the format of a read request. */
  key(key: Uint8Array): void {
    this.writer.u16(key.length, 'key length')
    this.writer.raw(key)
  }

  /** Appends a copy of another chunk's draft. */
  copy({ chunk, offset, length }: DraftLocation): void {
    this.writer.copy(chunk.writer, offset, offset + length)
  }

  clear(): void {
    this.writer.rewind()
  }
}

/** Returns the number of bytes that `DraftChunk.command` would append. */
export function commandDraftBytes(key: Uint8Array, command: CommandBody): number {
  return commandBytes(command, key.length)
}

/** Returns the number of bytes that `DraftChunk.key` would append. */
export function keyDraftBytes(key: Uint8Array): number {
  return KEY_LENGTH_BYTES + key.length
}

const cursor = new CommandCursor()

/** Returns a copy of a draft's key. */
export function keyOfDraft({ chunk, offset, length }: DraftLocation, kind: 'write' | 'read'): Uint8Array {
  const bytes = chunk.writer.written(offset, offset + length)
  if (kind === 'read') return bytes.slice(KEY_LENGTH_BYTES)
  cursor.attach(bytes)
  cursor.beginDraft()
  cursor.next()
  const key = bytes.slice(cursor.keyAt, cursor.keyAt + cursor.keyLength)
  cursor.attach()
  return key
}

/** Returns copies of all keys of a transaction's draft. */
export function keysOfTransactionDraft({ chunk, offset, length }: DraftLocation): Uint8Array[] {
  cursor.attach(chunk.writer.written(offset, offset + length))
  cursor.beginDraft()
  cursor.next()
  const keys = (cursor.changes ?? []).map(({ key }) => Uint8Array.from(key))
  cursor.attach()
  return keys
}
