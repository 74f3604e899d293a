// Packs entries into one buffer for the worker, because a message with thousands of small buffers is slow to clone.
import {
  ByteReader,
  ByteWriter,
  classIn,
  decodeValue,
  entryFlagsOf,
  isPinnedIn,
  type ProgramEntry,
  valueLength,
  writeValue,
} from '@quorate/protocol'

/** Each is `exists bool | [version f64 | expiresAt f64 | flags u8 | length u32 | tagged value]`. */
export function packRows(entries: readonly (ProgramEntry | null)[]): Uint8Array {
  const writer = new ByteWriter(0)
  for (const entry of entries) {
    writer.flag(entry !== null)
    if (entry === null) continue
    writer.natural(entry.version, 'version')
    writer.natural(entry.expiresAt, 'expiresAt')
    writer.u8(entryFlagsOf(entry.pinned, entry.entryClass), 'flags')
    writer.u32(valueLength(entry.value), 'value length')
    writeValue(writer, entry.value)
  }
  return writer.finish()
}

/** The values are views of `packed`. */
export function unpackRows(packed: Uint8Array): (ProgramEntry | null)[] {
  const reader = new ByteReader(packed)
  const entries: (ProgramEntry | null)[] = []
  while (reader.remaining > 0) entries.push(reader.flag() ? readEntry(reader) : null)
  return entries
}

function readEntry(reader: ByteReader): ProgramEntry {
  const [version, expiresAt, flags] = [reader.natural(), reader.natural(), reader.u8()]
  return {
    value: decodeValue(reader.view(reader.u32())),
    version,
    expiresAt,
    pinned: isPinnedIn(flags),
    entryClass: classIn(flags),
  }
}
