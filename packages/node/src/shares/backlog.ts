// The requests that wait for the window. Tokens are served alike, and so are the clients of one token. Each client's requests keep their
// order.
import { FairQueue } from './fair-queue.ts'

/** 64 MiB: beyond, only clients with less than their share of these bytes may add requests, up to twice as much in all. */
export const BACKLOG_BYTES = 67_108_864

export interface Sized {
  readonly cost: number
  /** The memory that the request takes while it waits. */
  readonly bytes: number
}

interface Link<Request> {
  readonly request: Request
  next: Link<Request> | null
}

/** The lines of one token that are not empty. */
export class TokenLines<Request> {
  served = 0
  readonly lines: FairQueue<Line<Request>> = new FairQueue()
}

/** The waiting requests of one client. Only `Backlog` changes a line. */
export class Line<Request> {
  served = 0
  bytes = 0
  first: Link<Request> | null = null
  last: Link<Request> | null = null
  token: TokenLines<Request>

  constructor(token: TokenLines<Request>) {
    this.token = token
  }
}

/** Invariant: a line is in the queue of its token exactly while it has requests, and a token is in `#tokens` exactly while it has lines. */
export class Backlog<Request extends Sized> {
  readonly #tokens = new FairQueue<TokenLines<Request>>()
  readonly #lines = new Set<Line<Request>>()
  #requests = 0
  #bytes = 0

  get requests(): number {
    return this.#requests
  }

  /** The lines that are not empty. */
  get lines(): ReadonlySet<Line<Request>> {
    return this.#lines
  }

  hasRoom(line: Line<Request>, bytes: number): boolean {
    if (this.#bytes + bytes <= BACKLOG_BYTES) return true
    const { size } = line.token.lines
    const sharers = (this.#tokens.size + (size === 0 ? 1 : 0)) * (size + (line.first === null ? 1 : 0))
    return line.bytes + bytes <= BACKLOG_BYTES / sharers && this.#bytes + bytes <= 2 * BACKLOG_BYTES
  }

  add(line: Line<Request>, request: Request): void {
    const link = { request, next: null }
    if (line.last === null) {
      line.first = link
      this.#enter(line)
    } else line.last.next = link
    line.last = link
    this.#count(line, 1, request.bytes)
  }

  /** Takes the request whose turn it is; null if none waits. */
  takeNext(): Request | null {
    const token = this.#tokens.next
    const line = token?.lines.next
    if (token === undefined || line?.first == null) return null
    const { cost } = line.first.request
    this.#tokens.charge(token, cost)
    token.lines.charge(line, cost)
    return this.takeFirst(line)
  }

  /** Takes the oldest request of a line out of turn, and charges nothing; null if the line is empty. */
  takeFirst(line: Line<Request>): Request | null {
    if (line.first === null) return null
    const { request, next } = line.first
    line.first = next
    if (next === null) {
      line.last = null
      this.#leave(line)
    }
    this.#count(line, -1, -request.bytes)
    return request
  }

  /** Gives the line to another token, with its requests. */
  move(line: Line<Request>, token: TokenLines<Request>): void {
    if (line.first !== null) this.#leave(line)
    line.token = token
    line.served = 0
    if (line.first !== null) this.#enter(line)
  }

  #count(line: Line<Request>, requests: number, bytes: number): void {
    this.#requests += requests
    this.#bytes += bytes
    line.bytes += bytes
  }

  #enter(line: Line<Request>): void {
    if (line.token.lines.size === 0) this.#tokens.enter(line.token)
    line.token.lines.enter(line)
    this.#lines.add(line)
  }

  #leave(line: Line<Request>): void {
    this.#lines.delete(line)
    line.token.lines.leave(line)
    if (line.token.lines.size === 0) this.#tokens.leave(line.token)
  }
}
