// Tracks the initial scan of a watch with `current`, and decides which changes that scan makes redundant (docs/internals/watch.md, "Current
// entries").
//
// The client takes records only between pages. After the last page, the client asks each leader for its position again, and emits
// `current` when all streams have reached those positions. From then on a cursor no longer depends on the scan.
import {
  compareBytes,
  type GroupId,
  limits,
  type ScannedEntry,
  slotOf,
  slotOfFilter,
  type WatchedChange,
  type WatchFilter,
} from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import type { ScanPageRequest } from '../scan/page-call.ts'
import type { FetchedPage } from '../scan/scan.ts'
import { ScanProgress } from '../scan/scan-progress.ts'

export class CurrentEntries {
  /** The shards that pages have come from. */
  readonly shards: Set<GroupId> = new Set()
  readonly #filter: WatchFilter
  readonly #progress: ScanProgress
  /** For each slot, the shard's version counter when the scan read the slot's last page; Infinity until then. */
  readonly #finishedAt: Float64Array
  /** The page boundaries that fall inside a slot: the last key and the version of each such page, in order. */
  readonly #ends = new Map<number, { readonly last: Uint8Array; readonly version: number }[]>()
  /** The entries of the latest page that have not been emitted yet, in reverse order. */
  #entries: ScannedEntry[] = []
  #t = 0
  #isDone = false

  constructor(filter: WatchFilter) {
    const slot = slotOfFilter(filter)
    this.#filter = filter
    this.#progress = ScanProgress.within(filter.key, slot === null ? undefined : [slot, slot])
    this.#finishedAt = new Float64Array(slot === null ? limits.slots : 1).fill(Infinity)
  }

  /** Returns a scan that is complete without a page, so that every change is newer. */
  static none(filter: WatchFilter): CurrentEntries {
    const entries = new CurrentEntries(filter)
    entries.#isDone = true
    entries.#finishedAt.fill(-1)
    return entries
  }

  /** Returns the request for the next page, or null if the scan is complete. */
  nextPageRequest(topology: Topology): ScanPageRequest | null {
    const { position } = this.#progress
    if (position === null || this.#isDone) return null
    const { key: prefix, isPrefix } = this.#filter
    // One entry is enough for a single key, because a key sorts before all longer keys that begin with it.
    const limit = isPrefix ? limits.scanEntries : 1
    return {
      prefix,
      slot: position.slot,
      sectionFor: (group) => ({
        group,
        slots: this.#progress.of(group, topology),
        after: position.after,
        prefix,
        limit,
      }),
    }
  }

  addPage({ page: { entries, next }, section, t, version }: FetchedPage): void {
    const { key, isPrefix } = this.#filter
    this.shards.add(section.group)
    this.#t = t
    this.#entries = entries.filter((entry) => isPrefix || entry.key.length === key.length).toReversed()
    this.#isDone = !isPrefix
    this.#progress.advance(section.slots, next)
    const finishedAt = this.#finishedAt
    if (finishedAt.length === 1) {
      if (this.#isDone || this.#progress.position === null) finishedAt[0] = version
    } else {
      for (let slot = 0; slot < (next?.slot ?? limits.slots); slot += 1)
        if (((section.slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0) finishedAt[slot] = version
    }
    if (next === null || next.after.length === 0) return
    const ends = this.#ends.get(next.slot) ?? []
    ends.push({ last: next.after, version })
    this.#ends.set(next.slot, ends)
  }

  /** Takes the next entry of the newest page, with the log time at which it was read. */
  take(): { readonly entry: ScannedEntry; readonly t: number } | null {
    const entry = this.#entries.pop()
    return entry === undefined ? null : { entry, t: this.#t }
  }

  /**
   * Whether the change is newer than the page that covered its key. False if the scan has not reached the key yet, because a later page
   * will include the change.
   */
  isNewerThanScan({ key, version }: WatchedChange): boolean {
    const slot = slotOf(key)
    const end = this.#ends.get(slot)?.find(({ last }) => compareBytes(key, last) <= 0)
    return version > (end?.version ?? this.#finishedAt[this.#finishedAt.length === 1 ? 0 : slot] ?? Infinity)
  }
}
