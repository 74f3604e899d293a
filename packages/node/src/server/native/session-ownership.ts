// Tracks the sessions that one connection may use.
//
// A session belongs to the token that opened it. Otherwise another client could read the session's answers, or use up its sequence numbers
// so that the owner's writes were acknowledged but never executed.
//
// Ownership is not stored in the log or the state. Instead, the node that opens a session signs a grant, which the client presents to other
// nodes.
//
// Grants are needed because older releases could not read a log entry that names an owner. The secret that signs a grant comes from the
// cluster's plan. Without a grant, the session counts as expired.
import { createHmac } from 'node:crypto'
import { GRANTS_MAX, type SessionGrant, type SessionId } from '@quorate/protocol'
import type { Caller } from '../../access/caller.ts'

/** Maximum number of grants and sessions per connection. Beyond it the oldest are evicted, and their sessions are treated as expired. */
const SESSIONS_MAX = 10_000
/** A signature has 128 bits, so it cannot be guessed. */
const SIGNATURE_DIGITS = 32

type Signer = Pick<Caller, 'signingKey'>

export class SessionOwnership {
  /** Sessions that were opened on this connection, or whose grant has been verified. */
  readonly #own = new Map<string, SessionId>()
  /** Grant signatures that the client has presented, by session. Each is verified when its session is first used. */
  readonly #presented = new Map<string, string>()
  readonly #grants: SessionGrant[] = []
  /** The signing key most recently used for the sessions in `#own`. */
  #signingKey: Uint8Array | null = null

  /** Records that the client has opened a session on this connection. */
  opened(session: SessionId, { signingKey }: Signer): void {
    this.#own.set(nameOf(session), session)
    forgetOldest(this.#own)
    this.#signingKey = signingKey
    if (signingKey !== null) this.#grants.push({ session, seal: signatureOf(session, signingKey) })
  }

  /** Issues grants for the sessions opened so far, if the node learned of the client's token only after admitting the client. */
  authenticated({ signingKey }: Signer): void {
    if (signingKey === null || this.#signingKey !== null) return
    this.#signingKey = signingKey
    for (const session of this.#own.values())
      this.#grants.push({ session, seal: signatureOf(session, signingKey) })
  }

  /** Returns the pending grants in frame-sized batches. They must be sent before the answers that open their sessions. */
  takeGrants(): readonly (readonly SessionGrant[])[] {
    const batches: SessionGrant[][] = []
    while (this.#grants.length > 0) batches.push(this.#grants.splice(0, GRANTS_MAX))
    return batches
  }

  claim(grants: readonly SessionGrant[]): void {
    for (const { session, seal } of grants) this.#presented.set(nameOf(session), seal)
    forgetOldest(this.#presented)
  }

  /** Returns true if the caller may write in this session or close it. A caller without a token may use any session whose id it knows. */
  mayUse(session: SessionId, { signingKey }: Signer): boolean {
    if (signingKey === null) return true
    const name = nameOf(session)
    if (this.#own.has(name)) return true
    const seal = this.#presented.get(name)
    if (seal === undefined || seal !== signatureOf(session, signingKey)) return false
    this.#presented.delete(name)
    this.#own.set(name, session)
    forgetOldest(this.#own)
    return true
  }
}

const nameOf = ({ group, version }: SessionId): string => `${group}/${version}`

const signatureOf = (session: SessionId, key: Uint8Array): string =>
  createHmac('sha256', key).update(nameOf(session)).digest('hex').slice(0, SIGNATURE_DIGITS)

function forgetOldest(kept: Map<string, unknown>): void {
  for (const name of kept.keys()) {
    if (kept.size <= SESSIONS_MAX) return
    kept.delete(name)
  }
}
