// Watches all keys that one token may read, for the tracking connections of that token at this node.
//
// After the watch has ended, leaders keep their recent changes for five more minutes.
//
// The watch asks for keys without values, because the values of one transaction may not fit into a frame.
import { QuorateError } from '@quorate/client'
import {
  bufferOf,
  compareBytes,
  isTagStateKey,
  type KeyWatch,
  type RawClient,
  startsWith,
} from '@quorate/protocol'
import type { ClientPool } from '../state/client-pool.ts'
import type { ChangedKeys } from './changed-keys.ts'
import { SeenChanges } from './seen-changes.ts'

const TICK_MS = 250
/** An election takes less than these two seconds, so it costs the clients nothing. */
const OUTAGE_TICKS = 8
/** While an outage lasts, the clients drop their keys once a second. */
const REPEAT_TICKS = 4
/** A feed outlives its last listener by five seconds, because many programs reconnect for each request. */
const IDLE_TICKS = 20

export interface ChangeFeedDeps {
  readonly clientPool: Pick<ClientPool, 'acquire' | 'release'>
  /** Returns the prefixes of the stored keys that the token may read. Default: the empty prefix. */
  readonly readablePrefixes?: ((token: string | null) => readonly Uint8Array[]) | undefined
  readonly after: (ms: number, run: () => void) => void
}

export interface FeedListener {
  /** Changes may have been missed, or cannot arrive at present. `isFlushing` is true while a flush of the token runs at this node. */
  missedChanges(isFlushing: boolean): void
  /** No further change will be reported. */
  feedEnded(): void
  /** Called every `TICK_MS`. */
  tick(): void
}

export interface FeedOwner {
  changed(key: Buffer, version: number): void
  ended(): void
}

const ALL_KEYS = [new Uint8Array(0)]

export class ChangeFeed<Listener extends FeedListener> {
  readonly listeners: Set<Listener> = new Set()
  /** The changes that the listeners have heard of, either from a watch or from the result of a write. */
  readonly reported: SeenChanges = new SeenChanges()
  /** Each notes the changes during one large command. */
  readonly recordings: Set<ChangedKeys> = new Set()
  readonly #token: string | null
  readonly #deps: ChangeFeedDeps
  readonly #owner: FeedOwner
  /** Null until the token's client has connected. */
  #client: Pick<RawClient, 'watchKeys'> | null = null
  /** The prefixes as `readablePrefixes` has returned them. */
  #prefixes: readonly Uint8Array[] = []
  /** The prefixes of `#watches`. Invariant: they are sorted, and none begins with another. */
  #watched: readonly Uint8Array[] = []
  #watches: readonly KeyWatch[] = []
  /** True once all of `#watches` have begun. */
  #isReady = false
  /** The number of gaps since the last tick. */
  #gaps = 0
  /** The number of unfinished calls of `aroundFlush`. */
  #flushes = 0
  #outageTicks = 0
  #idleTicks = 0
  #hasEnded = false
  readonly #waiters: { readonly resolve: () => void; readonly reject: (error: unknown) => void }[] = []

  constructor(token: string | null, deps: ChangeFeedDeps, owner: FeedOwner) {
    this.#token = token
    this.#deps = deps
    this.#owner = owner
    this.#connect().catch((error: unknown) => this.#end(error))
    deps.after(TICK_MS, this.#tick)
  }

  /** Returns true if a watch reports the changes of this stored key. A token may also read a few keys outside its prefixes. */
  covers(key: Buffer): boolean {
    const prefix = lastUpTo(this.#watched, key)
    return prefix !== undefined && startsWith(key, prefix) && !isTagStateKey(key)
  }

  /** Resolves when the watches have begun, or have not for so long that it is an outage. Rejects if the feed ends first. */
  async started(): Promise<void> {
    this.#idleTicks = 0
    await this.#untilBegun()
  }

  /**
   * Runs a flush that the watches would report as gaps. A gap that arrived after the flush's reply would invalidate the keys that clients
   * have read since, so new watches begin before this resolves.
   */
  async aroundFlush(flush: () => Promise<unknown>): Promise<void> {
    this.#flushes += 1
    try {
      await flush()
      if (this.#client === null || this.#hasEnded) return
      this.#watch(this.#client, this.#prefixes)
      // The end of the feed is reported to its listeners, and is no failure of the flush.
      await this.#untilBegun().catch(() => undefined)
    } finally {
      this.#flushes -= 1
    }
  }

  async #untilBegun(): Promise<void> {
    if (this.#isReady || this.#outageTicks >= OUTAGE_TICKS) return
    await new Promise<void>((resolve, reject) => void this.#waiters.push({ resolve, reject }))
  }

  async #connect(): Promise<void> {
    // Every client that `connect` returns is also a `RawClient`.
    this.#client = (await this.#deps.clientPool.acquire(this.#token)) as unknown as RawClient
    if (!this.#hasEnded) this.#watch(this.#client, this.#readablePrefixes())
  }

  #readablePrefixes(): readonly Uint8Array[] {
    return this.#deps.readablePrefixes?.(this.#token) ?? ALL_KEYS
  }

  #watch(client: Pick<RawClient, 'watchKeys'>, prefixes: readonly Uint8Array[]): void {
    this.#stopWatches()
    this.#prefixes = prefixes
    this.#watched = withoutOverlap(prefixes)
    const watches = this.#watched.map((prefix) => client.watchKeys(prefix))
    this.#watches = watches
    const failed = (error: unknown): void => (this.#watches === watches ? this.#end(error) : undefined)
    // A watch ends by itself only if its client is closed.
    for (const watch of watches) this.#follow(watch).then(() => failed(closed()), failed)
    Promise.all(watches.map(({ ready }) => ready)).then(
      () => (this.#watches === watches ? this.#begun() : undefined),
      failed,
    )
  }

  async #follow(watch: KeyWatch): Promise<void> {
    for await (const event of watch)
      if ('key' in event) this.#owner.changed(bufferOf(event.key), event.version)
      else this.#gap()
  }

  /**
   * A gap usually hits all watches of a token, which may be over a thousand, and each report goes through all tracked keys. The further
   * gaps of a tick therefore share one report at its end.
   */
  #gap(): void {
    this.#gaps += 1
    if (this.#gaps === 1) this.#missedChanges()
  }

  #begun(): void {
    this.#isReady = true
    // The following report also stands for the gaps of earlier watches.
    this.#gaps = 0
    // A connection that did not wait for this moment may have read a key that has changed since.
    this.#missedChanges()
    for (const { resolve } of this.#waiters.splice(0)) resolve()
  }

  #missedChanges(): void {
    this.reported.clear()
    for (const changed of this.recordings) changed.addAll()
    for (const listener of this.listeners) listener.missedChanges(this.#flushes > 0)
  }

  readonly #tick = (): void => {
    if (this.#hasEnded) return
    this.#idleTicks = this.listeners.size === 0 ? this.#idleTicks + 1 : 0
    if (this.#idleTicks > IDLE_TICKS) return this.#end(closed())
    this.#deps.after(TICK_MS, this.#tick)
    if (this.#gaps > 1) this.#missedChanges()
    this.#gaps = 0
    const prefixes = this.#readablePrefixes()
    if (this.#client !== null && !areEqual(prefixes, this.#prefixes)) this.#watch(this.#client, prefixes)
    const isConnected = this.#isReady && this.#watches.every((watch) => watch.isConnected)
    this.#outageTicks = isConnected ? 0 : this.#outageTicks + 1
    if (this.#outageTicks >= OUTAGE_TICKS && this.#outageTicks % REPEAT_TICKS === 0) {
      this.#missedChanges()
      for (const { resolve } of this.#waiters.splice(0)) resolve()
    }
    for (const listener of this.listeners) listener.tick()
  }

  #stopWatches(): void {
    for (const watch of this.#watches) void watch.return()
    this.#watches = []
    this.#isReady = false
  }

  #end(reason: unknown): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#stopWatches()
    this.#deps.clientPool.release(this.#token)
    this.#owner.ended()
    for (const { reject } of this.#waiters.splice(0)) reject(reason)
    for (const listener of this.listeners) listener.feedEnded()
  }
}

const closed = (): QuorateError => new QuorateError('CLOSED', 'not-done', 'the node is stopping')

const areEqual = (some: readonly Uint8Array[], others: readonly Uint8Array[]): boolean =>
  some.length === others.length && some.every((one, at) => compareBytes(one, others[at] ?? one) === 0)

/** Leaves out each prefix that another covers, because its changes would arrive twice. */
function withoutOverlap(prefixes: readonly Uint8Array[]): Uint8Array[] {
  const kept: Uint8Array[] = []
  for (const prefix of prefixes.toSorted((one, other) => compareBytes(one, other))) {
    const last = kept.at(-1)
    if (last === undefined || !startsWith(prefix, last)) kept.push(prefix)
  }
  return kept
}

/** Returns the last prefix that does not sort after the key. It searches by halves, because a token may have over a thousand prefixes. */
function lastUpTo(sorted: readonly Uint8Array[], key: Buffer): Uint8Array | undefined {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (key.compare(sorted[middle] ?? key) < 0) high = middle
    else low = middle + 1
  }
  return sorted[low - 1]
}
