// The body of a `program` request: `group u32 | flags u8 | attempt | key | length u32 | body`.
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { programLimits, type ProgramSection } from '../command/program.ts'
import { attemptBytes, readAttempt, writeAttempt } from '../section/effects-section.ts'
import { readKey, writeKey } from '../section/key-codec.ts'
import { CLASS_MASK, classFlags, classOfFlags, hasValidClass } from '../section/command-flags.ts'

/** The previous release sets this flag, and no node reads it. */
const IGNORED = 1
const LARGE = 2
const REPORTS_VERSIONS = 4

export const programSectionBytes = ({ attempt, key, body }: ProgramSection): number =>
  11 + attemptBytes(attempt) + key.length + body.length

export function writeProgramSection(
  writer: ByteWriter,
  { group, isLarge, reportsVersions, entryClass, attempt, key, body }: ProgramSection,
): void {
  if (body.length > programLimits.bodyBytes) assert.fail(`program too large: ${body.length} bytes`)
  writer.u32(group, 'group')
  writer.u8(
    (isLarge === true ? LARGE : 0) |
      (reportsVersions === true ? REPORTS_VERSIONS : 0) |
      classFlags(entryClass),
    'flags',
  )
  writeAttempt(writer, attempt)
  writeKey(writer, key)
  writer.u32(body.length, 'program length')
  writer.raw(body)
}

/** The key and the body are copies, because a program always outlives its frame. */
export function readProgramSection(reader: ByteReader): ProgramSection {
  const group = reader.u32()
  const flags = reader.flags(IGNORED | LARGE | REPORTS_VERSIONS | CLASS_MASK)
  if (!hasValidClass(flags, (flags & LARGE) !== 0)) reader.fail('unknown flag')
  const attempt = readAttempt(reader)
  const key = readKey(reader).slice()
  const length = reader.u32()
  if (length > programLimits.bodyBytes) reader.fail('program too large')
  const section = { group, attempt, key, body: reader.pooledCopy(length) }
  const sized =
    (flags & LARGE) === 0 ? section : { ...section, isLarge: true, entryClass: classOfFlags(flags) }
  return (flags & REPORTS_VERSIONS) === 0 ? sized : { ...sized, reportsVersions: true }
}
