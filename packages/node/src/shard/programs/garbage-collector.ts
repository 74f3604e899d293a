// Frees the pages of collections that were deleted, overwritten, expired or evicted (docs/internals/collections.md, "Garbage collection").
//
// The collector reads the owner record. If the key in it holds no live head with that id, and no restore protects the pages, it marks the
// record as dead. It then finds the pages by their prefix, and deletes them in steps, the owner record with the last ones.
//
// Apply reports each paged head that disappears and each new owner record. The collector also examines all owner records after an
// election, when slots arrive, and every ten minutes. A flag in the checkpoint says whether the shard has ever had a live collection with
// pages. Other shards have no collector, unless they have received slots, which may bring a half-deleted collection.
import {
  collectionIdOf,
  isCollectionKey,
  isOwnerKey,
  isPinnedDatabaseSlot,
  OWNER_PREFIX,
  ownerKey,
  pagePrefix,
  slotOf,
} from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import { type GarbageCandidate, isServed, keyName, type ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import { type MovingShard, allSlots, noKey } from '../moving-shard.ts'
import {
  type CollectorHost,
  type CollectorStep,
  deleteRows,
  markIfDead,
  STEP_BYTES,
} from './collector-steps.ts'
import type { ReplyTable } from './large/reply-table.ts'
import type { ProgramQueue } from './program-queue.ts'

/** The maximum number of rows in one search step or one deletion. */
const ROWS = 256
/** The sizes of a collection's pages are unknown until the first deletion, which therefore asks for fewer rows. */
const FIRST_ROWS = 32
const SEARCH_SLOTS = 256
/** This many collections are handled at a time, so that they share log entries. */
const WORKERS = 64
/** The pause between two steps of a search or a deletion, which leaves the shard to its clients. */
const PAUSE_MS = 5
const RETRY_MS = 100
/** Apply reports all garbage to the leader, so the regular search is only a safeguard. */
const SEARCH_INTERVAL_MS = 600_000
/** The estimated work of a step for each row, in microseconds. */
const ROW_WORK = 10
const BYTES_PER_WORK = 512

export interface GarbageCollectorDeps {
  readonly host: Pick<ReplicaHost, 'timers'>
  readonly replica: Replica<ShardState>
  readonly moving: Pick<MovingShard, 'versions'>
  readonly queue: Pick<ProgramQueue, 'add'>
  readonly replies: Pick<ReplyTable, 'isComplete' | 'isDropped' | 'freed'>
  /** Called when `garbageBytes` has fallen although nothing was freed. */
  readonly overestimated: () => void
}

interface Candidate {
  readonly slot: number
  readonly id: Uint8Array
  readonly pinned: boolean
  /** The bytes that this candidate contributes to `garbageBytes`, or if it is pinned, to the garbage of its slot. */
  bytes: number
}

export const ofUnknownSize = (slot: number, id: Uint8Array): GarbageCandidate => ({
  slot,
  id,
  bytes: 0,
  pinned: false,
})

/** A collector lives for one term of a leader. The next leader finds the unfinished work by a search. */
export class GarbageCollector {
  /** The size of the evictable pages that are about to be freed. */
  garbageBytes = 0
  readonly #deps: GarbageCollectorDeps
  /** The candidates that no worker has taken yet, by the name of their owner record. */
  readonly #candidates = new Map<string, Candidate>()
  /** The slots that wait for a search. */
  readonly #unsearched = new Set<number>()
  /** The size of the pinned pages that are about to be freed, by slot. */
  readonly #pinnedBytes = new Map<number, number>()
  /** The candidates that may be garbage of unknown size: those that a first search has found, and those that were found dead. */
  readonly #unmeasured = new Set<Candidate>()
  readonly #timers = new Set<Timer>()
  #workers = 0
  #isSearching = false
  /** True while the search includes slots that this leader has never searched, which may hold garbage that apply did not report to it. */
  #isFirstSearch = false
  #isStopped = false

  constructor(deps: GarbageCollectorDeps) {
    this.#deps = deps
    this.search(allSlots)
    this.#spawn(this.#searchRegularly())
  }

  /** Returns an upper bound on the size of the slot's pinned pages that are about to be freed. */
  pinnedGarbageBytes(slot: number): number {
    if (this.#isFirstSearch) return Infinity
    for (const candidate of this.#unmeasured) if (candidate.slot === slot) return Infinity
    return this.knownPinnedGarbageBytes(slot)
  }

  /** Like `pinnedGarbageBytes`, but leaves out the garbage of unknown size. */
  knownPinnedGarbageBytes(slot: number): number {
    return this.#pinnedBytes.get(slot) ?? 0
  }

  /** The size of the pinned pages outside the databases that are about to be freed. */
  get lockGarbageBytes(): number {
    let sum = 0
    for (const [slot, bytes] of this.#pinnedBytes) if (!isPinnedDatabaseSlot(slot)) sum += bytes
    return sum
  }

  add({ slot, id, bytes, pinned }: GarbageCandidate, isUnmeasured = false): void {
    // The rows of an arriving slot are found by a search once it is served.
    if (!this.#serves(slot)) return
    const name = keyName(ownerKey(slot, id))
    const known = this.#candidates.get(name)
    if (known !== undefined && known.bytes >= bytes) return
    if (known !== undefined) this.#forget(known)
    const candidate = { slot, id, pinned, bytes: 0 }
    this.#count(candidate, bytes)
    this.#candidates.set(name, candidate)
    if (isUnmeasured) this.#unmeasured.add(candidate)
    if (this.#workers < WORKERS) this.#spawn(this.#work())
  }

  /** Examines every owner record in slots that are new to this leader. */
  search(slots: readonly number[]): void {
    this.#isFirstSearch ||= slots.length > 0
    this.#search(slots)
  }

  #search(slots: readonly number[]): void {
    for (const slot of slots) this.#unsearched.add(slot)
    if (!this.#isSearching && this.#unsearched.size > 0) this.#spawn(this.#searchAll())
  }

  /** Stops all tasks by cancelling their timers, so that a paused task never resumes. */
  stop(): void {
    this.#isStopped = true
    for (const timer of this.#timers) timer.cancel()
  }

  #count(candidate: Candidate, bytes: number): void {
    const { slot, pinned } = candidate
    candidate.bytes += bytes
    if (pinned) this.#pinnedBytes.set(slot, (this.#pinnedBytes.get(slot) ?? 0) + bytes)
    else this.garbageBytes += bytes
  }

  #forget(candidate: Candidate): void {
    this.#unmeasured.delete(candidate)
    this.#count(candidate, -candidate.bytes)
  }

  async #searchRegularly(): Promise<void> {
    for (;;) {
      await this.#pause(SEARCH_INTERVAL_MS)
      this.#search(allSlots)
    }
  }

  async #searchAll(): Promise<void> {
    this.#isSearching = true
    while (this.#unsearched.size > 0) {
      const { state } = this.#deps.replica
      const slots = [...this.#unsearched]
        .filter((slot) => this.#serves(slot) && state.slotContent(slot).count > 0)
        .toSorted((left, right) => left - right)
      this.#unsearched.clear()
      for (let at = 0; at < slots.length; at += SEARCH_SLOTS)
        await this.#searchIn(slots.slice(at, at + SEARCH_SLOTS))
    }
    this.#isSearching = this.#isFirstSearch = false
  }

  async #searchIn(all: readonly number[]): Promise<void> {
    for (
      let range: { slots: readonly number[]; after: Uint8Array } | null = { slots: all, after: noKey };
      range !== null;
    ) {
      do await this.#pause(PAUSE_MS)
      while (this.#candidates.size > ROWS)
      const page: Awaited<ReturnType<MovingShard['versions']>> = await this.#deps.moving.versions({
        ...range,
        prefix: OWNER_PREFIX,
        limit: ROWS,
      })
      if (page === null) return
      for (const { key } of page.entries)
        if (isOwnerKey(key)) this.add(ofUnknownSize(slotOf(key), collectionIdOf(key)), this.#isFirstSearch)
      const { next } = page
      range = next && { slots: all.filter((slot) => slot >= next.slot), after: next.after }
    }
  }

  async #work(): Promise<void> {
    this.#workers += 1
    await this.#pause(PAUSE_MS)
    for (const [name, candidate] of this.#candidates) {
      this.#candidates.delete(name)
      while (this.#serves(candidate.slot) && !(await this.#collect(candidate))) await this.#pause(RETRY_MS)
      const isOverestimate = candidate.bytes > 0
      this.#forget(candidate)
      if (isOverestimate) this.#deps.overestimated()
    }
    this.#workers -= 1
  }

  /** Resolves with false if it must be tried again. */
  async #collect(candidate: Candidate): Promise<boolean> {
    const { slot, id } = candidate
    const verdict = await this.#run(candidate, (host) => markIfDead(host, id, this.#deps.replies))
    if (typeof verdict === 'number' && verdict < SEARCH_INTERVAL_MS)
      this.#spawn(this.#pause(verdict).then(() => this.add(ofUnknownSize(slot, id))))
    if (verdict !== 'dead') return verdict !== null
    if (candidate.bytes === 0) this.#unmeasured.add(candidate)
    const { moving, replica } = this.#deps
    const { epoch } = replica.state.slotOwner(slot)
    const prefix = pagePrefix(slot, id)
    for (let [after, limit] = [noKey, FIRST_ROWS]; ;) {
      const page = await moving.versions({ slots: [slot], after, prefix, limit })
      // If the slot has moved to another shard and back in the meantime, the search may have missed pages.
      if (page === null || !this.#serves(slot) || replica.state.slotOwner(slot).epoch !== epoch) return false
      const keys = page.entries.map(({ key }) => key).filter((key) => isCollectionKey(key))
      // The owner record goes last, so that the next leader can still find the other pages.
      if (page.next === null) keys.push(ownerKey(slot, id))
      const freed = await this.#run(candidate, (host) => deleteRows(host, keys))
      if (freed === null) return false
      this.#count(candidate, -Math.min(freed.bytes, candidate.bytes))
      if (freed.rows < keys.length) after = keys[freed.rows - 1] ?? after
      else if (page.next === null) return true
      else after = page.next.after
      // The leader fetches all rows that a step asks for, so ask only for as many as the step is likely to delete.
      if (freed.bytes > 0) limit = Math.min(ROWS, Math.ceil((freed.rows * STEP_BYTES) / freed.bytes))
      await this.#pause(PAUSE_MS)
    }
  }

  /** Runs a step as a program. Resolves with its finding once its effects are applied, or with null if that is not certain. */
  #run<Finding>(
    { slot, id }: Candidate,
    step: (host: CollectorHost) => CollectorStep<Finding>,
  ): Promise<Finding | null> {
    if (this.#isStopped) return Promise.resolve(null)
    return new Promise((resolve) => {
      let last: Finding | null = null
      let freedBytes = 0
      const failed = (): void => resolve(null)
      this.#deps.queue.add({
        attempt: null,
        slot,
        run: (host) => {
          const { effects, finding, bytes = 0 } = step(host)
          last = finding
          freedBytes = bytes
          return {
            effects,
            reply: noKey,
            removesFirst: true,
            work: ROW_WORK * (2 + effects.length) + bytes / BYTES_PER_WORK,
          }
        },
        requester: {
          answers: ([answer]) => {
            if (answer?.type === 'refused') return failed()
            // This cannot wait for the promise, because admission would meanwhile take the freed bytes for free space of the entries.
            this.#deps.replies.freed(slot, id, freedBytes)
            resolve(last)
          },
          refused: failed,
          open: failed,
        },
      })
    })
  }

  #serves(slot: number): boolean {
    return isServed(this.#deps.replica.state.slotOwner(slot).state)
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return
      const timer = this.#deps.host.timers.after(ms, () => {
        this.#timers.delete(timer)
        resolve()
      })
      this.#timers.add(timer)
    })
  }

  #spawn(task: Promise<void>): void {
    task.catch((error: unknown) => this.#deps.replica.failed(asError(error)))
  }
}
