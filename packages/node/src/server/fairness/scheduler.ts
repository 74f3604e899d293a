// Bounds the work that the connections of one port have under way (docs/internals/node.md, "Shares"). The connections keep the requests
// that wait. The scheduler has no clock and no timer.
import assert from 'node:assert/strict'

/** The cost that may be under way: some 2,500 small writes, or 1 MiB. Larger batches are no faster, and others would wait behind them. */
export const CAPACITY = 4_096
/** A connection that is alone delays nobody, and may need more to fill a slow network. This bound only keeps the node's turns short. */
export const CAPACITY_ALONE: number = 8 * CAPACITY
/** What each round adds to the credit of a waiting connection, as in deficit round robin. */
export const QUANTUM = 64

/** One connection. Only the scheduler changes it. */
export class FlowState {
  /** Lets the connection ask `mayBegin` again. */
  readonly resume: () => void
  /** The name of its token; empty without one. */
  token = ''
  /** The cost under way that began in the present period, and in the period before. */
  current = 0
  previous = 0
  /** The last period in which it asked; null while it is not active. */
  lastActivePeriod: number | null = null
  /** The cost that it may begin ahead of the connections that wait. Its last request may overdraw it. */
  credit = 0
  isWaiting = false

  constructor(resume: () => void) {
    this.resume = resume
  }
}

/** Connections by token, both in the order in which they were added. Invariant: no set is empty. */
type ByToken = Map<string, Set<FlowState>>

/**
 * A request counts in the period in which it begins, and in the next. By then it waits for something other than the node's time, for example
 * for a quorum, and must not hold up requests to other shards (rule 20).
 */
export class Scheduler {
  /** The connections that wait, or have asked in the present period or the one before. Only they have anything that counts. */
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

  /** Returns the part of the port that an active connection is entitled to. Tokens get equal parts, and so do the connections of a token. */
  fractionOf({ token }: FlowState): number {
    return 1 / this.#active.size / (this.#active.get(token)?.size ?? 1)
  }

  /** Returns false if the request has to wait. The connection is then resumed by a later `serve`, and must not ask before. */
  mayBegin(client: FlowState, cost: number): boolean {
    this.#activate(client)
    const isServed = !this.hasWaiting || client.credit > 0
    if (isServed && this.#hasCapacity) return true
    if (client.current + client.previous + cost <= CAPACITY * this.fractionOf(client)) return true
    client.isWaiting = true
    add(this.#waiting, client)
    return false
  }

  /** Counts a request, and returns the period that `end` needs. */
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

  /** Resumes waiting connections while the port has room: the tokens in turn, and the connections of a token in turn. */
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

  /** Takes a connection out of the queue. Its requests under way go on counting. */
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

/** Returns false if the connection was not there. */
function remove(index: ByToken, client: FlowState): boolean {
  const clients = index.get(client.token)
  if (clients?.delete(client) !== true) return false
  if (clients.size === 0) index.delete(client.token)
  return true
}
