// Encodes a section, the unit of writes that clients send and log entries store.
import assert from 'node:assert/strict'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { CommandSection, EvictSection, Section } from '../command/command.ts'
import { limits } from '../limits.ts'
import { commandBytes, sequenceField, writeCommand } from './command-layout.ts'
import { EFFECTS_HEADER_BYTES, hasSpliceRanges, loggedProgramBytes, writeEffects } from './effects-section.ts'
import { lockBodyBytes, writeLock } from './lock-section.ts'
import {
  COMMANDS_HEADER_BYTES,
  EFFECTS_WITH_RANGES,
  EVICT_IN_DATABASES,
  SECTION_HEADER_BYTES,
  SECTION_VERSION,
  SESSION_BYTES,
  sectionKinds,
  SLOT_BITS_BYTES,
  VICTIM_BYTES,
} from './section-kind.ts'
import {
  moveBodyBytes,
  purgeBodyBytes,
  stageBodyBytes,
  writeMove,
  writePurge,
  writeStage,
} from './slot-sections.ts'
import { unreachable } from '../unreachable.ts'
import { versionOfSection } from './section-version.ts'
import { U16_MAX } from '../bytes/numbers.ts'

/** Returns the length of `encodeSection(section)`, so that callers can split batches to fit `limits.sectionBytes`. */
export function sectionBytes(section: Section): number {
  switch (section.kind) {
    case 'commands':
      return section.commands.reduce(
        (length, command) => length + commandBytes(command, command.key.length),
        SECTION_HEADER_BYTES + COMMANDS_HEADER_BYTES,
      )
    case 'openSession':
    case 'raise':
    case 'noeviction':
      return SECTION_HEADER_BYTES + 8
    case 'mark':
    case 'watched':
      return SECTION_HEADER_BYTES + 1
    case 'effects':
      return section.programs.reduce((length, one) => length + loggedProgramBytes(one), EFFECTS_HEADER_BYTES)
    case 'lock':
      return SECTION_HEADER_BYTES + lockBodyBytes(section)
    case 'closeSession':
      return SECTION_HEADER_BYTES + SESSION_BYTES
    case 'found':
      return SECTION_HEADER_BYTES + 8 + SLOT_BITS_BYTES
    case 'tick':
      return SECTION_HEADER_BYTES
    case 'sweep':
      return SECTION_HEADER_BYTES + 4
    case 'evict':
      return section.victims.reduce(
        (length, { key }) => length + VICTIM_BYTES + key.length,
        SECTION_HEADER_BYTES + 4,
      )
    case 'move':
      return SECTION_HEADER_BYTES + moveBodyBytes(section)
    case 'stage':
      return SECTION_HEADER_BYTES + stageBodyBytes(section)
    case 'purge':
      return SECTION_HEADER_BYTES + purgeBodyBytes(section)
    default:
      return unreachable(section)
  }
}

/** Encodes a section into a new buffer. Asserts that it is within the limits, so callers must split large sections beforehand. */
export function encodeSection(section: Section): Uint8Array {
  const length = sectionBytes(section)
  if (length > limits.sectionBytes) assert.fail(`section too large: ${length} bytes`)
  const writer = new ByteWriter(length)
  let code: number = sectionKinds[section.kind]
  if (section.kind === 'evict' && section.inDatabases === true) code = EVICT_IN_DATABASES
  if (section.kind === 'effects' && hasSpliceRanges(section)) code = EFFECTS_WITH_RANGES
  writer.u8(code, 'section kind')
  writer.u8(versionOfSection(section), 'section version')
  writer.u32(section.group, 'group')
  writer.u32(length, 'section length')
  writer.u16(section.kind === 'commands' ? section.commands.length : 1, 'section count')
  writeBody(writer, section)
  assert.equal(writer.length, length, 'section length does not match its header')
  return writer.finish()
}

function writeBody(writer: ByteWriter, section: Section): void {
  switch (section.kind) {
    case 'commands':
      writeCommands(writer, section)
      return
    case 'openSession':
      writer.natural(section.notAfter, 'notAfter')
      return
    case 'closeSession':
      writer.u32(section.session.group, 'session group')
      writer.natural(section.session.version, 'session version')
      return
    case 'found':
      assert.equal(section.slots.length, SLOT_BITS_BYTES, 'slot bitmap has the wrong length')
      writer.natural(section.epoch, 'epoch')
      writer.raw(section.slots)
      return
    case 'tick':
      return
    case 'sweep':
      assert.ok(
        section.limit >= 1 && section.limit <= limits.sweepEntries,
        `sweep limit out of range: ${section.limit}`,
      )
      writer.u32(section.limit, 'sweep limit')
      return
    case 'evict':
      writeVictims(writer, section)
      return
    case 'move':
      writeMove(writer, section)
      return
    case 'stage':
      writeStage(writer, section)
      return
    case 'purge':
      writePurge(writer, section)
      return
    case 'effects':
      writeEffects(writer, section)
      return
    case 'lock':
      writeLock(writer, section)
      return
    case 'watched':
      writer.flag(section.isWatched)
      return
    case 'mark':
      writer.flag(section.isTracked)
      return
    case 'noeviction':
      writer.positive(section.planEpoch, 'plan epoch')
      return
    case 'raise':
      writer.positive(section.versions, 'versions')
  }
}

function writeVictims(writer: ByteWriter, { victims }: EvictSection): void {
  if (victims.length === 0 || victims.length > limits.evictEntries)
    assert.fail(`number of eviction victims out of range: ${victims.length}`)
  writer.u32(victims.length, 'victims')
  for (const { key, version } of victims) {
    if (key.length === 0 || key.length > limits.storedKeyBytes)
      assert.fail(`key length out of range: ${key.length} bytes`)
    writer.positive(version, 'version')
    writer.u16(key.length, 'key length')
    writer.raw(key)
  }
}

function writeCommands(writer: ByteWriter, section: CommandSection): void {
  const { commands } = section
  if (commands.length === 0 || commands.length > limits.sectionCommands) {
    assert.fail(`command count of a section out of range: ${commands.length}`)
  }
  const firstSequence = commands.reduce(
    (first, command) => Math.min(first, command.sequence),
    Number.MAX_SAFE_INTEGER,
  )
  writer.u32(section.session.group, 'session group')
  writer.natural(section.session.version, 'session version')
  writer.natural(section.ackedUpTo, 'ackedUpTo')
  writer.natural(firstSequence, 'sequence')
  const hasPredecessors = versionOfSection(section) !== SECTION_VERSION
  for (const command of commands) {
    const { key, sequence, notAfter, settles, predecessor = 0 } = command
    if (hasPredecessors && sequence - firstSequence > U16_MAX)
      assert.fail(`the sequence ${sequence} is too far from the section's first`)
    writeCommand(writer, key, command, sequenceField(sequence, firstSequence, predecessor), notAfter, settles)
  }
}
