// A log entry that has been validated and had its keys looked up. `prefetch` creates it, and `apply` consumes it.
import { type EffectsSection, KeyMap, KeySet, type Section } from '@quorate/protocol'
import {
  BadFrameError,
  type CommandCursor,
  decodeSection,
  slotAt,
  slotOf,
  isCommandSection,
} from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import type { DeadlineIndex } from '../deadlines/deadline-index.ts'
import { deadlineOf, keyOf, nameOf } from '../deadlines/deadline-name.ts'
import { decodeEntryRow, type MaybeEntry } from '../entries/entry.ts'
import { keyName } from '../entries/key-name.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { LookedUpKeys } from '../entries/looked-up-keys.ts'
import type { AppliedEntry, RowKey, RowScan } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** A key that is not in memory. It is listed once, even if several commands in the log entry use it. */
export interface MissingKey {
  readonly name: string
  readonly key: Uint8Array
  readonly hash: number
  readonly slot: number
}

export interface ExpiringKey extends Omit<MissingKey, 'name'> {
  /** The key's sort key in the index. */
  readonly text: string
  /** The key's deadline in the index. */
  readonly deadline: number
}

/** A section of commands. The commands are read directly from the payload. */
export interface PreparedCommands {
  readonly kind: 'commands'
  readonly group: number
  /** Offset in the payload. */
  readonly at: number
  /** The index of the section's first key in `PreparedEntry.keys`. */
  readonly firstKey: number
}

export type PreparedSection = PreparedCommands | Exclude<Section, { kind: 'commands' }>

export interface PreparedEntry {
  readonly index: number
  readonly term: number
  readonly cursor: CommandCursor
  /** Null if the payload is malformed, meaning that no version of this code would have written it to the log. */
  readonly sections: readonly PreparedSection[] | null
  /** Keys of this group's commands, in order. */
  readonly keys: LookedUpKeys
  /**
   * The keys that must be fetched from the store, in the order of the payload. Rows are requested in this order. It must not change,
   * because a flight recording holds the rows without their keys.
   */
  readonly missing: readonly MissingKey[]
  /** The entries fetched for `missing`, by key name. Filled in when the store responds. */
  readonly fetched: Map<string, MaybeEntry>
  /** Keys that the log entry's sweeps may remove, in the order of the deadline index. */
  readonly expiring: readonly ExpiringKey[]
  /** Set if a sweep needs more of the deadline index than is in memory. The caller must run this scan and then prepare the entry again. */
  readonly scan: RowScan | null
}

/** The shard state against which a log entry is prepared. */
export interface PrepareContext {
  readonly group: number
  /** The log clock before the log entry, in ms. */
  readonly clock: number
  readonly known: InMemoryEntries
  readonly deadlines: DeadlineIndex
  readonly slots: SlotTable
  /** `cursor` and `keys` are reused from one log entry to the next. */
  readonly cursor: CommandCursor
  readonly keys: LookedUpKeys
}

/** A shared empty array, because most log entries need nothing from the store. */
const noneMissing: readonly MissingKey[] = []
/** A shared empty map for log entries without missing keys. It is never modified. */
const noneFetched: Map<string, MaybeEntry> = new Map()

export function prepareEntry(entry: AppliedEntry, state: PrepareContext): PreparedEntry {
  const { index, term } = entry
  const walk = new PayloadScanner(state)
  const { cursor, keys, sections } = walk
  let expiring: PreparedEntry['expiring'] = []
  let scan: RowScan | null = null
  cursor.attach(entry.type === 'commands' ? entry.payload : undefined)
  keys.clear()
  // Validation is deterministic: all replicas have the same payload, so they reach the same result even if it is malformed.
  const isValid = walk.isValid()
  if (isValid) walk.lookUpCommandKeys()
  if (isValid && walk.sweeps > 0) {
    const expired = expiredFor(walk, Math.max(state.clock, entry.stamp), state)
    expiring = expired?.map((text) => expiringKey(text, state.known)) ?? []
    for (const { key, hash } of expiring) walk.noteIfMissing(key, 0, key.length, hash)
    scan = expired === null ? state.deadlines.scan() : null
  }
  const missing = isValid ? walk.missing : noneMissing
  const fetched = missing.length + walk.absent.length === 0 ? noneFetched : new KeyMap<string, MaybeEntry>()
  if (isValid) for (const name of walk.absent) fetched.set(name, null)
  return { index, term, cursor, sections: isValid ? sections : null, keys, missing, fetched, expiring, scan }
}

/** Validates a payload, hashes its keys, and collects the keys that are not in memory. */
class PayloadScanner {
  readonly cursor: CommandCursor
  readonly keys: LookedUpKeys
  readonly sections: PreparedSection[] = []
  /** The number of entries that the sweeps may remove. */
  sweeps = 0
  /** Keys being staged into empty slots, which are known to be absent without querying the store. */
  readonly absent: string[] = []
  readonly #state: PrepareContext
  #missing: Map<string, MissingKey> | null = null
  /** How many of `keys` have been considered for `#missing`. */
  #checkedKeys = 0

  constructor(state: PrepareContext) {
    this.cursor = state.cursor
    this.keys = state.keys
    this.#state = state
  }

  get missing(): readonly MissingKey[] {
    return this.#missing === null ? noneMissing : [...this.#missing.values()]
  }

  isValid(): boolean {
    const { bytes } = this.cursor
    try {
      for (let at = 0; at < bytes.length;) {
        if (isCommandSection(bytes, at)) {
          at = this.#commands(at)
        } else {
          const { section, end } = decodeSection(bytes, at)
          if (section.kind !== 'commands') this.sections.push(section)
          if (section.group === this.#state.group) this.#collectKeys(section)
          at = end
        }
      }
      // A step of a slot move must be the only section in its log entry, because it could invalidate the data prefetched for a sweep or
      // command.
      return this.sections.length === 1 || !this.sections.some(({ kind }) => movesSlots(kind))
    } catch (error) {
      // Any other error, such as running out of memory, is local to this process. Treating it as an invalid payload would make this replica
      // diverge.
      if (error instanceof BadFrameError) return false
      throw error
    }
  }

  #collectKeys(section: Section): void {
    if (section.kind === 'sweep') this.sweeps += section.limit
    else if (section.kind === 'evict') for (const { key } of section.victims) this.#lookUp(key)
    else if (section.kind === 'lock') this.#lookUp(section.key)
    else if (section.kind === 'effects') for (const key of changedKeys(section)) this.#lookUp(key)
    else if (section.kind === 'purge') for (const key of section.keys) this.#lookUp(key)
    else if (section.kind === 'stage') {
      for (const key of section.absent) this.#lookUp(key)
      for (const { key } of section.entries)
        if (this.#state.slots.digest(slotOf(key)).count > 0) this.#lookUp(key)
        else this.absent.push(keyName(key))
    }
  }

  #lookUp(key: Uint8Array): void {
    // The keys of earlier commands must precede this key in `missing`.
    this.#noteMissingCommandKeys()
    this.noteIfMissing(key, 0, key.length, this.#state.known.hash(key))
  }

  /** Scans a section of commands and returns its end offset. */
  #commands(at: number): number {
    const { cursor } = this
    cursor.begin(at)
    const { group } = cursor
    this.sections.push({ kind: 'commands', group, at, firstKey: this.keys.count })
    // A section of another group is refused as a whole, so its keys are not looked up.
    if (group === this.#state.group) this.#hashKeys()
    else while (cursor.next());
    return cursor.end
  }

  #hashKeys(): void {
    const { cursor, keys } = this
    const { known } = this.#state
    const { bytes } = cursor
    keys.reserve(cursor.count)
    while (cursor.next()) {
      const { keyAt, keyLength } = cursor
      keys.add(keyAt, keyLength, known.hash(bytes, keyAt, keyLength), slotAt(bytes, keyAt, keyLength))
      if (cursor.changes !== null) for (const { key } of cursor.changes) this.#lookUp(key)
    }
  }

  lookUpCommandKeys(): void {
    const { known, slots } = this.#state
    this.keys.lookUp(this.cursor.bytes, known.overlay.active, slots)
    this.#noteMissingCommandKeys()
  }

  #noteMissingCommandKeys(): void {
    const { keys } = this
    const { active } = this.#state.known.overlay
    for (let index = this.#checkedKeys; index < keys.count; index++)
      if (keys.ref(index, active) === 0)
        this.noteIfMissing(this.cursor.bytes, keys.at(index), keys.length(index), keys.hash(index))
    this.#checkedKeys = keys.count
  }

  noteIfMissing(bytes: Uint8Array, at: number, length: number, hash: number): void {
    const { known } = this.#state
    if (!known.mayBeCold(hash) || known.locate(bytes, at, length, hash).ref !== 0) return
    const key = bytes.subarray(at, at + length)
    const name = keyName(key)
    this.#missing ??= new KeyMap()
    if (!this.#missing.has(name))
      this.#missing.set(name, { name, key, hash, slot: slotAt(bytes, at, length) })
  }
}

export function expiringKey(text: string, known: InMemoryEntries): ExpiringKey {
  const key = keyOf(text)
  return { text, key, hash: known.hash(key), slot: slotOf(key), deadline: deadlineOf(text) }
}

function* changedKeys({ programs }: EffectsSection): Iterable<Uint8Array> {
  for (const { effects } of programs) for (const { op, key } of effects) if (op !== 'flush') yield key
}

const movesSlots = (kind: Section['kind']): boolean => kind === 'move' || kind === 'stage' || kind === 'purge'

/**
 * Returns the expired keys that the log entry's sweeps may remove, or null if too little of the deadline index is in memory.
 *
 * A command or eviction in the same log entry may remove such a key before the sweep runs, so the keys that they touch do not count towards
 * the sweep's limit. Entries that the commands write can be ignored, because they cannot have expired yet.
 */
function expiredFor(
  { cursor, sections, sweeps }: PayloadScanner,
  clock: number,
  { group, deadlines }: PrepareContext,
): ReturnType<DeadlineIndex['expired']> {
  const expired = deadlines.expired(clock, sweeps)
  if (expired === null || expired.length < sweeps) return expired
  const touched = new KeySet<string>()
  for (const section of sections) {
    if (section.group !== group) continue
    if (section.kind === 'evict') for (const { key } of section.victims) touched.add(keyName(key))
    if (section.kind === 'lock') touched.add(keyName(section.key))
    if (section.kind === 'effects') for (const key of changedKeys(section)) touched.add(keyName(key))
    if (section.kind !== 'commands') continue
    cursor.begin(section.at)
    while (cursor.next()) {
      touched.add(nameAt(cursor))
      if (cursor.changes !== null) for (const { key } of cursor.changes) touched.add(keyName(key))
    }
  }
  return deadlines.expired(clock, sweeps, touched)
}

function nameAt({ bytes, keyAt, keyLength }: CommandCursor): string {
  return keyName(bytes.subarray(keyAt, keyAt + keyLength))
}

export function missingRows({ missing }: PreparedEntry): readonly RowKey[] {
  return missing.map(({ slot, key }) => ({ kind: rowKind.entry, slot, key }))
}

/** Decodes all fetched rows before any row is used, so that a corrupt row is detected before the state changes. */
export function fillMissing(
  { missing, fetched, expiring }: PreparedEntry,
  rows: readonly (Uint8Array | undefined)[],
  known: InMemoryEntries,
): void {
  for (const [at, { name, key }] of missing.entries()) {
    const row = rows[at]
    fetched.set(name, row === undefined ? null : decodeEntryRow(key, row))
  }
  for (const { key, text, hash, slot, deadline } of expiring) {
    const { table, ref } = known.locate(key, 0, key.length, hash)
    // A record that marks a key as absent has the deadline 0.
    if ((ref === 0 ? fetched.get(nameOf(text))?.deadline : table.records.deadline(ref)) !== deadline)
      throw new BadStateError(`slot ${slot}: indexed deadline ${deadline} has no matching entry`)
  }
}
