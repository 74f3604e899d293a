// The lifecycle of one watch: it starts, emits the current entries if requested, emits changes, and restarts after a gap.
import {
  isTagStateKey,
  QuorateError,
  type ScannedEntry,
  slotOfFilter,
  storeOfKey,
  type Value,
  type WatchedChange,
  type WatchFilter,
  withoutWindow,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { namedError } from '../api/named-error.ts'
import type { Key } from '../api/options.ts'
import type { Watch } from '../api/watch.ts'
import { errorOf } from '../calls/failures.ts'
import { isFinal } from '../calls/retry-policy.ts'
import { BACKOFF_MS_MAX } from '../limits.ts'
import { cachePageOf } from '../scan/cache-page.ts'
import type { ScanPageRequest } from '../scan/page-call.ts'
import type { FetchedPage } from '../scan/scan.ts'
import type { TagDependency } from '../tags/tag-scope.ts'
import { decodedKey, type OnUnreadable, reportUnreadable } from '../api/unreadable.ts'
import { CurrentEntries } from './current-entries.ts'
import { clusterHash, type Cursor, cursorText, type ShardCursor } from './cursor.ts'
import { type AnyWatchEvent, type GoneChange, goneEvent, setEvent } from './events.ts'
import { InvalidatedEntries } from './invalidated-entries.ts'
import { MergedStreams, shardsIn } from './merged-streams.ts'
import type { ShardStream, StreamOwner, StreamDeps } from './shard-stream.ts'
import { StreamAligner } from './stream-aligner.ts'

/** How often an otherwise idle watch checks the shard map. */
const POLL_MS = 1_000
/** The maximum number of stream records processed between two scan pages, so that busy keys cannot starve the scan. */
const RECORDS_BETWEEN_PAGES = 4_000

export interface WatchRunDeps extends StreamDeps {
  readonly page: (spec: ScanPageRequest, signal: AbortSignal) => Promise<FetchedPage>
  /** Opens a watch of the keys of a tag scope's state. */
  readonly watchState: (prefix: string) => Watch
  /** Called once, when the watch has ended. */
  readonly ended: (run: WatchRun) => void
}

export interface WatchSpec {
  readonly filter: WatchFilter
  readonly current: boolean
  readonly cursor: Cursor | null
  readonly keyOf: (key: Uint8Array) => Key
  readonly entries: {
    /** Decodes a value. Returns undefined for a `getOrSet` placeholder. */
    valueOf(key: Uint8Array, value: Value): unknown
    /** Whether the entry's tags allow showing it. */
    isVisible(entry: ScannedEntry, t: number): boolean | Promise<boolean>
    dependencyOf?(entry: ScannedEntry, t: number): TagDependency | null
  }
  readonly showsTagState: boolean
  readonly isCacheOnly: boolean
  /** Handles a current entry that cannot be decoded. If undefined, such an entry ends the watch. */
  readonly onUnreadableEntry: OnUnreadable
  /** Handles a change that cannot be decoded. If undefined, such a change ends the watch. */
  readonly onUnreadableChange: OnUnreadable
}

type Resolvers<T> = { readonly resolve: (value: T) => void; readonly reject: (error: unknown) => void }

/**
 * The scan that emits existing entries before the `current` event. No stream record is consumed while a page is in flight, because the page
 * might be older than a change that was dropped as redundant.
 */
interface Scan {
  readonly entries: CurrentEntries
  readonly abort: AbortController
  isFetching: boolean
  /** The number of stream records consumed since the last page. */
  passed: number
  /** True once all pages have arrived and the streams are catching up with them. */
  isCatchingUp: boolean
}

const scanOf = (entries: CurrentEntries): Scan => ({
  entries,
  abort: new AbortController(),
  isFetching: false,
  passed: 0,
  isCatchingUp: false,
})

/** A tagged entry that was taken from a stream or the scan, but not emitted yet. No later event may overtake it. */
interface HeldEntry {
  readonly entry: ScannedEntry
  readonly t: number
  readonly onUnreadable: OnUnreadable
  state: 'checking' | 'failed' | 'visible' | 'hidden'
}

export class WatchRun implements Watch<unknown, Key>, StreamOwner {
  readonly ready: Promise<void>
  readonly filter: WatchFilter
  readonly #spec: WatchSpec
  readonly #deps: WatchRunDeps
  /** Null once `ready` is settled. */
  #readiness: Resolvers<void> | null = null
  /** The cursor from which the streams will resume once a shard map is available. */
  #resumeCursor: Cursor | null
  /** Null while there is no shard map, while waiting to retry, and after the watch has ended. */
  #streams: MergedStreams | null = null
  /** Non-null while a watch without a cursor is still finding a consistent starting position across its shards. */
  #aligner: StreamAligner | null = null
  #scan: Scan | null = null
  #held: HeldEntry | null = null
  /** Null unless an entry with tags or a stale window was delivered since the start or the last gap. */
  #tagged: InvalidatedEntries | null = null
  /** The cursor from before the held entry was taken, because a cursor must not pass an undelivered change. */
  #cursorBeforeHeld: () => string = () => ''
  /** Whether to emit a `gap` as soon as the new streams are ready. */
  #hasGap = false
  /** True if a stream was lost but the rest of the current batch has to be emitted first, because a gap must not split a `transact`. */
  #isLost = false
  #mapEpoch = 0
  #timer: Timer | null = null
  /** Pending calls to `next`. */
  readonly #pendingReads: Resolvers<IteratorResult<AnyWatchEvent>>[] = []
  #end: { error: unknown } | 'done' | null = null
  /** The final cursor, saved when the watch ends. */
  #lastCursor: string | null = null

  constructor(spec: WatchSpec, deps: WatchRunDeps) {
    this.#spec = spec
    this.#deps = deps
    this.filter = spec.filter
    this.#resumeCursor = spec.cursor
    this.ready = new Promise((resolve, reject) => (this.#readiness = { resolve, reject }))
    // Avoid an unhandled rejection. Most programs only iterate, and the iteration throws the same error.
    this.ready.catch(() => undefined)
  }

  get isNew(): boolean {
    return this.#readiness !== null
  }

  get isConnected(): boolean {
    return this.#aligner === null && this.#streams?.isConnected === true
  }

  get cursor(): string {
    return this.#lastCursor ?? (this.#held === null ? this.#snapshotCursor() : this.#cursorBeforeHeld)()
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<IteratorResult<AnyWatchEvent>> {
    return new Promise((resolve, reject) => {
      this.#pendingReads.push({ resolve, reject })
      this.#serve()
    })
  }

  async return(): Promise<IteratorResult<AnyWatchEvent>> {
    this.stop(new QuorateError('ABORTED', 'not-done', 'the watch was ended before it was ready'))
    return { done: true, value: undefined }
  }

  /** See `KindWatch`. The watch must be ready. */
  requestCurrent(): void {
    this.#scan ??= scanOf(CurrentEntries.none(this.filter))
    this.#serve()
  }

  /** Ends the iteration without an error. `ready` rejects with `reason` unless it has resolved. */
  stop(reason: unknown): void {
    this.#finish('done', reason)
  }

  /** Starts the streams if there are none, and keeps them in sync with the shard map. */
  readonly poll = (): void => {
    if (this.#end !== null) return
    const { topology, links } = this.#deps
    if (links.replaced !== null) return this.failed(errorOf(links.replaced, 'not-done'))
    const { map } = topology
    this.#schedulePoll(map === null ? BACKOFF_MS_MAX : POLL_MS)
    if (map === null) {
      if (!links.isAccessDenied) return links.refresh.request()
      return this.failed(
        new QuorateError('NOT_ALLOWED', 'not-done', links.lastFailure?.message ?? 'not allowed'),
      )
    }
    const isNewMap = map.epoch !== this.#mapEpoch
    this.#mapEpoch = map.epoch
    const streams = this.#streams
    if (streams === null) return this.#begin()
    if (this.#aligner === null) {
      if (!streams.follow(map)) return this.lost()
    } else if (isNewMap && this.#shardsNow().join() !== streams.all.map(({ group }) => group).join()) {
      this.#stopStreams()
      return this.#begin()
    }
    this.#advance()
  }

  // Callbacks from the streams (`StreamOwner`).

  streamUpdated(stream: ShardStream): void {
    this.#streams?.streamUpdated(stream)
    this.#advance()
  }

  lost(): void {
    const wasStarting = this.#aligner !== null
    this.#isLost = !wasStarting && this.#streams?.hasChangeInBatch === true
    if (this.#isLost) return
    this.#stopStreams()
    if (!wasStarting) {
      this.#hasGap = true
      return this.#begin()
    }
    // The watch was still starting, so no `gap` is needed. The map most likely predates a slot move, so refresh it and retry.
    this.#deps.links.refresh.request()
    this.#schedulePoll(BACKOFF_MS_MAX)
  }

  failed(thrown: unknown): void {
    const error = this.#named(thrown)
    this.#finish({ error }, error)
  }

  #named(error: unknown): unknown {
    // The error of an unreadable entry already has the key of that entry.
    if (error instanceof QuorateError && error.operation === 'watch') return error
    return namedError(error, 'watch', this.#spec.keyOf(this.#spec.filter.key))
  }

  #begin(): void {
    const { topology } = this.#deps
    const resumeCursor = this.#resumeCursor
    this.#resumeCursor = null
    // A watch without `current` still emits the changes since the cursor, after this gap.
    this.#hasGap ||= resumeCursor?.hasTaggedEntries === true
    if (
      resumeCursor !== null &&
      !(this.#hasGap && this.#spec.current) &&
      resumeCursor.shards.length > 0 &&
      resumeCursor.cluster === clusterHash(topology.clusterId)
    ) {
      this.#streams = new MergedStreams(resumeCursor.shards, this.#deps, this)
      return this.poll()
    }
    this.#hasGap ||= resumeCursor !== null
    const now = (group: number): ShardCursor => ({ group, knownAt: topology.epoch, origin: { type: 'now' } })
    const shards = this.#shardsNow().map(now)
    if (shards.length === 0) return this.#deps.links.refresh.request()
    this.#streams = new MergedStreams(shards, this.#deps, this)
    this.#aligner = new StreamAligner(this.#streams)
  }

  #shardsNow(): number[] {
    const { topology } = this.#deps
    const slot = slotOfFilter(this.filter)
    if (slot !== null) return [topology.groupOf(slot)].filter((group) => group !== 0)
    return topology.map === null ? [] : shardsIn(topology.map)
  }

  /** Advances the watch's startup even if `next` has not been called, because a program may await `ready` first. */
  #advance(): void {
    const streams = this.#streams
    if (streams === null) return
    const state = this.#aligner?.advance()
    if (state === 'gap') return this.lost()
    if (state === 'uncovered') this.#deps.links.refresh.request()
    if (state === 'ready') {
      this.#aligner = null
      streams.cursorLog.reset(streams.all.map(({ cursor }) => cursor))
      if (this.#spec.current) this.#scan = scanOf(new CurrentEntries(this.filter))
    }
    if (this.#aligner !== null) return
    if (this.#readiness !== null && streams.all.every(({ head }) => head !== null)) {
      this.#readiness.resolve()
      this.#readiness = null
    }
    this.#serve()
  }

  #serve(): void {
    while (this.#pendingReads.length > 0) {
      const end = this.#end
      if (end !== null) {
        this.#end = 'done'
        if (end === 'done') this.#pendingReads.shift()?.resolve({ done: true, value: undefined })
        else this.#pendingReads.shift()?.reject(end.error)
        continue
      }
      try {
        const value = this.#releaseHeld() ?? (this.#held === null ? this.#nextEvent() : null)
        if (value === null) return
        this.#pendingReads.shift()?.resolve({ done: false, value })
      } catch (error) {
        this.failed(error)
      }
    }
  }

  /** Returns null if there is nothing to emit yet. Propagates errors from `#eventOf`. */
  #nextEvent(): AnyWatchEvent | null {
    const streams = this.#streams
    const scan = this.#scan
    if (streams === null || this.#aligner !== null || scan?.isFetching === true) return null
    if (this.#hasGap) {
      this.#hasGap = false
      this.#tagged?.stop()
      this.#tagged = null
      return { type: 'gap' }
    }
    const invalidated = streams.hasChangeInBatch ? null : (this.#tagged?.take() ?? null)
    if (invalidated !== null) return this.#goneEvent(invalidated)
    this.#cursorBeforeHeld = this.#snapshotCursor()
    for (let next = scan?.entries.take() ?? null; next !== null; next = scan?.entries.take() ?? null) {
      const event = this.#eventOf(next.entry, next.t, this.#spec.onUnreadableEntry)
      if (event !== null || this.#end !== null || this.#held !== null) return event
    }
    for (;;) {
      const isScanDue = scan !== null && scan.passed >= RECORDS_BETWEEN_PAGES && streams.isBetweenBatches
      const hasToBeginAgain = this.#isLost && !streams.hasChangeInBatch
      const taken = hasToBeginAgain ? 'gap' : isScanDue ? null : streams.take()
      if (taken === 'gap') this.lost()
      if (taken === 'gap' || (taken === null && scan === null)) return null
      if (taken === null) {
        const event = scan === null ? null : this.#continueScan(scan, streams)
        if (event !== null || !isScanDue || scan.isFetching) return event
        continue
      }
      const { record, t } = taken
      if (scan !== null) scan.passed += 1
      if ('slots' in record || scan?.entries.isNewerThanScan(record) === false) continue
      const event = this.#eventOf(record, t, this.#spec.onUnreadableChange)
      if (event !== null || this.#end !== null || this.#held !== null) return event
    }
  }

  /**
   * Requests the next page. After the last page, returns the `current` event once every stream has caught up with the scan, so that later
   * cursors can resume without a scan.
   */
  #continueScan(scan: Scan, streams: MergedStreams): AnyWatchEvent | null {
    scan.passed = 0
    const spec = scan.entries.nextPageRequest(this.#deps.topology)
    if (spec !== null) {
      void this.#fetchPage(scan, spec)
      return null
    }
    const { all } = streams
    if (!scan.isCatchingUp) for (const stream of all) stream.refreshHead()
    scan.isCatchingUp = true
    if (!all.every(({ isAtHead }) => isAtHead)) return null
    if ([...scan.entries.shards].some((group) => streams.awaits(group))) return null
    this.#scan = null
    return { type: 'current' }
  }

  async #fetchPage(scan: Scan, spec: ScanPageRequest): Promise<void> {
    scan.isFetching = true
    try {
      const page = await this.#deps.page(spec, scan.abort.signal)
      scan.entries.addPage(this.#spec.isCacheOnly ? cachePageOf(page) : page)
    } catch (error) {
      if (this.#scan !== scan) return
      if (!(error instanceof QuorateError) || isFinal(error.code)) return this.failed(error)
      // The next poll retries. An immediate retry of a call that fails fast would starve the event loop.
      scan.isFetching = false
      return
    }
    scan.isFetching = false
    this.#serve()
  }

  /** Converts a change to an event. Returns null to skip the change, or to hold it while its tags are checked. */
  #eventOf(
    change: ScannedEntry | WatchedChange,
    t: number,
    onUnreadable: OnUnreadable,
  ): AnyWatchEvent | null {
    if (isTagStateKey(change.key) && !this.#spec.showsTagState) return null
    if (this.#spec.isCacheOnly && storeOfKey(change.key) !== 0) return null
    if ('why' in change) return this.#decode(change, t, onUnreadable)
    const shown = withoutWindow(change, t)
    if (shown === null)
      return 'type' in change
        ? this.#decode({ ...change, type: 'gone', why: 'expired' }, t, onUnreadable)
        : null
    if (shown !== change) return this.#eventOf(Object.assign(shown, { hasWindow: true }), t, onUnreadable)
    const isVisible = this.#spec.entries.isVisible(change, t)
    if (isVisible === true) return this.#decode(change, t, onUnreadable)
    if (isVisible === false) return this.#hide(change, t, onUnreadable)
    this.#held = { entry: change, t, onUnreadable, state: 'checking' }
    void this.#awaitCheck(this.#held, isVisible)
    return null
  }

  async #awaitCheck(held: HeldEntry, isVisible: Promise<boolean>): Promise<void> {
    try {
      held.state = (await isVisible) ? 'visible' : 'hidden'
      this.#serve()
    } catch (error) {
      // The next poll retries, as for a page.
      held.state = 'failed'
      if (!(error instanceof QuorateError) || isFinal(error.code)) this.failed(error)
    }
  }

  /** Returns the event of the held entry, once its check has passed. */
  #releaseHeld(): AnyWatchEvent | null {
    if (this.#held === null || this.#held.state === 'checking') return null
    const { entry, t, onUnreadable, state } = this.#held
    this.#held = null
    if (state === 'failed') return this.#eventOf(entry, t, onUnreadable)
    return state === 'visible' ? this.#decode(entry, t, onUnreadable) : this.#hide(entry, t, onUnreadable)
  }

  /** A write that no read shows still ends the key's previous value. That includes a write of another scope. */
  #hide(entry: ScannedEntry | WatchedChange, t: number, onUnreadable: OnUnreadable): AnyWatchEvent | null {
    if (!('type' in entry) || entry.type === 'gone') return null
    return this.#decode({ ...entry, type: 'gone', why: 'deleted' }, t, onUnreadable)
  }

  /** Throws for an undecodable key or value unless `onUnreadable` is given; that callback may end the watch. */
  #decode(change: ScannedEntry | WatchedChange, t: number, onUnreadable: OnUnreadable): AnyWatchEvent | null {
    try {
      return 'why' in change ? this.#goneEvent(change) : this.#setEvent(change, t)
    } catch (error) {
      reportUnreadable(error, 'watch', decodedKey(change.key, this.#spec.keyOf) ?? change.key, onUnreadable)
      return null
    }
  }

  #setEvent(entry: ScannedEntry, t: number): AnyWatchEvent | null {
    const value = this.#spec.entries.valueOf(entry.key, entry.value)
    if (value === undefined) return null
    const key = this.#spec.keyOf(entry.key)
    this.#tagged?.delete(entry.key)
    const dependency = this.#spec.entries.dependencyOf?.(entry, t) ?? null
    const ttlMs = 'hasWindow' in entry ? entry.expiresAt - t : undefined
    if (dependency !== null || ttlMs !== undefined) {
      const { runtime, watchState } = this.#deps
      const [found, failed] = [() => this.#serve(), (error: unknown) => this.failed(error)]
      this.#tagged ??= new InvalidatedEntries({ timers: runtime.timers, watchState, found, failed })
      this.#tagged.add(entry, dependency, ttlMs)
    }
    return setEvent(key, value, entry, t, this.#snapshotCursor())
  }

  #goneEvent(change: GoneChange): AnyWatchEvent {
    this.#tagged?.delete(change.key)
    return goneEvent(this.#spec.keyOf(change.key), change, this.#snapshotCursor())
  }

  /**
   * Returns a function that lazily serializes the cursor as of this call. A cursor taken before the `current` event, or while a `gap` is
   * pending, resumes with a gap.
   */
  #snapshotCursor(): () => string {
    const { filter } = this
    const resumeCursor = this.#resumeCursor
    if (resumeCursor !== null) return () => cursorText(resumeCursor, filter)
    const isResumable = this.#aligner === null && this.#scan === null && !this.#hasGap
    const shards = isResumable ? this.#streams?.cursorLog.snapshot() : undefined
    const { clusterId } = this.#deps.topology
    const hasTaggedEntries = this.#tagged?.isEmpty === false
    return () =>
      cursorText({ cluster: clusterHash(clusterId), shards: shards?.() ?? [], hasTaggedEntries }, filter)
  }

  #schedulePoll(ms: number): void {
    this.#timer?.cancel()
    this.#timer = this.#deps.runtime.timers.after(ms, this.poll)
  }

  #stopStreams(): void {
    const scan = this.#scan
    this.#streams?.stop()
    this.#streams = null
    this.#aligner = null
    this.#scan = null
    scan?.abort.abort()
  }

  #finish(end: { error: unknown } | 'done', reason: unknown): void {
    if (this.#end !== null) return
    this.#lastCursor = this.cursor
    this.#end = end
    this.#stopStreams()
    this.#tagged?.stop()
    this.#timer?.cancel()
    this.#readiness?.reject(this.#named(reason))
    this.#readiness = null
    this.#deps.ended(this)
    this.#serve()
  }
}
