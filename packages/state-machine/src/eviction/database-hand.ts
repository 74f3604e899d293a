/**
 * Chooses the victims of a pinned database that has an eviction policy (docs/internals/eviction.md, "Databases with a policy"). It is the
 * hand of a clock over the database's keys, in key order. The host reads the page that `nextPage` describes, and passes it to `examine`.
 * If few keys are evictable, the hand remembers them. The host then looks up `nextKeys` instead, and calls `examineKeys`.
 *
 * A page has up to 2,048 rows, and is merged with the slot's changes since the last checkpoint. The hand lowers each use counter, and
 * ranks the key. An unused key is `recent` if it was written during this revolution, or among the last n/2 versions of the shard if the
 * policy covers n keys. Versions are stored, so the newest keys are also spared after a restart. `RankThreshold` decides which ranks are
 * evicted, and `CandidateList` whether the hand reads pages or looks up keys.
 */
import {
  type EvictionPolicy,
  mayEvictBy,
  pageBytesAt,
  type PinnedDatabase,
  type ProgramEntry,
  type StagedEntry,
  startsWith,
  valueLength,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES } from '../entries/entry.ts'
import type { CopiedPage, CopyRequest } from '../reads/shard-copy.ts'
import { CandidateList } from './candidate-list.ts'
import { isKeptAt } from './kept-entries.ts'
import { ranks, RankThreshold } from './rank-threshold.ts'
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

const noKey: Uint8Array = new Uint8Array(0)

export class DatabaseHand {
  readonly #rules: DatabaseRules
  readonly #deps: DatabaseHandDeps
  readonly #threshold = new RankThreshold()
  readonly #list = new CandidateList()
  /** The last key that was examined, or empty before a revolution. */
  #after = noKey
  /** The shard's version when this revolution began. */
  #versionAtStart = 0
  /**
   * `written` if an evictable key has been written during this revolution, possibly behind the hand. `none` if a whole revolution has found
   * no evictable key, and none has been written since it began.
   */
  #evictable: 'unknown' | 'written' | 'none' = 'unknown'
  /** True if the last page had few victims, so that the next one should be large. */
  #isSkipping = false
  /** True if this revolution has passed over a kept key that the policy could evict. */
  #hasSparedKey = false
  /** True after a revolution that found nothing but kept keys, until another key appears or the database has room. They are not spared then. */
  #isOnlyKeptLeft = false

  constructor(rules: DatabaseRules, deps: DatabaseHandDeps) {
    this.#rules = rules
    this.#deps = deps
  }

  /** True if the database is known to have no evictable key. */
  get isExhausted(): boolean {
    return this.#evictable === 'none' || this.#deps.countCandidates() === 0
  }

  /** True between two revolutions. */
  get isAtStart(): boolean {
    return this.#after.length === 0
  }

  /** Called when the policy begins to allow the eviction of a key, which may still be a lock. */
  addCandidate(key: Uint8Array): void {
    if (this.#isLock(key)) return
    this.#evictable = 'written'
    this.#list.add(key)
  }

  /** Called when the database has room again. */
  rest(): void {
    this.#isOnlyKeptLeft = false
  }

  /** Frees the list. The shard goes on calling `addCandidate` until the database gets another hand, which may never happen. */
  stop(): void {
    this.#list.drop()
  }

  /** Returns the keys to look up, or null if the host must read `nextPage`. */
  nextKeys(batch: VictimBatch): readonly Uint8Array[] | null {
    if (this.#list.omitsKeys && !this.#spares(batch)) {
      // The keys that the list has left out may all lie behind the hand.
      this.#hasSparedKey = true
      this.#list.drop()
    }
    return this.#list.isInUse ? this.#list.keysAfter(this.#after, LISTED_KEYS) : null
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
    let isLast = this.#list.isInUse && keys.length < LISTED_KEYS
    for (const key of keys) {
      const found = peek(key)
      if (found === undefined) {
        isLast = false
        break
      }
      after = key
      const entry = found === null ? null : { ...found, key }
      if (entry !== null && (!entry.pinned || this.#mayEvict(entry))) entries.push(entry)
      else this.#list.delete(key)
    }
    const next = isLast ? null : { slot: this.#rules.database.slot, after }
    this.examine({ entries, next }, batch, lastVersion)
  }

  nextPage({ count }: VictimRequest): CopyRequest {
    const { slot, prefix } = this.#rules.database
    const limit = Math.min(PAGE_ROWS.max, this.#isSkipping ? Infinity : Math.max(PAGE_ROWS.min, 3 * count))
    const after = this.#after
    return {
      slots: [slot],
      after,
      prefix,
      limit,
      bytesMax: PAGE_BYTES,
      values: true,
      areViews: true,
      isFlushed: false,
    }
  }

  /** Adds the page's victims to the batch, and moves the hand past the keys that it has examined. `lastVersion` is that of the shard. */
  examine({ entries, next }: CopiedPage, batch: VictimBatch, lastVersion: number): void {
    if (this.isAtStart) this.#versionAtStart = lastVersion
    const { isUrgent } = batch.request
    this.#threshold.beginPage(isUrgent)
    // Each write has a version of its own, so the first bound covers at most half of the candidates. Without the second, a revolution would
    // never end while new keys arrive in ascending order, as timestamps do.
    const recentAfter = Math.min(lastVersion - this.#deps.countCandidates() / 2, this.#versionAtStart)
    for (const entry of entries as readonly StagedEntry[]) {
      this.#list.countRow()
      // An overwrite can pin an entry without a call of `addCandidate`, so the list keeps the entries that are not pinned too.
      if (!entry.pinned) this.#list.add(entry.key)
      if (!this.#mayEvict(entry)) continue
      const kept = isKept(entry)
      if (!kept) this.#isOnlyKeptLeft = false
      else if (this.#spares(batch)) {
        this.#list.omit(entry.key)
        this.#hasSparedKey = true
        continue
      }
      this.#list.add(entry.key)
      if (
        !this.#threshold.skips(isUrgent) &&
        this.#threshold.evicts(this.#rankOf(entry, recentAfter), isUrgent)
      )
        batch.add(Uint8Array.from(entry.key), entry.version, bytesFreedBy(entry), kept)
      if (!batch.isFull) continue
      this.#after = Uint8Array.from(entry.key)
      this.#isSkipping = false
      return
    }
    this.#isSkipping = batch.victims.length === 0 || this.#threshold.isSampling
    this.#after = next === null ? noKey : Uint8Array.from(next.after)
    if (next === null) this.#endRevolution()
  }

  /** An entry that is not pinned does not count against the database. Pages and owner records lie outside its prefix. */
  #mayEvict(entry: StagedEntry): boolean {
    return entry.pinned && mayEvictBy(this.#rules.policy, entry) && !this.#isLock(entry.key)
  }

  #spares(batch: VictimBatch): boolean {
    return batch.sparesKept && !this.#isOnlyKeptLeft
  }

  #isLock(key: Uint8Array): boolean {
    return this.#rules.lockPrefixes.some((prefix) => startsWith(key, prefix))
  }

  #rankOf({ key, version }: StagedEntry, recentAfter: number): number {
    if (this.#rules.isTracked(key)) return ranks.tracked
    const uses = this.#deps.age(key)
    return uses > 0 || version > recentAfter ? ranks.recent + uses : ranks.unused
  }

  #endRevolution(): void {
    const mayHaveOthers = this.#threshold.hasSeenKey || this.#evictable === 'written'
    const hasKeptKey = this.#hasSparedKey || this.#list.omitsKeys
    this.#evictable = mayHaveOthers || hasKeptKey ? 'unknown' : 'none'
    this.#isOnlyKeptLeft ||= hasKeptKey && !mayHaveOthers
    this.#hasSparedKey = false
    this.#threshold.endRevolution()
    this.#list.endRevolution()
  }
}

const isKept = ({ entryClass, value, expiresAt }: StagedEntry): boolean =>
  value.type === 'bytes'
    ? isKeptAt(entryClass, value.bytes, 0, value.bytes.length, expiresAt)
    : entryClass === 'kept'

/** The pages of a collection go with its head. */
function bytesFreedBy({ key, value }: StagedEntry): number {
  const pageBytes = value.type === 'bytes' ? pageBytesAt(value.bytes) : 0
  return key.length + valueLength(value) + ENTRY_OVERHEAD_BYTES + pageBytes
}
