// The server-side state of one connection's near cache: its holders and its unconfirmed invalidations.
import type { GroupId, NearNotice } from '@quorate/protocol'
import { Holder, type HolderClient } from './holder.ts'
import type { NearClients } from './near-clients.ts'
import type { Invalidation, InvalidationTimer } from './invalidation.ts'

/** A connection with more than 1 MiB unsent gets no grants, because that backlog would delay its invalidations. */
const UNSENT_BYTES_MAX = 1_048_576

/** A client's connection, as near caches use it. */
export interface NearConnection {
  /** The client's remote address and the name of its token. */
  readonly address: string
  readonly token: string | null
  /** The underlying connection, used to check the size of its send buffer. */
  readonly wire: { readonly bufferedBytes: number }
  /** Queues the notice after all replies that were made so far. Does nothing once the connection is closed. */
  notify(notice: NearNotice): void
}

export class NearClient implements HolderClient {
  readonly connection: NearConnection
  /** Number of calls to `endHolders`. A read gets no grant if this value changed while the read was in flight. */
  resetCount = 0
  readonly #all: NearClients
  /** The holders that have not ended. */
  readonly #holders = new Map<GroupId, Holder>()
  /** Unconfirmed invalidations by ascending sequence number. Excludes invalidations that had already expired when they were sent. */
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
   * False if the client let an invalidation time out and has still not confirmed it. Without this check, a client that keeps reading but
   * never confirms would delay every write to its keys instead of just the first.
   */
  get isTrusted(): boolean {
    const [oldest] = this.#unconfirmed.values()
    return !this.#isClosed && (oldest === undefined || oldest.invalidation.dueAt > this.#all.now())
  }

  get acceptsGrants(): boolean {
    return this.isTrusted && this.connection.wire.bufferedBytes <= UNSENT_BYTES_MAX
  }

  /** Returns the client's holder for this shard, creating it with the leader's invalidation timer if necessary. */
  holderAt(group: GroupId, timer: InvalidationTimer): Holder {
    const known = this.#holders.get(group)
    if (known !== undefined) return known
    const holder = new Holder(this.#all.randomId(), group, this, timer)
    this.#holders.set(group, holder)
    this.#all.register(holder, this)
    return holder
  }

  /**
   * Renews a holder after a read has confirmed that this node leads its shard. `renewal` is the sequence number of the client's request.
   */
  renew(holder: Holder, renewal: number, leaderTime: number): void {
    if (holder.hasEnded || !this.isTrusted) return
    holder.renew(this.#all.now())
    this.connection.notify({ type: 'renewed', renewal, holder: holder.id, leaderTime })
  }

  /** Completes all invalidations up to this sequence number. Returns false if the client confirms an invalidation that was never sent. */
  confirm(upTo: number): boolean {
    if (upTo > this.#lastInvalidation) return false
    for (const [number, { invalidation }] of this.#unconfirmed) {
      if (number > upTo) break
      this.#unconfirmed.delete(number)
      invalidation.end()
    }
    return true
  }

  /** Ends a holder and completes its invalidations immediately, because the client reported that it no longer uses the holder's keys. */
  release(holder: Holder): void {
    holder.end()
    for (const [number, sent] of this.#unconfirmed) {
      if (sent.holder !== holder) continue
      this.#unconfirmed.delete(number)
      sent.invalidation.end()
    }
  }

  /** Invalidates all of the client's keys, for example because its token's rights have changed. */
  endHolders(): void {
    this.resetCount += 1
    for (const holder of this.#holders.values()) holder.end()
  }

  /**
   * A closed connection does not confirm invalidations, because the client may not have noticed the close and may still serve cached
   * values.
   */
  closed(): void {
    this.#isClosed = true
    this.endHolders()
  }

  // Implementation of `HolderClient`.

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
