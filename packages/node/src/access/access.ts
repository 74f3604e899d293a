// Authenticates clients. Depending on the options, admits either all clients or only clients with a token listed in the cluster's plan.
import { createHmac } from 'node:crypto'
import type { PlanRecord } from '@quorate/cluster'
import {
  type ErrorCode,
  hasTokenForm,
  type Right,
  rights,
  tokenHash,
  withCompanionPrefixes,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import type { Caller } from './caller.ts'
import { isLocalConnection } from './local-connection.ts'

export interface AccessOptions {
  /** Whether every client must present a token. */
  readonly isRequired: boolean
  /** A secret that grants admin rights through this node, or null for none. */
  readonly adminToken: string | null
  /** Whether clients without a token may also administer the cluster from other machines. */
  readonly allowAdmin: boolean
}

/** The reason why a client is denied access. */
export interface Denial {
  readonly code: Extract<ErrorCode, 'NOT_ALLOWED' | 'NO_LEADER'>
  readonly message: string
}

type ConnectionCredentials = Pick<Connection, 'remote' | 'listensAt' | 'token'>

/** A client without a token, on a node that does not require tokens. */
const anonymous: Caller = { name: null, signingKey: null, rights: new Set(['read', 'write']), prefixes: null }
export const anonymousAdmin: Caller = { ...anonymous, rights: new Set(rights) }
const nodeAdmin: Caller = {
  name: 'of this node',
  signingKey: null,
  rights: new Set(['admin']),
  prefixes: null,
}

export class AccessControl {
  readonly #options: AccessOptions
  readonly #plan: () => PlanRecord
  readonly #isCurrent: () => boolean
  readonly #adminTokenHash: string | null
  #callers: ReadonlyMap<string, Caller> = new Map()
  /** The plan record from which `#callers` was built. */
  #known: PlanRecord | null = null

  /** `isCurrent` returns false while the local plan may be missing a newly created token. */
  constructor(options: AccessOptions, plan: () => PlanRecord, isCurrent: () => boolean = () => true) {
    this.#options = options
    this.#isCurrent = isCurrent
    this.#plan = plan
    this.#adminTokenHash = options.adminToken === null ? null : tokenHash(options.adminToken)
  }

  get requiresToken(): boolean {
    return this.#options.isRequired
  }

  /**
   * Returns the authenticated caller, or the reason for denying access. The result can change with the plan, because a token may be revoked
   * at any time.
   */
  callerOf({ token, ...from }: ConnectionCredentials): Caller | Denial {
    const { isRequired, allowAdmin } = this.#options
    const known = token === undefined ? undefined : this.#callerByToken(token)
    if (known !== undefined) return known
    // A node that requires no tokens ignores a password that a client has kept from its Redis server. It must not ignore a revoked token,
    // whose holder would gain the rights of a client without a token. The plan forgets revoked tokens, so only the form tells them apart.
    if (!isRequired && (token === undefined || !hasTokenForm(token)))
      return allowAdmin || isLocalConnection(from) ? anonymousAdmin : anonymous
    if (token === undefined)
      return { code: 'NOT_ALLOWED', message: 'this cluster does not accept connections without a token' }
    // A node that has just started may not have received the current plan yet, so the token may still be valid.
    if (this.#plan().epoch === 0 || !this.#isCurrent())
      return {
        code: 'NO_LEADER',
        message:
          'this node has not heard of that token yet: the node has just started, or no token has been created. If the cluster has no tokens, connect without a password',
      }
    return { code: 'NOT_ALLOWED', message: 'the token is unknown, or was revoked' }
  }

  /** See `QuorateNode.admits`. Records the use of a valid token. */
  admits(
    token: string | undefined,
    right: Right | undefined,
    uses: { record(name: string | null): void },
  ): boolean {
    // Fast path, because the Redis server calls this for every command. `callerOf` would give the same result, but parses an address first.
    if (token === undefined) return !this.requiresToken
    const caller = this.callerOf({ remote: '', token })
    if ('code' in caller) return false
    uses.record(caller.name)
    if (right === undefined || caller.name === null) return true
    return caller.rights.has(right) && caller.prefixes === null
  }

  /** See `QuorateNode.readablePrefixes`. A token's prefix applies in every Redis database. */
  readablePrefixes(token: string | undefined): readonly Uint8Array[] {
    const caller = this.callerOf({ remote: '', ...(token !== undefined && { token }) })
    if ('code' in caller || !caller.rights.has('read')) return []
    return caller.prefixes?.flatMap(withCompanionPrefixes) ?? [new Uint8Array(0)]
  }

  #callerByToken(token: string): Caller | undefined {
    const record = this.#plan()
    if (record !== this.#known) {
      this.#known = record
      const { plan } = record
      const callers = plan.tokens.map(({ name, hash, rights: given, prefixes }): [string, Caller] => [
        hash,
        {
          name,
          signingKey: createHmac('sha256', plan.sessionSecret).update(hash).digest(),
          rights: new Set(given),
          prefixes: prefixes.length === 0 ? null : prefixes.map((prefix) => Buffer.from(prefix)),
        },
      ])
      this.#callers = new Map(callers)
    }
    // Look the token up by its hash, so that the lookup's timing reveals nothing about valid tokens.
    const hash = tokenHash(token)
    return hash === this.#adminTokenHash ? nodeAdmin : this.#callers.get(hash)
  }
}
