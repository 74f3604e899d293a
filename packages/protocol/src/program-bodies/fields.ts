// The fields from which the encodings of programs and their replies are built. Bytes and lists begin with their length as a u32.
import { ON_HEAP_BYTES_MAX } from '../bytes/allocate.ts'
import { bufferView } from '../bytes/buffer-view.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'

/**
 * The encoding's version. Changing it requires a new feature level, because the port and the leader may run different releases, and
 * sessions store replies.
 */
export const FORMAT = 1

/** Reads the fields that follow the format. */
export class ProgramReader extends ByteReader {
  readonly #memory: ArrayBufferLike
  readonly #start: number

  constructor(given: Uint8Array) {
    const bytes = given.length > ON_HEAP_BYTES_MAX ? given : Buffer.from(given)
    super(bytes)
    this.#memory = bytes.buffer
    this.#start = bytes.byteOffset
    if (this.u8() !== FORMAT) this.fail('unknown format')
  }

  /** Returns a view. */
  buffer(): Buffer {
    const length = this.u32()
    return bufferView(this.#memory, this.#start + this.skip(length), length)
  }
}

export function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.u32(bytes.length, 'length')
  writer.raw(bytes)
}

export const readBytes = (reader: ProgramReader): Buffer => reader.buffer()

export function writeList<Item>(
  writer: ByteWriter,
  items: readonly Item[],
  write: (writer: ByteWriter, item: Item) => void,
): void {
  writer.u32(items.length, 'count')
  for (const item of items) write(writer, item)
}

export function readList<Item>(reader: ProgramReader, read: (reader: ProgramReader) => Item): Item[] {
  const items: Item[] = []
  for (let left = reader.u32(); left > 0; left -= 1) items.push(read(reader))
  return items
}
