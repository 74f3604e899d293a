// Applies backpressure by limiting the work that one port's connections have in flight (docs/internals/node.md, "Fair queuing"). Each
// connection stores its own waiting requests. The scheduler has no clock and no timer.
//
// A request costs 4, plus 1 for each operation and each 256 bytes, including those of its expected answer. A port is full when a cost of
// 4,096 is in flight, or 32,768 while only one connection is active.
//
// A write is in flight until a quorum has it, so the bound also covers the work of followers. A request that is answered at once counts
// until the end of the turn, so a frame of many requests is spread over several turns.
//
// A request stops counting after 250 to 500 ms, and a connection stops being active as long after its last request. Answers that wait
// for an invalidation or a quorum therefore hold up other shards only briefly, and never for a connection within its quota.
import assert from 'node:assert/strict'

/**
 * Maximum total cost in flight: about 2,500 small writes, or 1 MiB. Larger batches are no faster, and would delay other clients. The price
 * is paid on slow disks and across regions: if a commit takes 50 ms, a bulk job beside other clients writes at most 20 MiB a second.
 */
export const CAPACITY = 4_096
/**
 * The capacity while only one connection is active. That connection delays no other client, and may need more requests in flight to
 * saturate a slow network. The only purpose of this limit is to keep event loop turns short. Another client's first request after a quiet
 * time can wait behind all this work, but its later requests are served promptly.
 */
export const CAPACITY_ALONE: number = 8 * CAPACITY
/** Credit that a waiting connection gains per round, as in deficit round robin. */
export const QUANTUM = 64

/** The scheduling state of one connection. Only the scheduler modifies it. */
export class FlowState {
  /** Notifies the connection that it may call `mayBegin` again. */
  readonly resume: () => void
  /** The name of the connection's token, or empty if it has none. */
  token = ''
  /** Cost of the in-flight requests that began in the current period and in the previous period. */
  current = 0
  previous = 0
  /** The last period in which the connection made a request, or null while it is inactive. */
  lastActivePeriod: number | null = null
  /** The cost that this connection may start ahead of waiting connections. Its last request may overdraw the credit. */
  credit = 0
  isWaiting = false

  constructor(resume: () => void) {
    this.resume = resume
  }
}

/** Connections grouped by token name, with both in insertion order. Invariant: no set is empty. */
type ByToken = Map<string, Set<FlowState>>

/**
 * A request stops counting against the capacity at the end of the period after the one in which it began. A request that old is waiting for
 * something outside this node, such as a quorum, and must not block requests to other shards (rule 20).
 */
export class Scheduler {
  /** Connections that are waiting, or made a request in the current or previous period. Only these can have cost in flight. */
  readonly #active: ByToken = new Map()
  /** Invariant: after `serve`, this is empty or the port is full. */
  readonly #waiting: ByToken = new Map()
  #activeClients = 0
  /** Invariant: the sum of `current` and `previous` of the active connections. */
  #inFlight = 0
  #period = 0

  get hasWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** Whether at most one connection is active. */
  get isAlone(): boolean {
    return this.#activeClients <= 1
  }

  /**
   * Returns the fraction of the port's capacity that an active connection is entitled to. Capacity is divided equally among tokens, and
   * then among each token's connections.
   */
  fractionOf({ token }: FlowState): number {
    return 1 / this.#active.size / (this.#active.get(token)?.size ?? 1)
  }

  /** Returns false if the request has to wait. The connection must then not call this again until `serve` resumes it. */
  mayBegin(client: FlowState, cost: number): boolean {
    this.#activate(client)
    const isServed = !this.hasWaiting || client.credit > 0
    if (isServed && this.#hasCapacity) return true
    if (client.current + client.previous + cost <= CAPACITY * this.fractionOf(client)) return true
    client.isWaiting = true
    add(this.#waiting, client)
    return false
  }

  /** Records a request as in flight, and returns the period to pass to `end`. */
  begin(client: FlowState, cost: number): number {
    this.#activate(client)
    client.current += cost
    if (client.credit > 0) client.credit -= cost
    this.#inFlight += cost
    return this.#period
  }

  end(client: FlowState, cost: number, period: number): void {
    if (period < this.#period - 1) return
    if (period === this.#period) client.current -= cost
    else client.previous -= cost
    this.#inFlight -= cost
    assert(client.current >= 0 && client.previous >= 0, 'a request was completed twice')
  }

  /** Resumes waiting connections while the port has capacity, round-robin across tokens and then across each token's connections. */
  serve(): void {
    while (this.#hasCapacity) {
      const [clients] = this.#waiting.values()
      const [client] = clients ?? []
      if (clients === undefined || client === undefined) return
      clients.delete(client)
      this.#waiting.delete(client.token)
      this.#waiting.set(client.token, clients.add(client))
      client.credit = Math.min(client.credit, 0) + QUANTUM
      if (client.credit <= 0) continue
      this.stopWaiting(client)
      client.resume()
    }
  }

  /** Removes a connection from the wait queue. Its in-flight requests still use capacity. */
  stopWaiting(client: FlowState): void {
    client.isWaiting = false
    remove(this.#waiting, client)
  }

  changeToken(client: FlowState, token: string): void {
    if (token === client.token) return
    const indexes = [this.#active, this.#waiting].filter((index) => remove(index, client))
    client.token = token
    for (const index of indexes) add(index, client)
  }

  nextPeriod(): void {
    for (const clients of this.#active.values())
      for (const client of clients) {
        this.#inFlight -= client.previous
        client.previous = client.current
        client.current = 0
        if (client.lastActivePeriod === this.#period || client.isWaiting) continue
        client.lastActivePeriod = null
        this.#activeClients -= 1
        remove(this.#active, client)
      }
    this.#period += 1
  }

  get #hasCapacity(): boolean {
    return this.#inFlight < (this.isAlone ? CAPACITY_ALONE : CAPACITY)
  }

  #activate(client: FlowState): void {
    if (client.lastActivePeriod === null) {
      this.#activeClients += 1
      add(this.#active, client)
    }
    client.lastActivePeriod = this.#period
  }
}

function add(index: ByToken, client: FlowState): void {
  index.set(client.token, (index.get(client.token) ?? new Set<FlowState>()).add(client))
}

/** Returns false if the connection was not in the index. */
function remove(index: ByToken, client: FlowState): boolean {
  const clients = index.get(client.token)
  if (clients?.delete(client) !== true) return false
  if (clients.size === 0) index.delete(client.token)
  return true
}
