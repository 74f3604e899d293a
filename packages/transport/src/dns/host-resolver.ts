// Shares DNS queries among all dials of a host.
//
// libuv runs only two queries at once by default, and an unanswered query takes ten seconds or more. With a query for each dial, the
// redials of one silent name would block all other names of the process.
//
// A cache with a time to live would delay a node's new address, so the last answer serves only while DNS is slow. The cost of sharing is
// that a dial can get the answer to a query that began just before the address changed.
//
// If DNS has not answered after 250 ms, the name server is probed directly, and the query is repeated as soon as a probe finds the name.
// After a second, dials go to the name's last address, which the late answer replaces. A name that does not exist loses its last address.
import {
  asError,
  type Clock,
  type HostAddress,
  type NameService,
  NetworkError,
  type Timer,
  type Timers,
} from '@quorate/runtime'

/** A query is slow from this age on. Dials then probe the name server, and errors name DNS. */
const SLOW_MS = 250
/** From this age of a query on, dials take the last answer (RFC 8767). A client gives up a dial after 1.5 s. */
const SERVE_STALE_MS = 1_000
/** The time that a probe gets before its dial takes the last answer, and the least time between two probes. */
const PROBE_MS = 100
/** No dial lasts this long. The limit bounds the waiters of a query that never ends. */
const WAIT_MS_MAX = 60_000
/** One query, and a second one if a probe shows that the first was lost. */
const QUERIES_MAX = 2
/** More hosts than a process dials at one time. The least recently dialled one is forgotten. */
export const HOSTS_MAX = 1_024

export type Resolved = (result: HostAddress[] | Error) => void

interface Host {
  readonly name: string
  /** The dials that wait for an answer, with their timers. Empty while `askedAt` is null. */
  readonly waiters: Map<Resolved, Timer>
  /** Since when an answer has been wanted, in monotonic ms. Null once the newest query has ended. */
  askedAt: number | null
  /** At most `QUERIES_MAX`. */
  queries: number
  /** The numbers of the newest query that has begun, and of the newest that has ended. */
  begun: number
  ended: number
  lastAnswer: HostAddress[] | null
  /** Until then, a late `lastAnswer` is younger than its query was long, so waiting for the next one gains nothing. */
  recentUntil: number
  /** True if the last query has failed late. */
  isSilent: boolean
  probedAt: number
}

export class HostResolver {
  readonly #names: NameService
  readonly #clock: Clock
  readonly #timers: Timers
  /** Least recently dialled first. */
  readonly #hosts = new Map<string, Host>()
  /** Silent hosts take turns, so that together they hold one thread. Only the first has its query in flight. */
  readonly #silentQueue = new Set<Host>()

  constructor(names: NameService, { clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#names = names
    this.#clock = clock
    this.#timers = timers
  }

  /** Calls `resolved` once, and never synchronously. While DNS is prompt, no earlier answer is used. */
  resolve(name: string, resolved: Resolved): void {
    const host = this.#hostNamed(name)
    const now = this.#clock.monotonicMs()
    const askedAt = host.askedAt ?? now
    if (host.askedAt === null) {
      host.askedAt = now
      if (host.isSilent) this.#silentQueue.add(host)
      if (!host.isSilent || this.#silentQueue.size === 1) void this.#query(host)
    }
    const slow = (): void => {
      void this.#probe(host)
      this.#limitWait(host, askedAt, resolved)
    }
    host.waiters.set(resolved, this.#timers.after(Math.max(0, askedAt + SLOW_MS - now), slow))
  }

  /** Returns true while a query for the host is overdue. */
  isSlow(name: string): boolean {
    const host = this.#hosts.get(name)
    if (host === undefined || host.askedAt === null) return false
    return host.isSilent || this.#clock.monotonicMs() - host.askedAt >= SLOW_MS
  }

  /** Always waits a little, because after a stall of this process the answer may be ready but unread. */
  #limitWait(host: Host, askedAt: number, resolved: Resolved): void {
    const now = this.#clock.monotonicMs()
    const staleInMs = now < host.recentUntil ? 0 : askedAt + SERVE_STALE_MS - now
    const waitMs = host.lastAnswer === null ? WAIT_MS_MAX : Math.max(PROBE_MS, staleInMs)
    const timer = this.#timers.after(waitMs, () => {
      host.waiters.delete(resolved)
      resolved(host.lastAnswer ?? new NetworkError('EAI_AGAIN', `no answer for ${host.name}`))
    })
    // A socket does not report that it has given up, so this timer may outlast its client.
    timer.keepAlive?.(false)
    host.waiters.set(resolved, timer)
  }

  /**
   * Starts another query if the name server answers now, because the system repeats a lost packet only after five seconds. The probe's own
   * addresses are not used, since it ignores /etc/hosts.
   */
  async #probe(host: Host): Promise<void> {
    const now = this.#clock.monotonicMs()
    if (now - host.probedAt < PROBE_MS || host.queries >= QUERIES_MAX) return
    host.probedAt = now
    const { begun } = host
    const answers = await this.#names.probe(host.name)
    if (answers && host.askedAt !== null && host.begun === begun) await this.#query(host)
  }

  async #query(host: Host): Promise<void> {
    const begunAt = this.#clock.monotonicMs()
    const number = (host.begun += 1)
    host.queries += 1
    const result = await this.#names.query(host.name).catch(asError)
    host.queries -= 1
    // A lost query that ends after its successor must not replace the newer answer.
    if (number < host.ended) return
    host.ended = number
    this.#record(host, result, begunAt)
    if (number === host.begun) {
      host.askedAt = null
      this.#passTurn(host)
    }
    const waiters = [...host.waiters]
    host.waiters.clear()
    for (const [resolved, timer] of waiters) {
      timer.cancel()
      resolved(result)
    }
  }

  #record(host: Host, result: HostAddress[] | NodeJS.ErrnoException, begunAt: number): void {
    const now = this.#clock.monotonicMs()
    const tookMs = now - begunAt
    const isLate = tookMs >= SERVE_STALE_MS
    host.isSilent = isLate && !Array.isArray(result)
    if (Array.isArray(result)) {
      host.lastAnswer = result
      host.recentUntil = isLate ? now + tookMs : now
    } else if (result.code === 'ENOTFOUND') host.lastAnswer = null
  }

  #passTurn(host: Host): void {
    const [first, next] = this.#silentQueue
    this.#silentQueue.delete(host)
    // A probe may have begun the next host's query already.
    if (first === host && next !== undefined && next.begun === next.ended) void this.#query(next)
  }

  #hostNamed(name: string): Host {
    const host = this.#hosts.get(name) ?? newHost(name)
    this.#hosts.delete(name)
    this.#hosts.set(name, host)
    const [oldest = name] = this.#hosts.keys()
    if (this.#hosts.size > HOSTS_MAX) this.#hosts.delete(oldest)
    return host
  }
}

const newHost = (name: string): Host => ({
  name,
  waiters: new Map(),
  askedAt: null,
  queries: 0,
  begun: 0,
  ended: 0,
  lastAnswer: null,
  recentUntil: -Infinity,
  isSilent: false,
  probedAt: -Infinity,
})
