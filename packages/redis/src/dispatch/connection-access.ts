// Checks the token of one connection, and logs its refusals with the client's address.
//
// A shard's leader sees only the port's pooled client, whose requests mix the commands of many connections. The leader still logs a line of
// its own: if callers could turn that off by claiming to be a port, any client could hide its attempts.
import { type ErrorReply, type PortAccess, QuorateError } from '@quorate/protocol'
import type { ClientState } from '../context.ts'
import { causeOf, ScriptError } from '../protocol/error-causes.ts'

/** Nodes of all releases name a missing `read` in these words, before any key. The command does not tell: LPUSH needs both rights. */
const LACKS_READ = /^NOPERM [^"]*?\b(?:allowed|right) to read\b/

/** A script's error has no cause. A script that imitates these words only adds a line about its own token. */
export const isRefusedRight = (error: ErrorReply): boolean =>
  error instanceof ScriptError
    ? error.text.startsWith('NOPERM the token is not allowed to ')
    : causeOf(error) === 'notAllowed'

export class ConnectionAccess {
  readonly #access: PortAccess | undefined
  readonly #client: Pick<ClientState, 'address' | 'end'>
  /** The last token that has passed AUTH. Its name is kept, because the node forgets the name of a revoked token. */
  #accepted: { readonly token: string; readonly name: string | null } | null = null

  constructor(access: PortAccess | undefined, client: Pick<ClientState, 'address' | 'end'>) {
    this.#access = access
    this.#client = client
  }

  /** @throws QuorateError `NOT_ALLOWED` if the token was revoked while AUTH waited for its pooled client. */
  accept(token: string): void {
    const reason = this.#access?.refusalOf(token)
    if (reason != null) throw new QuorateError('NOT_ALLOWED', 'not-done', reason)
    this.#accepted = { token, name: this.#access?.nameOf(token) ?? null }
  }

  /** Closes the connection at once if its token has been revoked, as Redis does after ACL DELUSER. */
  closeIfRevoked(): void {
    const reason = this.#accepted && this.#access?.refusalOf(this.#accepted.token)
    if (reason == null) return
    this.logRefusedAccess(reason)
    this.#accepted = null
    this.#client.end()
  }

  logRefusedAccess(reason: string): void {
    this.#access?.logRefusal({ code: 'access_refused', ...this.#caller, reason })
  }

  /** The error's text stays out of the log, because it names a key. */
  logRefusedRight(command: string, { text }: ErrorReply): void {
    const right = LACKS_READ.test(text) ? 'read' : 'write'
    this.#access?.logRefusal({ code: 'right_refused', ...this.#caller, right, command })
  }

  get #caller(): { by: string | null; from: string } {
    return { by: this.#accepted?.name ?? null, from: this.#client.address }
  }
}
