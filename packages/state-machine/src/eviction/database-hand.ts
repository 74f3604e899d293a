/**
 * Chooses the victims of a pinned database that has an eviction policy (docs/internals/eviction.md, "Databases with a policy"). It is the
 * hand of a clock over the database's keys, in key order. The host reads the page that `nextPage` describes, and passes it to `examine`.
 * If few keys are evictable, the hand remembers them. The host then looks up `nextKeys` instead, and calls `examineKeys`.
 *
 * A page has up to 2,048 rows, and is merged with the slot's changes since the last checkpoint. The hand lowers each use counter, and
 * ranks the key. Rank 0 is unused. Rank 1 is unused too, but written during this revolution, or among the last n/2 versions of the shard
 * if the policy covers n keys. Ranks 2 to 4 are used 1 to 3 times, and rank 5 is held by a near cache. The hand evicts rank 0. After a
 * revolution without such a key, it evicts the lowest rank that it has seen. Versions are stored, so the newest keys are also spared
 * after a restart. With a list, the hand reads the whole database again only after the list has overflowed, or under a new leader or
 * plan.
 */
import {
  decodeCollectionHeader,
  type EvictionPolicy,
  isDataKind,
  keyKindOf,
  type PinnedDatabase,
  type ProgramEntry,
  type StagedEntry,
  startsWith,
  valueLength,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES } from '../entries/entry.ts'
import type { CopiedPage, CopyRequest } from '../reads/shard-copy.ts'
import { CandidateList } from './candidate-list.ts'
import { USES_MAX } from './use-counters.ts'
import type { VictimBatch, VictimRequest } from './victim-batch.ts'

export interface DatabaseRules {
  readonly database: PinnedDatabase
  readonly policy: Exclude<EvictionPolicy, 'noeviction'>
  /** The keys that begin with one of these are never evicted. They include the prefix of the database. */
  readonly lockPrefixes: readonly Uint8Array[]
  /** Returns true if a near cache holds the key, whose hits the leader does not see. */
  readonly isTracked: (key: Uint8Array) => boolean
}

export interface DatabaseHandDeps {
  /** Returns an upper bound on the number of keys that the policy allows to evict. */
  readonly countCandidates: () => number
  /** Lowers the key's use counter, and returns its previous value. */
  readonly age: (key: Uint8Array) => number
}

/** The limits of one page. Within them, a page has three times as many rows as victims are wanted. */
const PAGE_ROWS = { min: 64, max: 2_048 }
const PAGE_BYTES = 2_097_152
/** The number of remembered keys that are looked up at a time. */
const LISTED_KEYS = 1_024
/** The hand turns to its list if a revolution has read more than this many rows for each evictable key. A lookup costs more than a row. */
const SPARSE_ROWS = 4
/** An urgent search does not wait for the end of the revolution once it has spared this many keys in a row. */
const URGENT_SPARED_MAX = 65_536

/**
 * The first revolution judges only one in this many evictable keys. A new leader has seen few reads, and hot keys often share a
 * prefix, so it could otherwise evict all of them at once. An urgent search skips fewer, or it would not keep up with the writers.
 */
const FIRST_STRIDE = { usual: 8, urgent: 2 }

/** Keys of a lower rank are evicted first. A used key has the rank `recent` plus its uses. */
const ranks = { unused: 0, recent: 1, tracked: 2 + USES_MAX }

const noKey: Uint8Array = new Uint8Array(0)

export class DatabaseHand {
  readonly #rules: DatabaseRules
  readonly #deps: DatabaseHandDeps
  /** The last key that was examined, or empty before a revolution. */
  #after = noKey
  /** The highest rank that is evicted. Invariant: it is above `unused` only if the hand has lately seen no lower rank. */
  #rankMax = ranks.unused
  /** Like `#rankMax`, for consecutive urgent searches. If it lasted longer, the hand could follow ascending keys and evict only new ones. */
  #urgentRankMax = ranks.unused
  /** The shard's version when this revolution began. */
  #versionAtStart = 0
  /** The lowest rank in this revolution, and the lowest since the last victim. Infinity if there was no evictable key. */
  #lowestInRevolution = Infinity
  #lowestSpared = Infinity
  #spared = 0
  /** The number of evictable keys so far, or null after the first revolution. */
  #firstKeys: number | null = 0
  /** True if an evictable key has been written during this revolution, possibly behind the hand. */
  #hasNewCandidate = false
  /** True if a whole revolution has found no evictable key, and none has been written since it began. */
  #isEmpty = false
  /** True if the last page had few victims, so that the next one should be large. */
  #isSkipping = false
  /**
   * Null from an overflow until the next revolution, and after `stop`. Invariant: it has every evictable key that this revolution has
   * passed or that was written meanwhile, and while `#isListed`, every evictable key.
   */
  #list: CandidateList | null = new CandidateList()
  /** True if the hand passes only over the keys of `#list`. */
  #isListed = false
  #rowsInRevolution = 0

  constructor(rules: DatabaseRules, deps: DatabaseHandDeps) {
    this.#rules = rules
    this.#deps = deps
  }

  /** True if the database is known to have no evictable key. */
  get isExhausted(): boolean {
    return this.#isEmpty || this.#deps.countCandidates() === 0
  }

  /** True between two revolutions. */
  get isAtStart(): boolean {
    return this.#after.length === 0
  }

  /** Called when the policy begins to allow the eviction of a key, which may still be a lock. */
  addCandidate(key: Uint8Array): void {
    if (this.#isLock(key)) return
    this.#hasNewCandidate = true
    this.#isEmpty = false
    this.#remember(key)
  }

  /** Frees the list. The shard goes on calling `addCandidate` until the database gets another hand, which may never happen. */
  stop(): void {
    this.#dropList()
  }

  /** Returns the keys to look up, or null if the host must read `nextPage`. */
  nextKeys(): readonly Uint8Array[] | null {
    return this.#isListed ? (this.#list?.keysAfter(this.#after, LISTED_KEYS) ?? null) : null
  }

  /** Like `examine`, for the keys from `nextKeys`. `peek` returns a key's present entry, or undefined if its row is not at hand. */
  examineKeys(
    keys: readonly Uint8Array[],
    peek: (key: Uint8Array) => ProgramEntry | null | undefined,
    batch: VictimBatch,
    lastVersion: number,
  ): void {
    const entries: StagedEntry[] = []
    let after = this.#after
    // The list may have overflowed during the lookup. Pages then continue the revolution.
    let isLast = this.#isListed && keys.length < LISTED_KEYS
    for (const key of keys) {
      const found = peek(key)
      if (found === undefined) {
        isLast = false
        break
      }
      after = key
      const entry = found === null ? null : { ...found, key }
      if (entry !== null && (!entry.pinned || this.#mayEvict(entry))) entries.push(entry)
      else this.#list?.delete(key)
    }
    const next = isLast ? null : { slot: this.#rules.database.slot, after }
    this.examine({ entries, next }, batch, lastVersion)
  }

  nextPage({ count }: VictimRequest): CopyRequest {
    const { slot, prefix } = this.#rules.database
    const limit = Math.min(PAGE_ROWS.max, this.#isSkipping ? Infinity : Math.max(PAGE_ROWS.min, 3 * count))
    const after = this.#after
    return { slots: [slot], after, prefix, limit, bytesMax: PAGE_BYTES, values: true, areViews: true }
  }

  /** Adds the page's victims to the batch, and moves the hand past the keys that it has examined. `lastVersion` is that of the shard. */
  examine({ entries, next }: CopiedPage, batch: VictimBatch, lastVersion: number): void {
    if (this.isAtStart) this.#versionAtStart = lastVersion
    if (!batch.request.isUrgent) this.#urgentRankMax = ranks.unused
    // Each write has a version of its own, so the first bound covers at most half of the candidates. Without the second, a revolution would
    // never end while new keys arrive in ascending order, as timestamps do.
    const recentAfter = Math.min(lastVersion - this.#deps.countCandidates() / 2, this.#versionAtStart)
    for (const entry of entries as readonly StagedEntry[]) {
      this.#rowsInRevolution += 1
      // An overwrite can pin an entry without a call of `addCandidate`, so the list keeps the entries that are not pinned too.
      if (!entry.pinned) this.#remember(entry.key)
      if (!this.#mayEvict(entry)) continue
      this.#remember(entry.key)
      if (!this.#skips(batch.request)) this.#judge(entry, this.#rankOf(entry, recentAfter), batch)
      if (!batch.isFull) continue
      this.#after = Uint8Array.from(entry.key)
      this.#isSkipping = false
      return
    }
    this.#isSkipping = batch.victims.length === 0 || this.#firstKeys !== null
    this.#after = next === null ? noKey : Uint8Array.from(next.after)
    if (next === null) this.#endRevolution()
  }

  /** An entry that is not pinned does not count against the database. Pages and owner records lie outside its prefix. */
  #mayEvict({ key, value, expiresAt, pinned }: StagedEntry): boolean {
    if (!pinned || (this.#rules.policy === 'volatile-lru' && expiresAt === 0)) return false
    return isDataKind(keyKindOf(key, value)) && !this.#isLock(key)
  }

  #remember(key: Uint8Array): void {
    if (this.#list?.add(key) === false) this.#dropList()
  }

  #dropList(): void {
    this.#list = null
    this.#isListed = false
  }

  #isLock(key: Uint8Array): boolean {
    return this.#rules.lockPrefixes.some((prefix) => startsWith(key, prefix))
  }

  /** Returns true if the first revolution passes over this evictable key, which may well be unused. */
  #skips({ isUrgent }: VictimRequest): boolean {
    const stride = isUrgent ? FIRST_STRIDE.urgent : FIRST_STRIDE.usual
    if (this.#firstKeys === null || (this.#firstKeys += 1) % stride === 0) return false
    this.#lowestInRevolution = ranks.unused
    return true
  }

  #rankOf({ key, version }: StagedEntry, recentAfter: number): number {
    if (this.#rules.isTracked(key)) return ranks.tracked
    const uses = this.#deps.age(key)
    return uses > 0 || version > recentAfter ? ranks.recent + uses : ranks.unused
  }

  #judge(entry: StagedEntry, rank: number, batch: VictimBatch): void {
    this.#lowestInRevolution = Math.min(this.#lowestInRevolution, rank)
    this.#lowestSpared = Math.min(this.#lowestSpared, rank)
    const isOverdue = batch.request.isUrgent && this.#spared >= URGENT_SPARED_MAX
    this.#urgentRankMax = isOverdue ? this.#lowestSpared : Math.min(this.#urgentRankMax, rank)
    this.#rankMax = Math.min(this.#rankMax, rank)
    this.#spared += 1
    if (rank > Math.max(this.#rankMax, this.#urgentRankMax)) return
    this.#spared = 0
    this.#lowestSpared = Infinity
    batch.add(Uint8Array.from(entry.key), entry.version, bytesFreedBy(entry))
  }

  /** If all keys are in use, the next revolution takes the least used ones. Otherwise constant reads could keep the database full. */
  #endRevolution(): void {
    const foundNone = this.#lowestInRevolution === Infinity
    this.#isEmpty = foundNone && !this.#hasNewCandidate
    this.#hasNewCandidate = false
    this.#firstKeys = null
    this.#rankMax = foundNone ? ranks.unused : this.#lowestInRevolution
    this.#urgentRankMax = ranks.unused
    this.#lowestInRevolution = Infinity
    this.#isListed ||= this.#list !== null && this.#rowsInRevolution > SPARSE_ROWS * this.#list.size
    this.#rowsInRevolution = 0
    if (this.#isListed) this.#list?.sort()
    else this.#list = new CandidateList()
  }
}

/** The pages of a collection go with its head. */
function bytesFreedBy({ key, value }: StagedEntry): number {
  const pageBytes = value.type === 'bytes' ? (decodeCollectionHeader(value.bytes)?.pageBytes ?? 0) : 0
  return key.length + valueLength(value) + ENTRY_OVERHEAD_BYTES + pageBytes
}
