// The near caches of all clients of this node: their holders by number, and the figures that operators see of them.
import { durationBoundsMs, DurationCounts } from '@quorate/storage'
import type { NodeContext } from '../context.ts'
import type { AwaitedToken, NearDelay, NearMeasures, NearStatus } from '../status.ts'
import type { Holder } from './holder.ts'

/** A client is named if answers have waited so long for it. A network within one region and a healthy program need far less. */
const DELAY_MS_MIN = 100
/** The status names the last so many clients that have delayed answers, for ten minutes. */
const DELAYS_MAX = 16
const DELAYS_KEPT_MS = 600_000
/** Each token is a series of the metrics, and tokens can be created without end. Further tokens share one name, which no token can have. */
const AWAITED_TOKENS_MAX = 32
const OTHER_TOKENS = '(other)'

const ID_BYTES = 6

/** The client of a holder. `NearClient` implements this. */
interface ReleasingClient {
  readonly connection: { readonly token: string | null }
  release(holder: Holder): void
}

type KeptDelay = Omit<NearDelay, 'lastMsAgo'> & { readonly lastAt: number }

export class NearClients {
  readonly counts = { reads: 0, grants: 0, recalls: 0 }
  /** How long answers have waited at the gates of all shards. */
  readonly waits: DurationCounts = new DurationCounts()
  /** Monotonic ms. */
  readonly now: () => number
  readonly #parts: Pick<NodeContext, 'random' | 'event'>
  /** Holders from their first grant until they are gone. */
  readonly #holders = new Map<number, { readonly holder: Holder; readonly client: ReleasingClient }>()
  /** By address, the most recent last. */
  readonly #delays = new Map<string, KeptDelay>()
  /** By the name of the token. Nothing is ever removed, as the metrics show these figures as counters. */
  readonly #awaited = new Map<string, AwaitedToken>()

  constructor(parts: Pick<NodeContext, 'now' | 'random' | 'event'>) {
    this.#parts = parts
    this.now = parts.now
  }

  /** Numbers of holders are drawn and not counted: a client may name one that it got from an earlier process of this node. */
  drawId(): number {
    const id = 1 + Buffer.from(this.#parts.random.bytes(ID_BYTES)).readUIntLE(0, ID_BYTES)
    return this.#holders.has(id) ? this.drawId() : id
  }

  began(holder: Holder, client: ReleasingClient): void {
    this.#holders.set(holder.id, { holder, client })
  }

  /** Keeps an ended holder until it is gone, so that its client can still release it over a new connection. */
  ended(holder: Holder): void {
    holder.end().whenEnded(() => this.forget(holder))
  }

  forget(holder: Holder): void {
    this.#holders.delete(holder.id)
  }

  /** Ends the holders that a client has given up. A client cannot speak for the holders of another token. */
  release(ids: readonly number[], token: string | null): void {
    for (const id of ids) {
      const known = this.#holders.get(id)
      if (known?.client.connection.token === token) known.client.release(known.holder)
    }
  }

  /** Notes that answers have waited `ms` for a recall of this client. */
  delayed({ address, token }: Pick<NearDelay, 'address' | 'token'>, ms: number): void {
    this.#countAwaited(token ?? '', ms)
    if (ms < DELAY_MS_MIN) return
    const last = this.#delays.get(address)
    const known = last !== undefined && this.now() - last.lastAt < DELAYS_KEPT_MS ? last : undefined
    if (known === undefined)
      this.#parts.event({ code: 'near_cache_delays', address, token, waitedMs: Math.round(ms) })
    const [recalls, longestMs] = [(known?.recalls ?? 0) + 1, Math.max(known?.longestMs ?? 0, Math.round(ms))]
    this.#delays.delete(address)
    this.#delays.set(address, { address, token, recalls, longestMs, lastAt: this.now() })
    const [oldest] = this.#delays.keys()
    if (oldest !== undefined && this.#delays.size > DELAYS_MAX) this.#delays.delete(oldest)
  }

  #countAwaited(name: string, ms: number): void {
    const token = this.#awaited.has(name) || this.#awaited.size < AWAITED_TOKENS_MAX ? name : OTHER_TOKENS
    const { sumMs = 0, delays = 0 } = this.#awaited.get(token) ?? {}
    this.#awaited.set(token, { token, sumMs: sumMs + ms, delays: delays + (ms < DELAY_MS_MIN ? 0 : 1) })
  }

  get measures(): NearMeasures {
    const { reads, grants, recalls, holders, waits } = this.status
    return { reads, grants, recalls, holders, waits, awaited: [...this.#awaited.values()] }
  }

  get status(): NearStatus {
    const now = this.now()
    const delays = [...this.#delays.values()]
      .filter(({ lastAt }) => now - lastAt < DELAYS_KEPT_MS)
      .map(({ lastAt, ...delay }) => ({ ...delay, lastMsAgo: Math.round(now - lastAt) }))
    const waits = { boundsMs: durationBoundsMs, ...this.waits.read() }
    return { ...this.counts, holders: this.#holders.size, waits, delays }
  }
}
