// Finds the level that a log entry needs, so that a follower can raise its directory's format first (docs/correctness.md, rule 46).
//
// Levels up to `LEVEL_MIN` are not told apart, because every supported release decodes them. They all count as 0.
import { BadFrameError } from '../bad-frame-error.ts'
import type { Section } from '../command.ts'
import { isLongKey } from '../key.ts'
import { LEVEL_MIN, LONG_KEYS_LEVEL } from '../levels.ts'
import { limits } from '../limits.ts'
import { unreachable } from '../unreachable.ts'
import { isCommandSection } from './command-cursor.ts'
import { decodeSection, headerAt } from './decode-section.ts'
import { FIRST_PART_AT, isWellFramed, partAt } from './entry-parts.ts'

/** Returns the level that the payload of a shard's log entry needs. */
export function levelOfPayload(payload: Uint8Array): number {
  if (payload.length <= limits.shortKeyBytes) return 0
  if (!isWellFramed(payload)) return levelOfSections(payload)
  let level = 0
  for (let at = FIRST_PART_AT; at < payload.length;) {
    const part = partAt(payload, at)
    level = Math.max(level, levelOfSections(part))
    at += part.length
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
    for (let at = 0; at < bytes.length;)
      if (isCommandSection(bytes, at)) {
        const header = headerAt(bytes, at)
        level = Math.max(level, header.level)
        at += header.bytes
      } else {
        const { section, end } = decodeSection(bytes, at)
        level = Math.max(level, levelOfSection(section))
        at = end
      }
  } catch (error) {
    if (error instanceof BadFrameError) return 0
    throw error
  }
  return level > LEVEL_MIN ? level : 0
}

function levelOfSection(section: Section): number {
  switch (section.kind) {
    case 'effects':
      return section.programs.reduce((level, { effects }) => Math.max(level, levelOfEntries(effects)), 0)
    case 'evict':
      return levelOfEntries(section.victims)
    case 'stage':
      return Math.max(levelOfEntries(section.entries), levelOfKeys(section.absent))
    case 'purge':
      return levelOfKeys(section.keys)
    case 'lock':
      return levelOfKeys([section.key])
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
