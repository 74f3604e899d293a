// The client's sessions, pooled per shard (docs/internals/sessions.md, "Sessions").
import assert from 'node:assert/strict'
import type { GroupId, SessionGrant, SessionId } from '@quorate/protocol'
import { wantedSessionOf } from './call-order.ts'
import { Call } from './call.ts'
import type { Failure } from './outcome.ts'
import type { Session } from './session.ts'
import { type WindowOwner, WriteWindow } from './write-window.ts'

export class SessionPools {
  readonly #pools = new Map<GroupId, SessionPool>()
  readonly #owner: WindowOwner<Call>

  constructor(owner: WindowOwner<Call>) {
    this.#owner = owner
  }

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
    const pool = new SessionPool(group, this.#owner)
    this.#pools.set(group, pool)
    return pool
  }

  /** Returns the session with this id, or null if it has expired or is not known yet. */
  find({ group, version }: SessionId): Session | null {
    return this.#pools.get(group)?.sessions.find(({ id }) => id.version === version) ?? null
  }
}

/** The sessions of one shard, and the window in which its writes wait. */
export class SessionPool {
  readonly group: GroupId
  readonly window: WriteWindow<Call>
  /** The call that is opening a session right now. */
  opening: Call | null = null
  readonly #sessions: Session[] = []

  constructor(group: GroupId, owner: WindowOwner<Call>) {
    this.group = group
    this.window = new WriteWindow(group, owner)
  }

  get sessions(): readonly Session[] {
    return this.#sessions
  }

  /** Assigns the call a sequence number from its wanted session, or the first that has one left. Returns false if a new session has to be opened. */
  assignSequence(call: Call): boolean {
    if (call.session !== null) assert.fail('a call would be executed under two sequence numbers')
    const wanted = wantedSessionOf(call)
    if (wanted?.id.group === this.group && assignFrom(wanted, call)) return true
    for (const session of this.#sessions)
      if (!session.mayHaveExpired && assignFrom(session, call)) return true
    return false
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
}

function assignFrom(session: Session, call: Call): boolean {
  const sequence = session.take(call.commands)
  if (sequence === null) return false
  call.session = session
  call.sequence = sequence
  return true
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
