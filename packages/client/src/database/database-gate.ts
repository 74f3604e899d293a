// Keeps the calls of the databases 0 to 15 from running until the cluster is known to serve them. In a cluster of an earlier release, Redis
// clients mean other keys by these numbers, and `quorate redis --copy-keys` refuses a target that has keys.
import {
  describeOverload,
  type ErrorCode,
  evictionPolicyOf,
  type PinnedDatabase,
  QuorateError,
  STANDALONE_COMMAND,
} from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import type { DatabaseAccess } from '../api/in-database.ts'
import { namedError } from '../api/named-error.ts'
import { checkedTimeout, type Key } from '../api/options.ts'
import { isUnavailable } from '../api/unavailable.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import type { UserOperations } from '../dispatch/user-operations.ts'
import type { Links } from '../link/links.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { scanKeys } from '../scan/key-scan.ts'
import type { RedisSettingsReader } from './redis-settings-reader.ts'

/** The pause before the nodes are asked again, in ms. */
const PAUSE_MS = 100
/** A full database refuses many writes, and their errors share one query of its policy for this long, in ms. */
const POLICY_AGE_MS_MAX = 1_000

const WHOLE_CALL_CODES: ReadonlySet<ErrorCode> = new Set(['MIXED_VERSIONS', 'ARGUMENT_INVALID'])

export interface DatabaseGateDeps {
  readonly runtime: ClientRuntime
  readonly links: Links
  readonly topology: Topology
  readonly clientOperations: UserOperations
  readonly scopes: DeadlineScopes
  readonly settings: RedisSettingsReader
  readonly timeoutMs: number
}

interface Limits {
  readonly timeout?: Duration | undefined
  readonly signal?: AbortSignal | undefined
}

export class DatabaseGate implements DatabaseAccess {
  readonly number: number
  readonly stored: PinnedDatabase
  /** The prefix of the stored keys. */
  readonly prefix: string
  readonly #deps: DatabaseGateDeps

  constructor(number: number, stored: PinnedDatabase, deps: DatabaseGateDeps) {
    this.number = number
    this.stored = stored
    this.prefix = Buffer.from(stored.prefix).toString()
    this.#deps = deps
  }

  /** The numbers 16 to 31 have meant the same keys in every release. */
  get isOpen(): boolean {
    return this.number === this.stored.number || this.#deps.settings.hasSeenStandalone
  }

  /** Waits until the database is open, and then calls `start` with the rest of the timeout. */
  async pass<T, Options extends Limits>(options: Options, start: (rest: Options) => Promise<T>): Promise<T> {
    const { scopes, timeoutMs } = this.#deps
    const limits = { timeoutMs: checkedTimeout(options.timeout, timeoutMs), signal: options.signal }
    return scopes.run(limits, async (scope) => {
      await this.#open(scope)
      return start({ ...options, ...scope.callOptions(limits.timeoutMs) })
    })
  }

  /** Like `pass`, for writes. Later writes of the keys do not overtake them. */
  passWrites<T, Options extends Limits>(
    keys: readonly Key[],
    options: Options,
    start: (rest: Options) => Promise<T>,
  ): Promise<T> {
    return this.#deps.clientOperations.order.reserving(keys, (inPlace) =>
      this.pass(options, (rest) => inPlace(() => start(rest))),
    )
  }

  /** Like `passWrites`, for a call that resolves with a result or an error for each key. Only a closed database rejects the whole call. */
  async passMany<K extends Key, T, Options extends Limits>(
    method: string,
    keys: readonly K[],
    options: Options,
    start: (rest: Options) => Promise<Map<K, T | QuorateError>>,
  ): Promise<Map<K, T | QuorateError>> {
    try {
      return await this.passWrites(keys, options, start)
    } catch (error) {
      if (this.isOpen || !(error instanceof QuorateError) || WHOLE_CALL_CODES.has(error.code)) throw error
      return new Map(keys.map((key) => [key, namedError(error, method, key)]))
    }
  }

  async opened({ timeout, signal }: Parameters<DatabaseAccess['opened']>[0]): Promise<number> {
    const { runtime, scopes, timeoutMs } = this.#deps
    const endsAt = runtime.clock.monotonicMs() + timeout
    const restMs = (): number => Math.max(0, endsAt - runtime.clock.monotonicMs())
    for (;;) {
      try {
        return await this.pass({ signal }, async () => restMs())
      } catch (error) {
        if (!isUnavailable(error) || this.#deps.links.replaced !== null || restMs() === 0) throw error
      }
      await scopes.run({ timeoutMs: timeoutMs + PAUSE_MS, signal }, (scope) =>
        scope.pause(PAUSE_MS, PAUSE_MS),
      )
    }
  }

  async #open(scope: DeadlineScope): Promise<void> {
    const { settings } = this.#deps
    while (!this.isOpen) {
      scope.check()
      if (settings.isUnanswered) await this.#reachShard(scope)
      const wasUnanswered = settings.isUnanswered
      const found = await scope.race(settings.read())
      if (this.isOpen) return
      if (found !== null) throw closedError(this.number)
      if (wasUnanswered) await scope.pause(PAUSE_MS, PAUSE_MS)
    }
  }

  /** Sends an ordinary read, so that an outage ends the call as it ends any other, and as quickly once it is known. */
  async #reachShard(scope: DeadlineScope): Promise<void> {
    const { clientOperations, topology, links } = this.#deps
    const { prefix, slot } = this.stored
    const { timeout, signal } = scope.callOptions()
    const fetch: Parameters<typeof scanKeys>[2]['fetch'] = (page) =>
      clientOperations.keyPage(page, timeout, signal)
    try {
      await scanKeys({ prefix, slots: [{ first: slot, last: slot }] }, 1, { topology, fetch }).next()
    } catch (error) {
      // A valid token may lack the right to list the database.
      if (!(error instanceof QuorateError) || error.code !== 'NOT_ALLOWED' || links.isAccessDenied)
        throw error
    }
  }

  async fullError(deadlineAt: number): Promise<QuorateError> {
    const { runtime, scopes, settings } = this.#deps
    const timeoutMs = deadlineAt - runtime.clock.monotonicMs()
    const redis = await scopes
      .run(
        { timeoutMs, signal: undefined },
        (scope) => (scope.check(), scope.race(settings.read(POLICY_AGE_MS_MAX))),
      )
      .catch(() => null)
    const policy =
      redis === null ? 'its policy' : `its policy ${evictionPolicyOf({ redis }, this.stored.number)}`
    const cause = `database ${this.number} has reached its limit (half of maxBytes), and ${policy} cannot make room`
    return new QuorateError('OVERLOADED', 'not-done', describeOverload('protected_entries', cause), {
      hint: `delete keys, or raise maxBytes; if the database is a cache, run: quorate redis --eviction-policy ${this.number}=allkeys-lru`,
    })
  }
}

const closedError = (number: number): QuorateError =>
  new QuorateError(
    'MIXED_VERSIONS',
    'not-done',
    `this cluster was created by an earlier release, and its database ${number} is closed until an operator runs: ${STANDALONE_COMMAND}`,
    { hint: 'nothing happened; the databases 16 to 31 need no such step' },
  )
