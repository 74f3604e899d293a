// The body of an `effects` section, and the parts that it shares with a program's request and answer.
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { limits } from '../limits.ts'
import {
  type LoggedEffect,
  type EffectsSection,
  type LoggedProgram,
  type ProgramAttempt,
  programLimits,
  type ProgramResult,
  programStatuses,
  type SpliceRange,
} from '../command/program.ts'
import { readValue, valueLength, writeValue } from '../values/value.ts'
import { readKey, writeKey } from './key-codec.ts'
import { SECTION_HEADER_BYTES } from './section-kind.ts'
import { classIn, entryFlagsOf, isPinnedIn, readEntryFlags } from '../values/entry-class.ts'

/** The section's header, then `base f64 | programs u16`. */
export const EFFECTS_HEADER_BYTES: number = SECTION_HEADER_BYTES + 10
/** Returns the size of `hasAttempt u8 | [session group u32 | session version f64 | sequence f64 | ackedUpTo f64 | notAfter f64 | settles u8]`. */
export const attemptBytes = (attempt: ProgramAttempt | null): number => (attempt === null ? 1 : 38)

const effectCodes = { put: 1, expire: 2, delete: 3, splice: 4, flush: 6 } as const
/** The code of a splice with several ranges, which a u16 counts. Only a section with the code `EFFECTS_WITH_RANGES` may have one. */
const SPLICE_RANGES = 5
/** The code of a put with `isCounted`. Only a section of version 2 may have one. */
const COUNTED_PUT = 8
/** `offset u32 | removed u32 | inserted u32` */
const RANGE_HEADER_BYTES = 12

/** Returns the number of bytes that a program adds to an `effects` section. */
export function loggedProgramBytes({ attempt, result, effects }: LoggedProgram): number {
  const head = attemptBytes(attempt) + 3
  if (result === null) return head
  let bytes = head + 7 + result.reply.length
  for (const effect of effects) bytes += effectBytes(effect)
  return bytes
}

/** Returns true if the section needs `SPLICE_RANGES_LEVEL`. */
export function hasSpliceRanges({ programs }: EffectsSection): boolean {
  for (const { effects } of programs)
    for (const effect of effects) if (effect.op === 'splice' && effect.ranges.length > 1) return true
  return false
}

function effectBytes(effect: LoggedEffect): number {
  const head = 3 + effect.key.length
  if (effect.op === 'put') return head + 13 + valueLength(effect.value)
  if (effect.op !== 'splice') return effect.op === 'expire' ? head + 8 : head
  let bytes = head + (effect.ranges.length > 1 ? 11 : 9)
  for (const { inserted } of effect.ranges) bytes += RANGE_HEADER_BYTES + inserted.length
  return bytes
}

export function writeEffects(writer: ByteWriter, { base, programs }: EffectsSection): void {
  assert.ok(programs.length > 0 && programs.length <= limits.sectionCommands, 'program count out of range')
  writer.natural(base, 'base')
  writer.u16(programs.length, 'programs')
  for (const { attempt, slot, result, effects } of programs) {
    writeAttempt(writer, attempt)
    writer.u16(slot, 'slot')
    writer.flag(result !== null)
    if (result === null) continue
    writeProgramResult(writer, result)
    writer.u16(effects.length, 'effects')
    for (const effect of effects) writeEffect(writer, effect)
  }
}

/** What the header of a section allows in its body. */
export interface EffectsForm {
  readonly hasRanges: boolean
  readonly hasClasses: boolean
}

/** Keys and values are views of the reader's bytes. Replies are copies, because sessions retain them. */
export function readEffects(reader: ByteReader, form: EffectsForm): Omit<EffectsSection, 'kind' | 'group'> {
  const base = reader.natural()
  const count = reader.u16()
  if (count === 0 || count > limits.sectionCommands) reader.fail('program count out of range')
  const programs: LoggedProgram[] = []
  while (programs.length < count) {
    const attempt = readAttempt(reader)
    const slot = reader.u16()
    if (slot >= limits.slots) reader.fail('slot out of range')
    const result = reader.flag() ? readProgramResult(reader) : null
    const effects: LoggedEffect[] = []
    for (let left = result === null ? 0 : reader.u16(); left > 0; left -= 1)
      effects.push(readEffect(reader, form))
    programs.push({ attempt, slot, result, effects })
  }
  return { base, programs }
}

function writeEffect(writer: ByteWriter, effect: LoggedEffect): void {
  const hasRanges = effect.op === 'splice' && effect.ranges.length > 1
  const isCounted = effect.op === 'put' && effect.isCounted === true
  writer.u8(hasRanges ? SPLICE_RANGES : isCounted ? COUNTED_PUT : effectCodes[effect.op], 'effect')
  writeKey(writer, effect.key)
  if (effect.op === 'delete' || effect.op === 'flush') return
  writer.natural(effect.expiresAt, 'expiresAt')
  if (effect.op === 'expire') return
  writer.u8(entryFlagsOf(effect.pinned, effect.entryClass), 'flags')
  if (effect.op === 'put') {
    writer.u32(valueLength(effect.value), 'value length')
    return writeValue(writer, effect.value)
  }
  if (hasRanges) writer.u16(effect.ranges.length, 'ranges')
  for (const { offset, removed, inserted } of effect.ranges) {
    writer.u32(offset, 'offset')
    writer.u32(removed, 'removed')
    writer.u32(inserted.length, 'inserted')
    writer.raw(inserted)
  }
}

function readEffect(reader: ByteReader, { hasRanges, hasClasses }: EffectsForm): LoggedEffect {
  const code = reader.u8()
  const key = readKey(reader)
  if (code === effectCodes.delete) return { op: 'delete', key }
  if (code === effectCodes.flush && hasClasses) return { op: 'flush', key }
  const expiresAt = reader.natural()
  if (code === effectCodes.expire) return { op: 'expire', key, expiresAt }
  const flags = readEntryFlags(reader, hasClasses)
  const pinned = isPinnedIn(flags)
  const entryClass = classIn(flags)
  if (code === effectCodes.put || (code === COUNTED_PUT && hasClasses)) {
    const value = readValue(reader, reader.u32(), 'view')
    return code === COUNTED_PUT
      ? { op: 'put', key, expiresAt, pinned, entryClass, value, isCounted: true }
      : { op: 'put', key, expiresAt, pinned, entryClass, value }
  }
  if (code !== effectCodes.splice && (code !== SPLICE_RANGES || !hasRanges)) reader.fail('unknown effect')
  const count = code === SPLICE_RANGES ? reader.u16() : 1
  if (code === SPLICE_RANGES && count < 2) reader.fail('range count out of range')
  const ranges: SpliceRange[] = []
  for (let end = 0; ranges.length < count;) {
    const [offset, removed] = [reader.u32(), reader.u32()]
    if (offset < end) reader.fail('ranges overlap')
    ranges.push({ offset, removed, inserted: reader.view(reader.u32()) })
    end = offset + removed
  }
  return { op: 'splice', key, expiresAt, pinned, entryClass, ranges }
}

export function writeAttempt(writer: ByteWriter, attempt: ProgramAttempt | null): void {
  writer.flag(attempt !== null)
  if (attempt === null) return
  writer.u32(attempt.session.group, 'session group')
  writer.natural(attempt.session.version, 'session version')
  writer.natural(attempt.sequence, 'sequence')
  writer.natural(attempt.ackedUpTo, 'ackedUpTo')
  writer.natural(attempt.notAfter, 'notAfter')
  writer.flag(attempt.settles)
}

export function readAttempt(reader: ByteReader): ProgramAttempt | null {
  if (!reader.flag()) return null
  return {
    session: { group: reader.u32(), version: reader.natural() },
    sequence: reader.natural(),
    ackedUpTo: reader.natural(),
    notAfter: reader.natural(),
    settles: reader.flag(),
  }
}

export function writeProgramResult(writer: ByteWriter, { status, reply }: ProgramResult): void {
  if (reply.length > programLimits.replyBytes) assert.fail(`reply too large: ${reply.length} bytes`)
  writer.u8(programStatuses.indexOf(status), 'program status')
  writer.u32(reply.length, 'reply length')
  writer.raw(reply)
}

export function readProgramResult(reader: ByteReader): ProgramResult {
  const status = programStatuses[reader.u8()] ?? reader.fail('unknown program status')
  const length = reader.u32()
  if (length > programLimits.replyBytes) reader.fail('reply too large')
  return { type: 'program', status, reply: reader.slice(length) }
}
