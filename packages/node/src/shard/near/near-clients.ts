// Node-wide state for the clients' near caches: their holders by id, and statistics for operators.
import { durationBoundsMs, DurationHistogram } from '@quorate/storage'
import { RecentClients, TokenCounts } from '../../base/client-records.ts'
import type { NodeContext } from '../../base/context.ts'
import type { NearMeasures } from '../../measures.ts'
import type { NearDelay, NearStatus } from '../../status.ts'
import type { Holder } from './holder.ts'

/**
 * A client is reported to operators if it delays answers for this long. A healthy client in the same region confirms invalidations far
 * sooner.
 */
const DELAY_MS_MIN = 100

const ID_BYTES = 6

/** The client of a holder. `NearClient` implements this. */
interface ReleasingClient {
  readonly connection: { readonly token: string | null }
  release(holder: Holder): void
}

export class NearClients {
  readonly counts = { reads: 0, grants: 0, recalls: 0 }
  /** How long answers have waited at the invalidation barriers of all shards. */
  readonly waits: DurationHistogram = new DurationHistogram()
  /** Monotonic time in ms. */
  readonly now: () => number
  readonly #deps: Pick<NodeContext, 'random' | 'event'>
  /** Holders by id, from their first grant until their final invalidation has completed. */
  readonly #holders = new Map<number, { readonly holder: Holder; readonly client: ReleasingClient }>()
  readonly #delays: RecentClients<Omit<NearDelay, 'lastMsAgo'>>
  readonly #awaited = new TokenCounts((token) => ({ token, sumMs: 0, delays: 0 }))

  constructor(deps: Pick<NodeContext, 'now' | 'random' | 'event'>) {
    this.#deps = deps
    this.now = deps.now
    this.#delays = new RecentClients(deps.now)
  }

  /** Holder ids are random rather than sequential, because a client may present an id from before this node restarted. */
  randomId(): number {
    const id = 1 + Buffer.from(this.#deps.random.bytes(ID_BYTES)).readUIntLE(0, ID_BYTES)
    return this.#holders.has(id) ? this.randomId() : id
  }

  register(holder: Holder, client: ReleasingClient): void {
    this.#holders.set(holder.id, { holder, client })
  }

  /** Keeps an ended holder until its final invalidation completes, so that its client can still release it over a new connection. */
  ended(holder: Holder): void {
    holder.end().whenEnded(() => this.forget(holder))
  }

  forget(holder: Holder): void {
    this.#holders.delete(holder.id)
  }

  /** Ends the holders that a client has released. A client cannot release holders that belong to another token. */
  release(ids: readonly number[], token: string | null): void {
    for (const id of ids) {
      const known = this.#holders.get(id)
      if (known?.client.connection.token === token) known.client.release(known.holder)
    }
  }

  /** Records that answers waited `ms` for this client to confirm an invalidation. */
  delayed({ address, token }: Pick<NearDelay, 'address' | 'token'>, ms: number): void {
    const awaited = this.#awaited.of(token)
    awaited.sumMs += ms
    if (ms < DELAY_MS_MIN) return
    awaited.delays += 1
    const known = this.#delays.find(address)
    if (known === undefined)
      this.#deps.event({ code: 'near_cache_delays', address, token, waitedMs: Math.round(ms) })
    const [recalls, longestMs] = [(known?.recalls ?? 0) + 1, Math.max(known?.longestMs ?? 0, Math.round(ms))]
    this.#delays.note({ address, token, recalls, longestMs })
  }

  get metrics(): NearMeasures {
    const { reads, grants, recalls, holders, waits } = this.status
    return { reads, grants, recalls, holders, waits, awaited: this.#awaited.list() }
  }

  get status(): NearStatus {
    const waits = { boundsMs: durationBoundsMs, ...this.waits.read() }
    return { ...this.counts, holders: this.#holders.size, waits, delays: this.#delays.list() }
  }
}
