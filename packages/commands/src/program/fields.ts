// The fields from which the encodings of programs and their replies are built. Bytes and lists begin with their length as a u32.
import type { ByteReader, ByteWriter } from '@quorate/protocol'
import { bufferOf } from '../values.ts'

/**
 * The encoding's version. Changing it requires a new feature level, because the port and the leader may run different releases, and
 * sessions store replies.
 */
export const FORMAT = 1

export function readFormat(reader: ByteReader): void {
  if (reader.u8() !== FORMAT) reader.fail('unknown format')
}

export function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.u32(bytes.length, 'length')
  writer.raw(bytes)
}

export const readBytes = (reader: ByteReader): Buffer => bufferOf(reader.view(reader.u32()))

export function writeList<Item>(
  writer: ByteWriter,
  items: readonly Item[],
  write: (writer: ByteWriter, item: Item) => void,
): void {
  writer.u32(items.length, 'count')
  for (const item of items) write(writer, item)
}

export function readList<Item>(reader: ByteReader, read: (reader: ByteReader) => Item): Item[] {
  const items: Item[] = []
  for (let left = reader.u32(); left > 0; left -= 1) items.push(read(reader))
  return items
}
