// The client sessions of a shard. Log entries open and close sessions, and idle sessions expire by the log clock. A session is never
// evicted because there are too many (docs/internals/sessions.md).
import type { SessionId } from '@quorate/protocol'
import { limits } from '@quorate/protocol'
import { AnswerWindow } from './answer-window.ts'
import { assert } from '../assert.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import type { HashValue } from '../hash.ts'
import type { RowChange } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import {
  cloneSession,
  decodeSessionRow,
  encodeSessionRow,
  hashSession,
  type StoredSession,
  sessionName,
  sessionRowKey,
  storeAnswer,
} from './session.ts'
import { type ExecutedAnswer, type MovedAnswer, storedAnswer, WRITTEN_BYTES } from './stored-answer.ts'
import { CopyOnWriteRecords } from './copy-on-write-records.ts'

export class SessionTable {
  readonly #sessions: CopyOnWriteRecords<string, StoredSession> = new CopyOnWriteRecords<
    string,
    StoredSession
  >({
    clone: cloneSession,
    hash: hashSession,
    name: (session) => `session ${session}`,
  })
  /**
   * Maps each session's name to the time of its last use, oldest first. Sessions with the same time expire together, so the order of ties
   * does not matter.
   */
  readonly #byLastUse: Map<string, number> = new Map<string, number>()
  /** The name most recently moved to the end of `#byLastUse`. Initially empty. */
  #mostRecent = ''
  #answerBytes = 0
  /** The names of the sessions, by version, because building and hashing a name costs more than the rest of `use`. Only a cache. */
  readonly #names: Map<number, { readonly group: number; readonly name: string }> = new Map()
  /** Invariant: no session expires before this time of the log clock. */
  #expiresFrom = 0

  get size(): number {
    return this.#sessions.records.size
  }

  get full(): boolean {
    return this.size >= limits.sessionsPerShard
  }

  /** The total encoded size of the stored answers of all sessions. */
  get answerBytes(): number {
    return this.#answerBytes
  }

  has(id: SessionId): boolean {
    return this.#sessions.records.has(sessionName(id))
  }

  /** Returns the session if it will still exist at `clock`, without using it. The caller must not modify it. */
  peek(id: SessionId, clock: number): StoredSession | undefined {
    const session = this.#sessions.records.get(this.#nameOf(id))
    return session !== undefined && session.lastUse + limits.sessionIdleMs > clock ? session : undefined
  }

  open(id: SessionId, clock: number): void {
    const name = sessionName(id)
    this.#sessions.add(name, { id, ackedUpTo: 0, lastUse: clock, answers: new AnswerWindow() })
    this.#names.set(id.version, { group: id.group, name })
    this.#used(name, clock)
  }

  /**
   * Marks the session as used and drops its acknowledged answers. Returns undefined if the session does not exist, and never creates a
   * session.
   */
  use(id: SessionId, ackedUpTo: number, clock: number): StoredSession | undefined {
    const name = this.#nameOf(id)
    const session = this.#sessions.change(name)
    if (session === undefined) return undefined
    if (session.lastUse !== clock) {
      session.lastUse = clock
      this.#used(name, clock)
    }
    if (ackedUpTo > session.ackedUpTo) this.#acknowledge(session, ackedUpTo)
    return session
  }

  #used(name: string, clock: number): void {
    // Deleting and reinserting a map key creates garbage, so skip the delete if the session is already last. With a single client, it
    // always is.
    if (name !== this.#mostRecent) this.#byLastUse.delete(name)
    this.#byLastUse.set(name, clock)
    this.#mostRecent = name
  }

  #nameOf(id: SessionId): string {
    const known = this.#names.get(id.version)
    return known?.group === id.group ? known.name : sessionName(id)
  }

  #acknowledge(session: StoredSession, ackedUpTo: number): void {
    const { answers } = session
    const before = answers.bytes
    answers.forget(session.ackedUpTo + 1, ackedUpTo)
    this.#answerBytes += answers.bytes - before
    session.ackedUpTo = ackedUpTo
  }

  /** Stores an answer. `session` comes from `use` for this section, and has no answer for `sequence`. */
  store(session: StoredSession, sequence: number, answer: ExecutedAnswer | MovedAnswer): void {
    const stored = storedAnswer(answer)
    storeAnswer(session, sequence, stored)
    this.#answerBytes += stored.bytes
  }

  /** A faster `store` for `written`, the most common answer. */
  storeWritten(
    { answers }: StoredSession,
    sequence: number,
    epoch: number,
    version: number,
    t: number,
  ): void {
    answers.setWritten(sequence, epoch, version, t)
    this.#answerBytes += WRITTEN_BYTES
  }

  close(id: SessionId): boolean {
    if (!this.has(id)) return false
    this.#remove(sessionName(id))
    return true
  }

  /** Expires every session that has been idle for ten minutes by the log clock. The cost depends only on the number of expired sessions. */
  expire(clock: number): void {
    if (clock < this.#expiresFrom) return
    for (const [name, lastUse] of this.#byLastUse) {
      this.#expiresFrom = lastUse + limits.sessionIdleMs
      if (this.#expiresFrom > clock) return
      this.#remove(name)
    }
  }

  #remove(name: string): void {
    const session = this.#sessions.records.get(name)
    assert(session !== undefined, `session ${name} does not exist`)
    this.#answerBytes -= session.answers.bytes
    this.#sessions.remove(name)
    this.#byLastUse.delete(name)
    this.#names.delete(session.id.version)
  }

  /** Restores the sessions of a checkpoint. All rows are needed in one call, because they must be sorted by last use. */
  restore(
    rows: Iterable<{ readonly slot: number; readonly key: Uint8Array; readonly value: Uint8Array }>,
  ): void {
    const sessions: StoredSession[] = []
    for (const row of rows) {
      if (row.slot !== 0) throw new BadStateError(`session row is in slot ${row.slot}, expected slot 0`)
      sessions.push(decodeSessionRow(row.key, row.value))
    }
    sessions.sort((left, right) => left.lastUse - right.lastUse)
    for (const session of sessions) {
      const name = sessionName(session.id)
      if (this.#byLastUse.has(name)) throw new BadStateError(`duplicate session row ${name}`)
      this.#sessions.restore(name, session)
      this.#names.set(session.id.version, { group: session.id.group, name })
      this.#byLastUse.set(name, session.lastUse)
      this.#answerBytes += session.answers.bytes
    }
  }

  hash(): HashValue {
    return this.#sessions.hash()
  }

  freeze(): number {
    this.#sessions.freeze()
    return this.#sessions.frozenRecords().size
  }

  *frozenRows(): Generator<RowChange> {
    for (const [name, session] of this.#sessions.frozenRecords()) {
      const value = session === null ? null : encodeSessionRow(session)
      yield { kind: rowKind.session, slot: 0, key: sessionRowKey(session?.id ?? sessionIdOf(name)), value }
    }
  }

  release(): void {
    this.#sessions.release()
  }
}

function sessionIdOf(name: string): SessionId {
  const dot = name.indexOf('.')
  return { group: Number(name.slice(0, dot)), version: Number(name.slice(dot + 1)) }
}
