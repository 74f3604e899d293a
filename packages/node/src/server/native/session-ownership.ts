// The sessions that one connection may use. A session belongs to the token that opened it: whoever could use that of another one would read
// its answers, and take the names of its writes, which would be acknowledged and never happen. The node that opens a session seals a grant
// for the client, and the client shows it to the other nodes: so no log and no state says to whom a session belongs.
import { createHmac } from 'node:crypto'
import { GRANTS_MAX, type SessionGrant, type SessionId } from '@quorate/protocol'
import type { Caller } from '../access/caller.ts'

/** Grants and sessions that one connection may keep. Beyond, the oldest are forgotten, and their sessions count as expired. */
const SESSIONS_MAX = 10_000
/** 128 bits: nobody guesses a seal. */
const SIGNATURE_DIGITS = 32

type Signer = Pick<Caller, 'signingKey'>

export class SessionOwnership {
  /** Those that were opened here, or were proved with a grant. */
  readonly #own = new Map<string, SessionId>()
  /** Seals that the client has shown, by session. Each is looked at when its session is first used. */
  readonly #presented = new Map<string, string>()
  readonly #grants: SessionGrant[] = []
  /** That of the caller for whom `#own` was sealed last. */
  #signingKey: Uint8Array | null = null

  /** Notes that the client has opened a session here. */
  opened(session: SessionId, { signingKey }: Signer): void {
    this.#own.set(nameOf(session), session)
    forgetOldest(this.#own)
    this.#signingKey = signingKey
    if (signingKey !== null) this.#grants.push({ session, seal: signatureOf(session, signingKey) })
  }

  /** Called when the node has heard of the client's token later than it let him in: grants what he has opened since. */
  authenticated({ signingKey }: Signer): void {
    if (signingKey === null || this.#signingKey !== null) return
    this.#signingKey = signingKey
    for (const session of this.#own.values())
      this.#grants.push({ session, seal: signatureOf(session, signingKey) })
  }

  /** Returns what the client is to be given ahead of the answers that open its sessions, one frame after the other. */
  *takeGrants(): Iterable<readonly SessionGrant[]> {
    while (this.#grants.length > 0) yield this.#grants.splice(0, GRANTS_MAX)
  }

  claim(grants: readonly SessionGrant[]): void {
    for (const { session, seal } of grants) this.#presented.set(nameOf(session), seal)
    forgetOldest(this.#presented)
  }

  /** Returns true if the caller may write in this session, or close it. Who has no token may use each that he can name. */
  mayUse(session: SessionId, { signingKey }: Signer): boolean {
    if (signingKey === null) return true
    const name = nameOf(session)
    if (this.#own.has(name)) return true
    const seal = this.#presented.get(name)
    if (seal === undefined || seal !== signatureOf(session, signingKey)) return false
    this.#presented.delete(name)
    this.#own.set(name, session)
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
