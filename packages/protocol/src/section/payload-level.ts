// Finds the level that a log entry needs, so that a follower can raise its directory's format first (docs/correctness.md, rule 46).
//
// All levels up to `BASE_LEVEL` count as 0, because no supported leader logs anything for a client below that level.
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import type { Section } from '../command/command.ts'
import { isLongKey } from '../keys/key.ts'
import {
  ENTRY_CLASSES_LEVEL,
  BASE_LEVEL,
  LONG_KEYS_LEVEL,
  NOEVICTION_LEVEL,
  SPLICE_RANGES_LEVEL,
  VISIBILITY_LEVEL,
} from '../levels.ts'
import { limits } from '../limits.ts'
import { unreachable } from '../unreachable.ts'
import { isCommandSection } from './command-cursor.ts'
import { decodeSection, headerAt } from './decode-section.ts'
import { hasSpliceRanges } from './effects-section.ts'
import { FIRST_PART_AT, isWellFramed, LENGTH_AT, partAt } from './entry-parts.ts'
import {
  EFFECTS_WITH_RANGES,
  SECTION_HEADER_BYTES,
  SECTION_VERSION_CLASSES,
  SECTION_VERSION_VISIBILITY,
  sectionKinds,
  VERSION_AT,
} from './section-kind.ts'

/** Returns the level that the payload of a shard's log entry needs. A level up to `allowed` may count as 0, which saves the decoding. */
export function levelOfPayload(payload: Uint8Array, allowed: number = 0): number {
  const hasParts = isWellFramed(payload)
  const mayHaveLongKeys = allowed < LONG_KEYS_LEVEL && payload.length > limits.shortKeyBytes
  const announced = announcedLevel(payload, hasParts ? FIRST_PART_AT : 0)
  if (!mayHaveLongKeys && announced <= allowed) return 0
  if (!hasParts) return levelOfSections(payload)
  let level = 0
  for (let at = FIRST_PART_AT; at < payload.length;) {
    const part = partAt(payload, at)
    level = Math.max(level, levelOfSections(part))
    at += part.length
  }
  return level
}

/** Reads only the headers of the sections, which need not be valid. */
function announcedLevel(payload: Uint8Array, from: number): number {
  let level = 0
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length)
  for (let at = from; at + SECTION_HEADER_BYTES <= payload.length;) {
    if (payload[at + VERSION_AT] === SECTION_VERSION_VISIBILITY) return VISIBILITY_LEVEL
    if (payload[at] === sectionKinds.noeviction) return NOEVICTION_LEVEL
    if (payload[at + VERSION_AT] === SECTION_VERSION_CLASSES) level = ENTRY_CLASSES_LEVEL
    if (payload[at] === EFFECTS_WITH_RANGES) level = Math.max(level, SPLICE_RANGES_LEVEL)
    at += Math.max(SECTION_HEADER_BYTES, view.getUint32(at + LENGTH_AT, true))
  }
  return level
}

/** Returns the level that entries with these keys need. */
export const levelOfKeys = (keys: readonly Uint8Array[]): number =>
  keys.some(isLongKey) ? LONG_KEYS_LEVEL : 0

const levelOfEntries = (entries: readonly { readonly key: Uint8Array }[]): number =>
  entries.some(({ key }) => isLongKey(key)) ? LONG_KEYS_LEVEL : 0

/** Malformed sections need no level, because every release refuses them alike. */
function levelOfSections(bytes: Uint8Array): number {
  let level = 0
  try {
    for (let at = 0; at < bytes.length;) {
      if (bytes[at + VERSION_AT] === SECTION_VERSION_CLASSES) level = Math.max(level, ENTRY_CLASSES_LEVEL)
      if (isCommandSection(bytes, at)) {
        const header = headerAt(bytes, at)
        level = Math.max(level, header.level)
        at += header.bytes
      } else {
        const { section, end } = decodeSection(bytes, at)
        level = Math.max(level, levelOfSection(section))
        at = end
      }
    }
  } catch (error) {
    if (error instanceof BadFrameError) return 0
    throw error
  }
  return level > BASE_LEVEL ? level : 0
}

function levelOfSection(section: Section): number {
  switch (section.kind) {
    case 'effects':
      if (hasSpliceRanges(section)) return SPLICE_RANGES_LEVEL
      return section.programs.reduce((level, { effects }) => Math.max(level, levelOfEntries(effects)), 0)
    case 'evict':
      return levelOfEntries(section.victims)
    case 'stage':
      return Math.max(levelOfEntries(section.entries), levelOfKeys(section.absent))
    case 'purge':
      return levelOfKeys(section.keys)
    case 'lock':
      return levelOfKeys([section.key])
    case 'noeviction':
      return NOEVICTION_LEVEL
    // The header of a section of commands has its level.
    case 'commands':
    case 'openSession':
    case 'closeSession':
    case 'found':
    case 'tick':
    case 'sweep':
    case 'move':
    case 'raise':
    case 'mark':
    case 'watched':
      return 0
    default:
      return unreachable(section)
  }
}
