// The near cache at the other end of one connection: its holders, and the invalidations that it has not confirmed yet.
import type { GroupId, NearNotice } from '@quorate/protocol'
import { Holder, type HolderClient } from './holder.ts'
import type { NearClients } from './near-clients.ts'
import type { Invalidation, InvalidationTimer } from './invalidation.ts'

/** A connection with more than 1 MiB unsent gets no grants, because an invalidation would queue after that data. */
const UNSENT_BYTES_MAX = 1_048_576

/** A client's connection, as near caches use it. */
export interface NearConnection {
  /** Where the client connects from, and the name of its token. */
  readonly address: string
  readonly token: string | null
  /** The socket, which reports how many bytes wait to be sent. */
  readonly wire: { readonly bufferedBytes: number }
  /** Queues the notice after all replies that were made so far. Does nothing once the connection is closed. */
  notify(notice: NearNotice): void
}

export class NearClient implements HolderClient {
  readonly connection: NearConnection
  /** How often `endHolders` was called. A read that arrived before a call gets no grant after it. */
  resetCount = 0
  readonly #all: NearClients
  /** The holders that have not ended. */
  readonly #holders = new Map<GroupId, Holder>()
  /** Invalidations that were open when they were sent, and are not confirmed yet; by their numbers, ascending. */
  readonly #unconfirmed = new Map<number, { readonly invalidation: Invalidation; readonly holder: Holder }>()
  #lastInvalidation = 0
  #isClosed = false

  constructor(connection: NearConnection, all: NearClients) {
    this.connection = connection
    this.#all = all
  }

  get holders(): Iterable<Holder> {
    return this.#holders.values()
  }

  /**
   * False while the client has an overdue, unconfirmed invalidation. Otherwise a client that keeps reading but never confirms would delay
   * every write to its keys, not only the first.
   */
  get isTrusted(): boolean {
    const [oldest] = this.#unconfirmed.values()
    return !this.#isClosed && (oldest === undefined || oldest.invalidation.dueAt > this.#all.now())
  }

  get acceptsGrants(): boolean {
    return this.isTrusted && this.connection.wire.bufferedBytes <= UNSENT_BYTES_MAX
  }

  /** Returns the client's holder at this shard. Makes one, with the invalidation timer of the shard's leader, if there is none. */
  holderAt(group: GroupId, timer: InvalidationTimer): Holder {
    const known = this.#holders.get(group)
    if (known !== undefined) return known
    const holder = new Holder(this.#all.randomId(), group, this, timer)
    this.#holders.set(group, holder)
    this.#all.register(holder, this)
    return holder
  }

  /** Renews a holder after a read has confirmed that this node leads its shard. `renewal` is the number of the client's request. */
  renew(holder: Holder, renewal: number, leaderTime: number): void {
    if (holder.hasEnded || !this.isTrusted) return
    holder.renew(this.#all.now())
    this.connection.notify({ type: 'renewed', renewal, holder: holder.id, leaderTime })
  }

  /** Ends the invalidations up to this number. Returns false if the client names an invalidation that was never sent. */
  confirm(upTo: number): boolean {
    if (upTo > this.#lastInvalidation) return false
    for (const [number, { invalidation }] of this.#unconfirmed) {
      if (number > upTo) break
      this.#unconfirmed.delete(number)
      invalidation.end()
    }
    return true
  }

  /** Ends a holder and all its invalidations at once, because the client has released it. */
  release(holder: Holder): void {
    holder.end()
    for (const [number, sent] of this.#unconfirmed) {
      if (sent.holder !== holder) continue
      this.#unconfirmed.delete(number)
      sent.invalidation.end()
    }
  }

  /** Invalidates everything, for example because the rights of the client's token have changed. */
  endHolders(): void {
    this.resetCount += 1
    for (const holder of this.#holders.values()) holder.end()
  }

  /** A closed connection confirms nothing: the program may not have noticed, and still answer from memory. */
  closed(): void {
    this.#isClosed = true
    this.endHolders()
  }

  // The implementation of `HolderClient`.

  invalidation(invalidation: Invalidation, holder: Holder, key: Uint8Array | null): void {
    this.#lastInvalidation += 1
    this.#all.counts.recalls += 1
    if (invalidation.isOpen) this.#unconfirmed.set(this.#lastInvalidation, { invalidation, holder })
    this.connection.notify({ type: 'invalidation', number: this.#lastInvalidation, holder: holder.id, key })
  }

  ended(holder: Holder): void {
    this.#holders.delete(holder.group)
    this.#all.ended(holder)
  }

  delayed(ms: number): void {
    this.#all.delayed(this.connection, ms)
  }
}
