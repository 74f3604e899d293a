// The header of a section.
import type { Section } from '../command/command.ts'
import type { GroupId, SessionId } from '../identity.ts'

/** `kind u8 | version u8 | group u32 | byteLength u32 | count u16`. */
export const SECTION_HEADER_BYTES = 12
/** `session group u32 | session version f64 | ackedUpTo f64 | firstSequence f64`. */
export const COMMANDS_HEADER_BYTES = 28
/** `session group u32 | session version f64`. */
export const SESSION_BYTES = 12
/** The size of a slot bitmap, which has one bit per slot. */
export const SLOT_BITS_BYTES = 2048
/** The size of `version f64 | keyLength u16`, which precedes each key in an `evict` section. */
export const VICTIM_BYTES = 10
export const VERSION_AT = 1
export const SECTION_VERSION = 1
/** The version of a section that uses `ENTRY_CLASSES_LEVEL`. A follower thus sees that level without decoding the section. */
export const SECTION_VERSION_CLASSES = 2
/** The version of a section that uses `VISIBILITY_LEVEL`. It has all that version 2 has. */
export const SECTION_VERSION_VISIBILITY = 3

/** The wire codes of the section kinds. They must never change. */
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
  effects: 15,
  noeviction: 18,
} as const
/** The wire code of an `evict` section with `inDatabases`. An older node must fail to decode it, or its state would diverge. */
export const EVICT_IN_DATABASES = 16
/** The wire code of an `effects` section in which a splice has several ranges. A follower sees the level of such a section in its header. */
export const EFFECTS_WITH_RANGES = 17

/** A summary of a section for the leader, which validates and copies the body without decoding it. */
export interface SectionHeader {
  readonly kind: Section['kind']
  readonly group: GroupId
  /** The number of answers that applying the section produces: one per command or program, or 1 for other section kinds. */
  readonly count: number
  /** Length of the whole section. */
  readonly bytes: number
  /** The session that the section uses or closes; null for the other kinds. */
  readonly session: SessionId | null
  /** True if every command is a `del`. Such a section is admitted even when space is low. */
  readonly deletesOnly: boolean
  /** True if any command has `evict: false`, or if the section creates a lock. */
  readonly pins: boolean
  /** True if any transaction change keeps an existing entry's exemption from eviction. */
  readonly keeps: boolean
  /** True if any command has the `Command.settles` flag. */
  readonly settles: boolean
  /** True if any command changes a page or an owner record of a collection. */
  readonly hasPages: boolean
  /** The number of changes in all transactions of the section. */
  readonly changes: number
  /** The highest feature level that any command requires, or 0. */
  readonly level: number
  /** The latest `notAfter` deadline in the section, or 0 if there is none. */
  readonly notAfterMax: number
}
