// The sessions of a client, a pool for each shard, and the calls that wait for one (docs/internals/sessions.md, "Sessions").
import type { GroupId, SessionGrant, SessionId } from '@quorate/protocol'
import { Call } from './call.ts'
import type { Failure } from './outcome.ts'
import type { Session } from './session.ts'

export class SessionPools {
  readonly #pools = new Map<GroupId, SessionPool>()

  get pools(): Iterable<SessionPool> {
    return this.#pools.values()
  }

  /** The grants of all sessions that have one. */
  get grants(): SessionGrant[] {
    return [...this.pools].flatMap(({ sessions }) => sessions.flatMap(({ grant }) => grant ?? []))
  }

  /** Returns the pool of a shard, which is empty at first. */
  of(group: GroupId): SessionPool {
    const known = this.#pools.get(group)
    if (known !== undefined) return known
    const pool = new SessionPool(group)
    this.#pools.set(group, pool)
    return pool
  }

  /** Returns the session if it gives names; null for one that is expired, or not known yet. */
  find({ group, version }: SessionId): Session | null {
    return this.#pools.get(group)?.sessions.find(({ id }) => id.version === version) ?? null
  }

  /** Lets the call wait for a session no more. */
  leave(call: Call): void {
    for (const pool of this.pools) pool.leave(call)
  }

  /** Returns what has failed so far in opening the session that the call waits for. */
  failureFor(call: Call): Failure | null {
    for (const { waiting, opening } of this.pools) if (waiting.has(call)) return opening?.lastFailure ?? null
    return null
  }
}

/** The sessions of one shard, and the calls that wait for one. */
export class SessionPool {
  readonly group: GroupId
  /** The call that is opening a session right now. */
  opening: Call | null = null
  /** Whether waiting calls are being given names right now. */
  isServing = false
  readonly #sessions: Session[] = []
  readonly #waiting = new Set<Call>()

  constructor(group: GroupId) {
    this.group = group
  }

  get sessions(): readonly Session[] {
    return this.#sessions
  }

  get waiting(): ReadonlySet<Call> {
    return this.#waiting
  }

  /** Gives the call a name of the first session with room. Returns false if there is none: then another session has to be opened. */
  assignSequence(call: Call): boolean {
    for (const session of this.#sessions) {
      const sequence = session.mayHaveExpired ? null : session.take(call.commands)
      if (sequence === null) continue
      call.session = session
      call.sequence = sequence
      return true
    }
    return false
  }

  /** Adds a new session, and drops those that the shard may have forgotten: nothing else would ever look at them again. */
  add(session: Session): void {
    for (const old of this.#sessions.filter((one) => one.mayHaveExpired)) this.expire(old)
    this.#sessions.push(session)
  }

  /** Drops a session that the shard has forgotten, or may soon forget. Operations that carry its names still end by their own attempts. */
  expire(session: Session): void {
    session.expired = true
    const at = this.#sessions.indexOf(session)
    if (at !== -1) this.#sessions.splice(at, 1)
  }

  wait(call: Call): void {
    this.#waiting.add(call)
  }

  leave(call: Call): void {
    this.#waiting.delete(call)
  }

  /** Returns the waiting calls in their order, and lets none wait any more. */
  takeWaiting(): Call[] {
    const calls = [...this.#waiting]
    this.#waiting.clear()
    return calls
  }
}

export interface OpenSessionCallOwner {
  /** Is called once, at the end of an `OpenSessionCall`. `failure` is null if a session was opened. */
  openEnded(pool: SessionPool, failure: Failure | null): void
}

/** A call of the client's own that opens a session for a pool. */
export class OpenSessionCall extends Call {
  readonly pool: SessionPool
  readonly #owner: OpenSessionCallOwner

  constructor(pool: SessionPool, now: number, timeoutMs: number, owner: OpenSessionCallOwner) {
    super('open', now, timeoutMs)
    this.pool = pool
    this.#owner = owner
  }

  groupIn(): GroupId {
    return this.pool.group
  }

  applied(): void {
    this.#owner.openEnded(this.pool, null)
  }

  failed(failure: Failure): void {
    this.#owner.openEnded(this.pool, failure)
  }
}
