// Commands and keys of reads, encoded before it is known when, to which node and under which name they will travel.
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { CommandBody } from '../command.ts'
import { CommandCursor } from './command-cursor.ts'
import { commandBytes, writeCommand } from './command-layout.ts'

/** The place of one draft: `[offset, offset + length)` of its chunk. */
export interface Draft {
  readonly chunk: DraftChunk
  readonly offset: number
  readonly length: number
}

/** Places in a command's layout: the flags (u8), the distance from the section's first sequence (u32), and `notAfter` (f64). */
export const FLAGS_OFFSET = 1
export const SEQUENCE_OFFSET = 8
export const NOT_AFTER_OFFSET = 12
/** The length in front of a key in a read. */
const KEY_LENGTH_BYTES = 2

/**
 * Memory for drafts, one behind the other. A sender copies them from here into each frame in which they travel, neighbours at once, and
 * fills in what differs between attempts. There is no object per command.
 */
export class DraftChunk {
  readonly capacity: number
  readonly writer: ByteWriter
  /** Drafts that are still needed, as the owner counts them. At 0 the chunk may be cleared. */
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

  /** Appends a command; its sequence and `notAfter` are filled in when it travels. Asserts that it keeps its limits. */
  command(key: Uint8Array, command: CommandBody): void {
    writeCommand(this.writer, key, command, 0, 0)
  }

  /** Appends a key as a read has it. */
  key(key: Uint8Array): void {
    this.writer.u16(key.length, 'key length')
    this.writer.raw(key)
  }

  /** Appends a copy of another chunk's draft. */
  copy({ chunk, offset, length }: Draft): void {
    this.writer.copy(chunk.writer, offset, offset + length)
  }

  clear(): void {
    this.writer.rewind()
  }
}

/** Returns the length of a command's draft. */
export function commandDraftBytes(key: Uint8Array, command: CommandBody): number {
  return commandBytes(command, key.length)
}

/** Returns the length of the draft of a read's key. */
export function keyDraftBytes(key: Uint8Array): number {
  return KEY_LENGTH_BYTES + key.length
}

const cursor = new CommandCursor()

/** Returns a copy of a draft's key. */
export function keyOfDraft({ chunk, offset, length }: Draft, kind: 'write' | 'read'): Uint8Array {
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
export function keysOfTransactionDraft({ chunk, offset, length }: Draft): Uint8Array[] {
  cursor.attach(chunk.writer.written(offset, offset + length))
  cursor.beginDraft()
  cursor.next()
  const keys = (cursor.changes ?? []).map(({ key }) => Uint8Array.from(key))
  cursor.attach()
  return keys
}
