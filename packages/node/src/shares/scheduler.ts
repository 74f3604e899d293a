// Decides when the requests of clients begin (docs/internals/node.md, "Shares"). It has no clock and no timer: the caller passes the time, in
// monotonic ms.
import { Backlog, Line, type Sized, TokenLines } from './backlog.ts'
import { Census, Company } from './census.ts'
import { Window } from './window.ts'

/** A client may have this much under way beside the window: a dozen single operations, or one batch of forty. */
export const ALLOWANCE = 64
/**
 * A request counts for so long, and a millisecond more for each `COUNTED_COST_PER_MS`. By then it waits for something else than the node's
 * time, for example for a recall or a quorum, and must not keep requests to other shards waiting (rule 20).
 */
export const COUNTED_MS = 20
export const COUNTED_COST_PER_MS = 50

/** A request that has to wait. Exactly one of its methods is called, once (rule 19). */
export interface Job extends Sized {
  begin(ticket: Ticket): void
  /** The request has waited too long, no more may wait, or its client is gone. */
  refuse(): void
}

/** Hears what became of the requests that had to wait. */
export interface WaitListener {
  /** A request has left the client's line, where it was since `since`. */
  waited(since: number, now: number): void
  refused(): void
}

interface Waiting extends Sized {
  readonly job: Job
  readonly client: Client
  readonly since: number
}

interface Token {
  readonly name: string | null
  readonly lines: TokenLines<Waiting>
  clients: number
  /** The cost that its clients have under way beside the window. */
  allowed: number
}

/** One connection. Only the scheduler changes it. */
export interface Client {
  readonly line: Line<Waiting>
  readonly listener: WaitListener
  token: Token
  /** The cost of its requests that count. */
  underWay: number
}

/** A request that has begun. */
export interface Ticket {
  readonly client: Client
  /** The token on whose allowance it began; null if it is in the window. */
  readonly allowedBy: Token | null
  readonly cost: number
  readonly beganAt: number
  readonly hasWaited: boolean
}

export class Scheduler {
  readonly census: Census<Client> = new Census()
  readonly #waitMsMax: number
  readonly #window = new Window()
  readonly #backlog = new Backlog<Waiting>()
  readonly #tokens = new Map<string | null, Token>()
  readonly #askingClients = new Company<Client>()
  readonly #askingTokens = new Company<string>()
  /** Requests that have neither ended nor run out of time. */
  readonly #counted = new Set<Ticket>()
  /** The cost of the counted requests that are in the window. Invariant: after `serve`, it fills the window or no request waits. */
  #inWindow = 0

  /** A request that has waited for `waitMsMax` is refused. */
  constructor(waitMsMax: number) {
    this.#waitMsMax = waitMsMax
  }

  get waiting(): number {
    return this.#backlog.requests
  }

  get windowSize(): number {
    return this.#window.size
  }

  join(tokenName: string | null, listener: WaitListener): Client {
    const token = this.#enterToken(tokenName)
    return { line: new Line(token.lines), listener, token, underWay: 0 }
  }

  changeToken(client: Client, name: string | null): void {
    if (name === client.token.name) return
    this.#leaveToken(client.token)
    client.token = this.#enterToken(name)
    this.#backlog.move(client.line, client.token.lines)
  }

  /** Refuses the client's waiting requests. Those that have begun count until they end. */
  leave(client: Client): void {
    this.#refuseLine(client.line)
    this.#leaveToken(client.token)
  }

  refuseAll(): void {
    for (const line of this.#backlog.lines) this.#refuseLine(line)
  }

  /** Notes that the client asks. Returns true if nobody else does: then the request begins at once, and needs no ticket. */
  asksAlone(client: Client, now: number): boolean {
    return this.#askingClients.asks(client, now) && !this.census.hasNews(now) && client.line.first === null
  }

  /** Returns the ticket of a request that may begin at once; null if it has to `wait`. */
  tryBegin(client: Client, cost: number, now: number): Ticket | null {
    const { token } = client
    const isOnlyToken = this.#askingTokens.asks(token.name ?? '', now)
    if (client.line.first !== null) return null
    // Without the bound for its token, a program could take any share by opening more connections.
    const isAllowed =
      client.underWay + cost <= ALLOWANCE && (isOnlyToken || token.allowed < this.#window.size)
    if (!isAllowed && (this.waiting > 0 || this.#inWindow >= this.#window.size)) return null
    return this.#count({ client, allowedBy: isAllowed ? token : null, cost, beganAt: now, hasWaited: false })
  }

  wait(client: Client, job: Job, now: number): void {
    const { cost, bytes } = job
    if (this.#backlog.hasRoom(client.line, bytes))
      return this.#backlog.add(client.line, { job, client, cost, bytes, since: now })
    client.listener.refused()
    job.refuse()
  }

  /** Ends a request. Requests of one `kind` take about the same time on an idle node; null if the time says nothing, as for a refusal. */
  end(ticket: Ticket, kind: string | null, now: number): void {
    this.#release(ticket)
    if (kind === null) return
    const isLate = this.#window.time(kind, now - ticket.beganAt, now)
    if (ticket.allowedBy !== null) return
    // Clients that take alike gain nothing from a small window: they would wait as long, and the cluster would do less.
    if (isLate && this.census.isUneven(now)) this.#window.shrink(ticket.cost)
    else if (ticket.hasWaited) this.#window.grow(ticket.cost)
  }

  /** Begins waiting requests while the window has room. The last of them may overfill it. */
  serve(now: number): void {
    while (this.#inWindow < this.#window.size) {
      const next = this.#backlog.takeNext()
      if (next === null) return
      const { job, client, cost, since } = next
      client.listener.waited(since, now)
      job.begin(this.#count({ client, allowedBy: null, cost, beganAt: now, hasWaited: true }))
    }
  }

  /** Stops counting the requests that take too long, and refuses those that have waited too long. */
  expire(now: number): void {
    for (const ticket of this.#counted)
      if (now - ticket.beganAt >= COUNTED_MS + ticket.cost / COUNTED_COST_PER_MS) this.#release(ticket)
    for (const line of this.#backlog.lines)
      while (line.first !== null && now - line.first.request.since >= this.#waitMsMax) {
        const { job, client, since } = line.first.request
        this.#backlog.takeFirst(line)
        client.listener.waited(since, now)
        client.listener.refused()
        job.refuse()
      }
  }

  #refuseLine(line: Line<Waiting>): void {
    while (line.first !== null) this.#backlog.takeFirst(line)?.job.refuse()
  }

  #count(ticket: Ticket): Ticket {
    if (ticket.allowedBy === null) this.#window.use(ticket.beganAt)
    this.#counted.add(ticket)
    this.#add(ticket, ticket.cost)
    this.census.note(ticket.client, ticket.allowedBy === null ? ticket.cost : 0, ticket.beganAt)
    return ticket
  }

  #release(ticket: Ticket): void {
    if (this.#counted.delete(ticket)) this.#add(ticket, -ticket.cost)
  }

  #add({ client, allowedBy }: Ticket, cost: number): void {
    client.underWay += cost
    if (allowedBy === null) this.#inWindow += cost
    else allowedBy.allowed += cost
  }

  #enterToken(name: string | null): Token {
    const token = this.#tokens.get(name) ?? { name, lines: new TokenLines(), clients: 0, allowed: 0 }
    this.#tokens.set(name, token)
    token.clients += 1
    return token
  }

  #leaveToken(token: Token): void {
    token.clients -= 1
    if (token.clients === 0) this.#tokens.delete(token.name)
  }
}
