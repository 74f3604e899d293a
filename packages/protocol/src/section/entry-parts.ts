// The payload of a log entry that is applied in parts: a mark, and then one `effects` section for each part
// (docs/internals/programs.md, "The log entry").
import { ByteReader } from '../bytes/byte-reader.ts'
import { EFFECTS_WITH_RANGES, SECTION_HEADER_BYTES, sectionKinds } from './section-kind.ts'

/** No kind of section has this code. */
export const PARTS_MARK = 0x80
export const FIRST_PART_AT = 1
/** The offset of `byteLength` in a section's header. */
export const LENGTH_AT = 6

/** Returns the payload in memory of its own, which can be transferred to another thread. */
export function joinParts(sections: readonly Uint8Array[]): Uint8Array {
  const payload = new Uint8Array(sections.reduce((sum, { length }) => sum + length, FIRST_PART_AT))
  payload[0] = PARTS_MARK
  let at = FIRST_PART_AT
  for (const section of sections) {
    payload.set(section, at)
    at += section.length
  }
  return payload
}

/** Returns true if the mark is followed by whole `effects` sections and nothing else. It reads only their headers. */
export function isWellFramed(payload: Uint8Array): boolean {
  if (payload[0] !== PARTS_MARK) return false
  let at = FIRST_PART_AT
  do {
    if (at + SECTION_HEADER_BYTES > payload.length) return false
    if (payload[at] !== sectionKinds.effects && payload[at] !== EFFECTS_WITH_RANGES) return false
    const length = new ByteReader(payload, at + LENGTH_AT).u32()
    if (length < SECTION_HEADER_BYTES) return false
    at += length
  } while (at < payload.length)
  return at === payload.length
}

/** Returns a view of the section that begins at this offset. */
export const partAt = (payload: Uint8Array, at: number): Uint8Array =>
  new ByteReader(payload, at).view(new ByteReader(payload, at + LENGTH_AT).u32())
