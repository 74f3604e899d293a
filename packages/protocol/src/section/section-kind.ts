// The header of a section.
import type { Section, SessionId } from '../command.ts'
import type { GroupId } from '../identity.ts'

/** `kind u8 | version u8 | group u32 | byteLength u32 | count u16`. */
export const SECTION_HEADER_BYTES = 12
/** `session group u32 | session version f64 | ackedUpTo f64 | firstSequence f64`. */
export const COMMANDS_HEADER_BYTES = 28
/** `session group u32 | session version f64`. */
export const SESSION_BYTES = 12
/** Length of a set of slots: one bit for each. */
export const SLOT_BITS_BYTES = 2048
/** Length of `version f64 | keyLength u16`, in front of a victim's key. */
export const VICTIM_BYTES = 10
export const SECTION_VERSION = 1

/** Numbers of the kinds. Stable. */
export const sectionKinds = {
  commands: 1,
  openSession: 2,
  closeSession: 3,
  found: 4,
  tick: 5,
  sweep: 6,
  evict: 7,
  move: 8,
  stage: 9,
  purge: 10,
  raise: 11,
  mark: 12,
  lock: 13,
  watched: 14,
} as const

/** What the leader needs to know of a section whose body it only checks and copies. */
export interface SectionHeader {
  readonly kind: Section['kind']
  readonly group: GroupId
  /** The number of answers that apply will give: one for each command; 1 for every other kind. */
  readonly count: number
  /** Length of the whole section. */
  readonly bytes: number
  /** The session that the section uses or closes; null for the other kinds. */
  readonly session: SessionId | null
  /** Every command is a `del`: the section is admitted even if space is short. */
  readonly deletesOnly: boolean
  /** One of the commands is a `set` with `evict: false`, or the section makes a new lock. */
  readonly pins: boolean
  /** One of the changes leaves an entry its pin, if it has one. */
  readonly keeps: boolean
  /** One of the commands is marked (`Command.settles`). */
  readonly settles: boolean
  /** The number of changes in all transactions of the section. */
  readonly changes: number
  /** The highest level that one of the commands needs; 0 if none needs a level. */
  readonly level: number
  /** The latest `notAfter` in the section; 0 without one. */
  readonly notAfterMax: number
}
