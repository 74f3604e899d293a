// Implements `cache.admin`, which validates arguments and turns calls into admin operations.
import {
  type ClusterView,
  type Copies,
  type Operation,
  type PlanChange,
  QuorateError,
  TOKEN_BYTES,
  tokenHash,
} from '@quorate/protocol'
import type { Admin, AdminOptions, ApplyOptions, Grant, SettledOptions } from '../api/admin.ts'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { type Duration, durationMs } from '../api/duration.ts'
import { checkOptions } from '../api/option-rules.ts'
import { checkedTimeout } from '../api/options.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { UserOperations } from '../dispatch/user-operations.ts'
import { SETTLED_POLL_MS, SETTLED_SILENCE_MS } from '../limits.ts'
import { countKeys } from '../scan/key-scan.ts'
import { type AdminContext, AdminRpcClient } from './admin-rpc-client.ts'
import { requireEmptyDatabases } from './empty-databases.ts'

const VIEW = { do: 'view', onlyLooks: true } as const

type KeyPages = Pick<UserOperations, 'keyPage'>

export class ClusterAdmin implements Admin {
  readonly #rpc: AdminRpcClient
  readonly #context: AdminContext
  readonly #keys: KeyPages

  constructor(context: AdminContext, keys: KeyPages) {
    this.#context = context
    this.#keys = keys
    this.#rpc = new AdminRpcClient(context)
  }

  async view(options: AdminOptions<Duration> = {}): Promise<ClusterView> {
    checkOptions(options, 'admin')
    return this.#requestView(VIEW, options)
  }

  async plan(
    change: PlanChange = {},
    options: Omit<ApplyOptions<Duration>, 'basis'> = {},
  ): Promise<ClusterView> {
    // A preview changes nothing, so it fulfils the `basis` of an object that it shares with `apply`.
    checkOptions(options, 'admin.apply')
    if (checkedChange(change).redis?.standalone === true) await this.#checkStandalone(options)
    return this.#requestView({ do: 'view', change, onlyLooks: true }, options)
  }

  async apply(change: PlanChange, options: ApplyOptions<Duration> = {}): Promise<ClusterView> {
    checkOptions(options, 'admin.apply')
    const { basis } = options
    // A non-string basis could be dropped by JSON serialization, and the change would then be applied unconditionally.
    if (basis !== undefined && typeof basis !== 'string')
      throw argumentInvalid(
        `basis must be the basis string returned by view() or plan(), got ${String(basis)}`,
      )
    const condition = basis === undefined ? {} : { basis }
    if (checkedChange(change).redis?.standalone === true) await this.#checkStandalone(options)
    return this.#requestView({ do: 'change', change, ...condition }, options)
  }

  async drain(node: string, options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ drain: [checkedNode(node)] }, options)
  }

  async undrain(node: string, options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ undrain: [checkedNode(node)] }, options)
  }

  async removeNode(
    node: string,
    options: AdminOptions<Duration> & { readonly lost?: boolean } = {},
  ): Promise<ClusterView> {
    checkOptions(options, 'admin.removeNode')
    const lost = options.lost === true ? { lost: true } : {}
    const operation = { do: 'remove', node: checkedNode(node), ...lost } as const
    const { clock } = this.#context.runtime
    const deadline = clock.monotonicMs() + checkedTimeout(options.timeout, this.#context.timeoutMs)
    try {
      return await this.#requestView(operation, options)
    } catch (error) {
      const timeout = Math.floor(deadline - clock.monotonicMs())
      if (!(error instanceof QuorateError) || error.outcome !== 'unknown' || timeout <= 0) throw error
      // A node that forwards its own removal halts before it can answer. The other nodes know the outcome.
      const view = await this.#requestView(VIEW, { ...options, timeout }).catch(() => null)
      if (view === null || isMember(view, node)) throw error
      return view
    }
  }

  async label(
    node: string,
    labels: Readonly<Record<string, string | null>>,
    options?: AdminOptions<Duration>,
  ): Promise<ClusterView> {
    // A computed key is safe even if the node is named `__proto__`.
    return this.apply({ labels: { [checkedNode(node)]: labels } }, options)
  }

  setCopies(copies: Copies, options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ copies }, options)
  }

  pause(options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ paused: true }, options)
  }

  resume(options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ paused: false }, options)
  }

  cancel(options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ moves: [] }, options)
  }

  async transferLeader(shard: number, node?: string, options: AdminOptions<Duration> = {}): Promise<void> {
    if (!Number.isSafeInteger(shard) || shard < 0)
      throw argumentInvalid(`shard must be a non-negative integer, got ${String(shard)}`)
    const to = node === undefined ? {} : { to: checkedNode(node) }
    checkOptions(options, 'admin')
    await this.#rpc.operate({ do: 'transfer', group: shard, ...to }, options)
  }

  async createToken(
    name: string,
    { rights, prefixes = [] }: Grant,
    options?: AdminOptions<Duration>,
  ): Promise<string> {
    const secret = Buffer.from(this.#context.runtime.random.bytes(TOKEN_BYTES)).toString('base64url')
    const hash = tokenHash(secret)
    await this.apply({ tokens: { add: [{ name, hash, rights, prefixes }] } }, options)
    return secret
  }

  revokeToken(name: string, options?: AdminOptions<Duration>): Promise<ClusterView> {
    return this.apply({ tokens: { revoke: [name] } }, options)
  }

  async settled(options: SettledOptions<Duration> = {}): Promise<ClusterView> {
    checkOptions(options, 'admin.settled')
    const { signal, timeout, onProgress } = options
    const timeoutMs = timeout === undefined ? Number.POSITIVE_INFINITY : durationMs(timeout, 'timeout')
    if (!(timeoutMs > 0)) throw argumentInvalid(`timeout must be greater than 0 ms, got ${String(timeout)}`)
    return this.#context.scopes.run({ timeoutMs, signal }, (scope) => this.#untilSettled(scope, onProgress))
  }

  async #checkStandalone(options: ApplyOptions<Duration>): Promise<void> {
    const { force, timeout, signal } = options
    if (force === true || (await this.#requestView(VIEW, options)).redis?.standalone === true) return
    const { topology, timeoutMs } = this.#context
    const pageTimeout = checkedTimeout(timeout, timeoutMs)
    await requireEmptyDatabases((range) =>
      countKeys(range, { topology, fetch: (page) => this.#keys.keyPage(page, pageTimeout, signal) }),
    )
  }

  async #requestView(operation: Operation, options: AdminOptions<Duration>): Promise<ClusterView> {
    const view = await this.#rpc.operate(operation, options)
    if (view !== null) return view
    const outcome = operation.do === 'view' ? 'not-done' : 'unknown'
    throw new QuorateError('BAD_FRAME', outcome, 'the node answered without a view of the cluster')
  }

  async #untilSettled(
    scope: DeadlineScope,
    onProgress: SettledOptions<Duration>['onProgress'],
  ): Promise<ClusterView> {
    let view: ClusterView | null = null
    try {
      for (;;) {
        const { timeout, ...callOptions } = scope.callOptions()
        view = await this.view({ ...callOptions, timeout: Math.min(timeout, SETTLED_SILENCE_MS) })
        onProgress?.(view)
        if (isSettled(view)) return view
        await scope.pause(SETTLED_POLL_MS, SETTLED_POLL_MS)
      }
    } catch (error) {
      if (
        view === null ||
        scope.remainingMs > 0 ||
        !(error instanceof QuorateError) ||
        error.code !== 'TIMEOUT'
      )
        throw error
      throw new QuorateError('TIMEOUT', 'not-done', `the deadline passed with ${describeRemaining(view)}`, {
        cause: error,
        hint: 'the moves continue: check their progress, or wait again',
      })
    }
  }
}

const isMember = ({ nodes }: ClusterView, node: string): boolean =>
  nodes.some(({ name, dirId, state }) => (name === node || dirId === node) && state !== 'leaving')

/** Returns true if no replica or slot moves are running or pending. Pending moves are ignored while moves are paused. */
function isSettled({ underWay, next, paused, slots, awaitedNodes = [] }: ClusterView): boolean {
  const moving = underWay.length + (slots?.underWay.length ?? 0)
  return moving === 0 && (paused || next.length + awaitedNodes.length + (slots?.left ?? 0) === 0)
}

function describeRemaining({ underWay, next, waits }: ClusterView): string {
  const left = `${underWay.length} changes in progress and ${next.length} pending`
  return waits === null ? left : `${left}; ${waits}`
}

function checkedNode(node: unknown): string {
  if (typeof node === 'string' && node !== '') return node
  throw argumentInvalid(`node must be a node name, got ${String(node)}`)
}

function checkedChange(change: PlanChange): PlanChange {
  if (typeof change === 'object' && change !== null && !Array.isArray(change)) return change
  throw argumentInvalid(`change must be an object, got ${String(change)}`)
}
