// The client's sessions, pooled per shard, and the calls that are waiting for a session (docs/internals/sessions.md, "Sessions").
import assert from 'node:assert/strict'
import type { GroupId, SessionGrant, SessionId } from '@quorate/protocol'
import { Call } from './call.ts'
import type { Failure } from './outcome.ts'
import type { Session } from './session.ts'
import { WriteWindow } from './write-window.ts'

export class SessionPools {
  readonly #pools = new Map<GroupId, SessionPool>()

  get pools(): Iterable<SessionPool> {
    return this.#pools.values()
  }

  /** The proofs of ownership (grants) of all sessions that have one. */
  get grants(): SessionGrant[] {
    return [...this.pools].flatMap(({ sessions }) => sessions.flatMap(({ grant }) => grant ?? []))
  }

  /** Returns the shard's pool, and creates it if necessary. */
  of(group: GroupId): SessionPool {
    const known = this.#pools.get(group)
    if (known !== undefined) return known
    const pool = new SessionPool(group)
    this.#pools.set(group, pool)
    return pool
  }

  /** Returns the session with this id, or null if it has expired or is not known yet. */
  find({ group, version }: SessionId): Session | null {
    return this.#pools.get(group)?.sessions.find(({ id }) => id.version === version) ?? null
  }

  /** Removes the call from the wait queue of every pool. */
  leave(call: Call): void {
    for (const pool of this.pools) pool.leave(call)
  }

  /** Returns the latest failure to open the session that the call is waiting for, or null. */
  failureFor(call: Call): Failure | null {
    for (const { waiting, opening } of this.pools) if (waiting.has(call)) return opening?.lastFailure ?? null
    return null
  }
}

/** The sessions of one shard, and the calls that are waiting for a session. */
export class SessionPool {
  readonly group: GroupId
  readonly window: WriteWindow<Call> = new WriteWindow()
  /** The call that is opening a session right now. */
  opening: Call | null = null
  /** True while sequence numbers are being assigned to waiting calls. Guards against reentrancy. */
  #isServing = false
  readonly #sessions: Session[] = []
  /** Invariant: these calls are in the phase `session`, have no sequence number, and wait in no other pool. */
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

  /**
   * Assigns the call a sequence number from the first session whose window is not full, and ends its wait. Returns false if a new session has
   * to be opened.
   */
  assignSequence(call: Call): boolean {
    if (call.session !== null) assert.fail('a call would be executed under two sequence numbers')
    for (const session of this.#sessions) {
      const sequence = session.mayHaveExpired ? null : session.take(call.commands)
      if (sequence === null) continue
      call.session = session
      call.sequence = sequence
      if (call.phase === 'session') this.leave(call)
      return true
    }
    return false
  }

  /** Starts the waiting calls, as long as there are sequence numbers for them. */
  serveWaiting(start: (call: Call) => void): void {
    // Guard against reentrancy: a call that starts after its deadline fails synchronously, releases its sequence number and re-enters this
    // method, so thousands of such calls would overflow the stack.
    if (this.#isServing) return
    this.#isServing = true
    try {
      for (const call of this.#waiting) {
        if (!this.assignSequence(call)) return
        start(call)
      }
    } finally {
      this.#isServing = false
    }
  }

  /** Adds a new session. Also drops sessions that may have expired on the shard, because no other code would clean them up. */
  add(session: Session): void {
    for (const old of this.#sessions.filter((one) => one.mayHaveExpired)) this.expire(old)
    this.#sessions.push(session)
  }

  /**
   * Drops a session that has expired on the shard, or soon may. Operations that already use the session continue until their own attempts
   * end.
   */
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

  /** Empties the wait queue and returns its calls in order. */
  takeWaiting(): Call[] {
    const calls = [...this.#waiting]
    this.#waiting.clear()
    return calls
  }
}

export interface OpenSessionCallOwner {
  /** Called once when an `OpenSessionCall` ends. `failure` is null if a session was opened. */
  openEnded(pool: SessionPool, failure: Failure | null): void
}

/** An internal call that opens a session for a pool. */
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
