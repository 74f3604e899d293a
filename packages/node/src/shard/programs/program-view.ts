// The shard as one run of a program sees it. The view records the keys that the run used, and the rows that it had to guess.
import assert from 'node:assert/strict'
import type { ProgramHost } from '@quorate/commands'
import {
  type ChannelMessage,
  type ProgramEntry,
  programLimits,
  type ProgramResult,
  type ProgramStatus,
  slotOf,
  valueLength,
} from '@quorate/protocol'
import { isExpired, keyName, type ProgramRows } from '@quorate/state-machine'
import type { ProgramCaller } from '../../base/requests.ts'

/** 32 MiB: the values that one run may read, and the rows that one batch may fetch. */
export const READ_BYTES_MAX = 33_554_432

export const withoutReply = (status: Exclude<ProgramStatus, 'replied'>): ProgramResult => ({
  type: 'program',
  status,
  reply: new Uint8Array(0),
})

/** The entries that earlier programs of the batch have changed, by key name. Null marks a deletion. */
export type PendingEntries = ReadonlyMap<string, ProgramEntry | null>

export type ProgramSettings = Pick<ProgramHost, 'random' | 'pageBytes' | 'collectionBytesMax'>

/** What the runs of one batch share. */
export interface ViewSource {
  readonly rows: ProgramRows
  readonly now: number
  /** Null for a read-only program, which sees only the applied state. */
  readonly pending: PendingEntries | null
  readonly settings: ProgramSettings
}

export class ProgramView implements ProgramHost {
  readonly now: number
  readonly slot: number
  readonly isReadOnly: boolean
  readonly random: () => number
  readonly pageBytes: number
  readonly collectionBytesMax: number
  /** Each key that the run used, once. */
  readonly keys: Uint8Array[] = []
  /** The entries of `keys` before the run, by key name. They include expired entries, which still take space. */
  readonly entries: Map<string, ProgramEntry | null> = new Map()
  /** The keys that were not in memory, and were presented as absent. The run counts only if the store confirms that. */
  readonly guessed: Uint8Array[] = []
  /** Set when the run exceeds a limit. Later reads find nothing, so its outcome must be discarded. */
  isTooLarge = false
  readonly #caller: ProgramCaller
  readonly #rows: ProgramRows
  readonly #pending: PendingEntries | null
  #readBytes = 0

  /**
   * `draws` keeps the program's random numbers across its runs. With new numbers, a command such as SPOP would want another page after each
   * fetch.
   */
  constructor(
    { rows, now, pending, settings }: ViewSource,
    slot: number,
    caller: ProgramCaller,
    draws: number[],
  ) {
    this.#caller = caller
    let drawn = 0
    this.random = () => (draws[drawn++] ??= settings.random())
    this.pageBytes = settings.pageBytes
    this.collectionBytesMax = settings.collectionBytesMax
    this.#rows = rows
    this.#pending = pending
    this.now = now
    this.slot = slot
    this.isReadOnly = pending === null
  }

  read(key: Uint8Array, name: string = keyName(key)): ProgramEntry | null {
    const entry = this.stored(key, name)
    return entry === null || isExpired(entry.expiresAt, this.now) ? null : entry
  }

  /** Like `read`, but also returns an expired entry. */
  stored(key: Uint8Array, name: string): ProgramEntry | null {
    const known = this.entries.get(name)
    if (known !== undefined) return known
    assert(slotOf(key) === this.slot, 'a program used a key of another slot')
    if (this.keys.length >= programLimits.keys || this.#readBytes > READ_BYTES_MAX) this.isTooLarge = true
    if (this.isTooLarge) return null
    const pending = this.#pending?.get(name)
    const entry = pending === undefined ? this.#rows.read(key, name) : pending
    if (entry === undefined) this.guessed.push(key)
    else if (entry !== null) this.#readBytes += valueLength(entry.value)
    this.keys.push(key)
    this.entries.set(name, entry ?? null)
    return entry ?? null
  }

  may(access: 'read' | 'write', key: Uint8Array): boolean {
    return (access === 'read' || !this.isReadOnly) && this.#caller.may(access, key)
  }

  receivers(message: ChannelMessage): number | null {
    const receivers = this.isTooLarge ? 0 : this.#caller.receivers(message)
    if (receivers !== 'tooSlow') return receivers
    this.isTooLarge = true
    return 0
  }

  /** Returns true if every guessed key has been fetched and found absent. */
  guessedRight(): boolean {
    return this.guessed.every((key) => this.#rows.isAbsent(keyName(key)))
  }
}
