// The tracking state that all connections of a node share: the tables, a feed for each token, and the redirects.
import type { TurnBudget } from '@quorate/runtime'
import type { Peers } from '../peers/peers.ts'
import { ChangeFeed, type ChangeFeedDeps } from './change-feed.ts'
import { Redirects } from './redirects.ts'
import { SliceQueue } from './slice-queue.ts'
import { nameOfStored } from './stored-keys.ts'
import { PrefixTable, TrackingTable } from './table.ts'
import { evicted, type Tracker } from './tracker.ts'

export interface TrackingStats {
  readonly clients: number
  readonly keys: number
  readonly items: number
  readonly prefixes: number
}

export class NodeTracking {
  readonly table: TrackingTable<Tracker> = new TrackingTable()
  readonly prefixes: PrefixTable<Tracker> = new PrefixTable()
  readonly slices: SliceQueue
  readonly redirects: Redirects
  readonly #feeds = new Map<string | null, ChangeFeed<Tracker>>()

  constructor(peers: Peers, runId: string, budget: TurnBudget) {
    this.slices = new SliceQueue(budget)
    this.redirects = new Redirects(peers, runId)
  }

  get isInUse(): boolean {
    return this.#feeds.size > 0
  }

  get stats(): TrackingStats {
    let clients = 0
    for (const { listeners } of this.#feeds.values()) clients += listeners.size
    return { clients, keys: this.table.keys, items: this.table.items, prefixes: this.prefixes.size }
  }

  limitKeys(keysMax: number): void {
    this.table.keysMax = keysMax
    this.table.evict(evicted)
  }

  /** Starts the token's feed unless it runs. */
  feedOf(token: string | null, deps: ChangeFeedDeps): ChangeFeed<Tracker> {
    const feed: ChangeFeed<Tracker> =
      this.#feeds.get(token) ??
      new ChangeFeed(token, deps, {
        changed: (key, version) => this.#changed(feed, key.toString('latin1'), version),
        ended: () => void this.#feeds.delete(token),
      })
    this.#feeds.set(token, feed)
    return feed
  }

  /** Invalidates all keys of the token's connections at this node, as Redis does after a flush. All others hear of each deleted key. */
  flushed(token: string | null): void {
    for (const tracker of this.#feeds.get(token)?.listeners ?? []) tracker.flushed()
  }

  /** Runs a flush of one log entry for each database, so that the token's connections at this node hear of it only before its reply. */
  async aroundFlush(token: string | null, flush: () => Promise<unknown>): Promise<void> {
    await (this.#feeds.get(token)?.aroundFlush(flush) ?? flush())
  }

  /** Called with the result of a native write through this node, before its reply is sent. */
  wrote(token: string | null, key: Buffer, version: number): void {
    const feed = this.#feeds.get(token)
    if (feed?.covers(key) === true) this.#changed(feed, key.toString('latin1'), version)
  }

  #changed(feed: ChangeFeed<Tracker>, key: string, version: number): void {
    if (feed.reported.take(key, version)) return
    for (const changed of feed.recordings) changed.add(key)
    const readers = [...this.table.readersOf(key), ...this.prefixes.readersOf(nameOfStored(key))]
    // A connection hears only from the feed of its own token, whose watches the shards have allowed.
    const trackers = readers.filter((tracker) => tracker.feed === feed)
    if (trackers.length > 0) feed.reported.add(key, version)
    for (const tracker of trackers) tracker.changed(key, version)
  }
}
