// The shard as one run of a program sees it. The view records the keys that the run used, and the rows that it had to guess.
import assert from 'node:assert/strict'
import {
  type LargeProgramHost,
  type Lookups,
  NO_LOOKUPS,
  type ProgramHost,
  type ProgramLimit,
  programLimitError,
  type RowWaits,
} from '@quorate/redis-commands'
import {
  asKeyMap,
  type ChannelMessage,
  encodeLimitError,
  isCollectionKey,
  type LargeProgramLimits,
  LEVEL,
  limits,
  type ProgramEntry,
  programLimits,
  type ProgramResult,
  type ProgramStatus,
  slotOf,
  UNHASHED_LENGTH,
  valueLength,
} from '@quorate/protocol'
import { isExpired, keyName, type ProgramRows } from '@quorate/state-machine'
import type { ProgramCaller } from '../../base/requests.ts'

export const tooLarge = (
  limit: ProgramLimit,
  amount?: number,
  large?: LargeProgramLimits,
): ProgramResult => ({
  type: 'program',
  status: 'tooLarge',
  reply: encodeLimitError(programLimitError(limit, amount, large)),
})

export const withoutReply = (status: Exclude<ProgramStatus, 'replied' | 'tooLarge'>): ProgramResult => ({
  type: 'program',
  status,
  reply: new Uint8Array(0),
})

/** The entries that the programs of a batch have changed, by key name. Null marks a deletion. */
export type PendingEntries = ReadonlyMap<string, ProgramEntry | null>

export type ProgramSettings = Pick<
  ProgramHost,
  'random' | 'pageBytes' | 'rowBytes' | 'collectionBytesMax' | 'clockLeadMs' | 'level' | 'enabledEvents'
>

/** What the runs of one batch share. */
export interface ViewSource {
  readonly rows: Pick<ProgramRows, 'read'> & Pick<ProgramHost, 'listsKeys'>
  readonly now: number
  /** Null for a read-only program, which sees only the applied state. */
  readonly pending: PendingEntries | null
  readonly settings: ProgramSettings
  readonly large?: LargeProgramHost
}

/** The state of a view before a command. */
interface Mark {
  readonly keys: number
  readonly guessed: number
  readonly drawn: number
  readonly entryCount: number
  readonly readBytes: number
  readonly exceeded: ProgramLimit | null
}

export class ProgramView implements ProgramHost {
  readonly now: number
  readonly clockLeadMs: number
  readonly slot: number
  readonly isReadOnly: boolean
  readonly random: () => number
  readonly pageBytes: number
  readonly rowBytes: number
  readonly collectionBytesMax: number
  readonly level: number
  readonly enabledEvents: number
  readonly large: LargeProgramHost | null
  /** The latest deadline of a field that the run has found expired, or 0. */
  lastExpiry = 0
  /** Each key that the run used, once. */
  readonly keys: Uint8Array[] = []
  /** The entries of `keys` before the run, by key name. They include expired entries, which still take space. */
  entries: Map<string, ProgramEntry | null> = new Map()
  /** The keys that were not in memory, and were presented as absent. The run counts only if the store confirms that. */
  readonly guessed: Uint8Array[] = []
  /** Set when the run exceeds a limit. Later reads find nothing, so its outcome must be discarded. */
  exceeded: ProgramLimit | null = null
  /** Null while the view guesses every row that is not in memory. */
  waits: RowWaits | null = null
  /** The keys that a retracted command has missed. The batch takes and fetches them before the run continues. */
  readonly awaited: Uint8Array[] = []
  /** Set once the run's reply is certain to be passed on, so that a run which is repeated counts nothing. */
  lookups: Lookups = NO_LOOKUPS
  /** The names in `entries` whose reads have protected nothing from eviction. */
  #untouched: Set<string> | null = null
  #caller: ProgramCaller
  readonly #rows: ViewSource['rows']
  readonly #limits: Pick<LargeProgramLimits, 'keys' | 'readBytes'>
  readonly #pending: PendingEntries | null
  /** The entries that the run has found or created. */
  #entryCount = 0
  #readBytes = 0
  #draws: number[]
  #drawn = 0

  /**
   * `draws` keeps the program's random numbers across its runs. With new numbers, a command such as SPOP would want another page after each
   * fetch.
   */
  constructor(
    { rows, now, pending, settings, large }: ViewSource,
    slot: number,
    caller: ProgramCaller,
    draws: number[],
  ) {
    this.#caller = caller
    this.#draws = draws
    this.random = () => (this.#draws[this.#drawn++] ??= settings.random())
    this.pageBytes = settings.pageBytes
    this.rowBytes = settings.rowBytes ?? limits.valueBytes
    this.collectionBytesMax = settings.collectionBytesMax
    this.level = settings.level ?? LEVEL
    this.enabledEvents = settings.enabledEvents ?? 0
    this.#rows = rows
    this.large = large ?? null
    this.#limits = large?.limits ?? programLimits
    this.#pending = pending
    this.now = now
    this.clockLeadMs = settings.clockLeadMs ?? 0
    this.slot = slot
    this.isReadOnly = pending === null
  }

  get listsKeys(): boolean {
    return this.#rows.listsKeys === true
  }

  /** Gives the next program of a read-only lane its own caller, random numbers and limits. */
  beginProgram(caller: ProgramCaller, draws: number[]): void {
    assert(this.isReadOnly && this.exceeded === null, 'this view cannot serve another program')
    this.#caller = caller
    this.#draws = draws
    this.#drawn = this.#entryCount = this.#readBytes = 0
  }

  read(key: Uint8Array, name: string = keyName(key), touches = true): ProgramEntry | null {
    const entry = this.stored(key, name, touches)
    return entry === null || isExpired(entry.expiresAt, this.now) ? null : entry
  }

  /** Like `read`, but also returns an expired entry. */
  stored(key: Uint8Array, name: string, touches = true): ProgramEntry | null {
    const known = this.entries.get(name)
    if (touches && this.#untouched?.delete(name) === true && known) this.#rows.read(key, name, true)
    if (known !== undefined) return known
    assert(slotOf(key) === this.slot, 'a program used a key of another slot')
    if (this.#readBytes > this.#limits.readBytes) this.exceeded ??= 'read_bytes'
    if (this.exceeded !== null) return null
    // The view keeps even a missing key, and the limits on the number of keys do not bound the memory of long ones.
    if (key.length > limits.shortKeyBytes) this.#readBytes += key.length
    const pending = this.#pending?.get(name)
    const entry = pending === undefined ? this.#rows.read(key, name, touches) : pending
    // A long name would slow the set down, and its key only loses one use.
    if (!touches && entry && pending === undefined && name.length < UNHASHED_LENGTH)
      (this.#untouched ??= new Set()).add(name)
    if (entry === undefined) this.guessed.push(key)
    else if (entry !== null) {
      this.countEntry()
      this.#readBytes += valueLength(entry.value)
    }
    this.keys.push(key)
    if (name.length >= UNHASHED_LENGTH) this.entries = asKeyMap(this.entries)
    this.entries.set(name, entry ?? null)
    return entry ?? null
  }

  sawExpiry(deadline: number): void {
    this.lastExpiry = Math.max(this.lastExpiry, deadline)
  }

  /** Counts an entry towards the limit `keys`. */
  countEntry(): void {
    this.#entryCount += 1
    if (this.#entryCount > this.#limits.keys) this.exceeded ??= 'keys'
  }

  /** Lets commands wait for the rows that they miss, or only for the pages of collections, for as long as `mayWait` allows. */
  waitFor(rows: 'all' | 'pages', mayWait: () => boolean): void {
    let mark = this.#mark()
    let randomKey: string | null = null
    this.waits = {
      beginCommand: () => void (mark = this.#mark()),
      expectMissing: (key) => void (randomKey = keyName(key)),
      retractIfMissing: (needed) => {
        if (this.guessed.length === mark.guessed) return false
        const missed = this.guessed.slice(mark.guessed)
        const isWorthWaiting =
          rows === 'all' ||
          needed === 'all' ||
          missed.some((key) => isCollectionKey(key) && keyName(key) !== randomKey)
        if (!isWorthWaiting || !mayWait()) return false
        this.#retractTo(mark)
        return true
      },
    }
  }

  may(access: 'read' | 'write', key: Uint8Array): boolean {
    return (access === 'read' || !this.isReadOnly) && this.#caller.may(access, key)
  }

  receivers(message: ChannelMessage): number | null {
    const receivers = this.exceeded !== null ? 0 : this.#caller.receivers(message)
    if (receivers !== 'tooSlow') return receivers
    this.exceeded = 'pattern_work'
    return 0
  }

  #mark(): Mark {
    return {
      keys: this.keys.length,
      guessed: this.guessed.length,
      drawn: this.#drawn,
      entryCount: this.#entryCount,
      readBytes: this.#readBytes,
      exceeded: this.exceeded,
    }
  }

  #retractTo(mark: Mark): void {
    for (const key of this.keys.splice(mark.keys)) this.entries.delete(keyName(key))
    for (const key of this.guessed.splice(mark.guessed)) this.awaited.push(key)
    this.#drawn = mark.drawn
    this.#entryCount = mark.entryCount
    this.#readBytes = mark.readBytes
    this.exceeded = mark.exceeded
  }
}
