// Sends admin operations to a node and returns the response.
import { type ClusterView, type ErrorCode, type Operation, QuorateError, limits } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { AdminOptions } from '../api/admin.ts'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Duration } from '../api/duration.ts'
import { checkedTimeout } from '../api/options.ts'
import type { Closing } from '../closing.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import type { Links } from '../link/links.ts'
import { ATTEMPTS_PER_DEADLINE, BACKOFF_MS_MAX, BACKOFF_MS_MIN, CONNECT_STAGGER_MS } from '../limits.ts'
import type { NodeAnswer } from '../observe/status.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { type AdminRefusal, errorOf, parseAdminAnswer } from './answer.ts'

export interface AdminContext {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'random' | 'timers'>
  readonly links: Links
  readonly topology: Topology
  readonly scopes: DeadlineScopes
  readonly closing: Pick<Closing, 'refusal'>
  readonly timeoutMs: number
}

/**
 * The errors that can be retried, on another node or later. The highest-priority error is reported, because an explicit refusal is more
 * informative than a missing response.
 */
const retryablePriorities: ReadonlyMap<ErrorCode, number> = new Map([
  ['TIMEOUT', 0],
  ['CANNOT_CONNECT', 1],
  ['BAD_FRAME', 1],
  ['WRONG_CLUSTER', 1],
  ['PROTOCOL_VERSION', 2],
  // A node may accept admin operations only on some addresses, so another address of the same or a different node may work.
  ['NOT_ALLOWED', 3],
  ['OVERLOADED', 4],
  ['NO_LEADER', 4],
])

const moreInformative = (one: AdminRefusal, other: AdminRefusal): AdminRefusal =>
  (retryablePriorities.get(other.code) ?? 0) > (retryablePriorities.get(one.code) ?? 0) ? other : one

const timedOut: AdminRefusal = { code: 'TIMEOUT', outcome: 'not-done', message: 'no node answered in time' }

const neverSent = (): boolean => false

/** The result of one attempt: the cluster view (null if the operation returns none), or the reason for the failure. */
type AttemptResult = { readonly view: ClusterView | null; readonly address: string } | AdminRefusal

export class AdminRpcClient {
  readonly #context: AdminContext
  /**
   * True after all nodes have been tried and none accepts changes from this client. The client then accepts the first read-only view
   * instead of trying further nodes.
   */
  #isReadOnly = false

  constructor(context: AdminContext) {
    this.#context = context
  }

  /**
   * Executes an admin operation. Two rules apply to changes:
   * - A change is only sent to a node that has just returned a cluster view, because an unresponsive node would make its outcome `unknown`.
   * - A change is never resent after an unknown outcome, because the repeat could undo another operator's later change.
   * @throws QuorateError
   */
  async operate(
    operation: Operation,
    { timeout, signal }: AdminOptions<Duration>,
  ): Promise<ClusterView | null> {
    const refusal = this.#context.closing.refusal()
    if (refusal !== null) throw refusal
    const json = encodeOperation(operation)
    const isView = operation.do === 'view'
    const timeoutMs = checkedTimeout(timeout, this.#context.timeoutMs)
    return this.#context.scopes.run({ timeoutMs, signal }, async (scope) => {
      let failure = timedOut
      while (scope.remainingMs > 0) {
        const { replaced } = this.#context.links
        if (replaced !== null) throw errorOf({ ...replaced, outcome: 'not-done' })
        let end = await this.#fetchView(scope, isView ? json : encodeOperation({ do: 'view' }))
        if (!isView && 'view' in end) end = await this.#request(scope, end.address, json, false)
        if ('view' in end) return end.view
        failure = moreInformative(failure, end)
        await scope.pause(BACKOFF_MS_MIN, BACKOFF_MS_MAX).catch(ignoreTimeout)
      }
      throw errorOf(failure)
    })
  }

  /**
   * Requests a view from each node in turn, starting with the connected ones. It prefers a node that accepts changes from this client,
   * because that view is more complete. If no node returns a view, returns the most informative failure.
   */
  async #fetchView(scope: DeadlineScope, json: string): Promise<AttemptResult> {
    const { links, topology } = this.#context
    const failures: AdminRefusal[] = []
    let readOnlyAnswer: AttemptResult | null = null
    for (const address of new Set([...links.connected, ...topology.allAddresses()])) {
      if (scope.remainingMs <= 0) break
      // Query the nodes sequentially, because the first one usually returns a view.
      const answer = await this.#request(scope, address, json, true)
      if (!('view' in answer)) failures.push(answer)
      else if (answer.view?.onlyLooks === undefined || this.#isReadOnly) return answer
      else readOnlyAnswer ??= answer
    }
    if (readOnlyAnswer !== null) {
      this.#isReadOnly = true
      return readOnlyAnswer
    }
    const bestFailure = failures.reduce(moreInformative, timedOut)
    if (bestFailure.code === 'NOT_ALLOWED') throw errorOf(bestFailure)
    return bestFailure
  }

  /** Sends the request to one node. Retryable failures are returned, and all others are thrown. */
  async #request(
    scope: DeadlineScope,
    address: string,
    json: string,
    isView: boolean,
  ): Promise<AttemptResult> {
    scope.check()
    const answer = await this.#answerOf(scope, address, json, isView)
    const read = 'failure' in answer ? answer.failure : parseAdminAnswer(answer.json)
    if ('view' in read) return { ...read, address }
    const { code, message, cause } = read
    const failure = { code, message, cause, outcome: isView ? 'not-done' : read.outcome } as const
    if (failure.outcome === 'unknown' || !retryablePriorities.has(code)) throw errorOf(failure)
    return failure
  }

  /**
   * Resolves with a node's response. If the node does not connect quickly, the request is still unsent and can safely go to another node.
   * View requests also time out early, but a change that has been sent waits for its response until the deadline.
   */
  async #answerOf(scope: DeadlineScope, address: string, json: string, isView: boolean): Promise<NodeAnswer> {
    const { runtime, links, timeoutMs } = this.#context
    const link = links.to(address)
    const timers: Timer[] = []
    let cancelRequest = neverSent
    const answer = new Promise<NodeAnswer>((resolve) => {
      const fail = (code: ErrorCode, message: string): void =>
        resolve({ failure: new QuorateError(code, 'not-done', `${address} ${message}`) })
      cancelRequest = link.requestAdmin({ type: 'operate', json }, resolve)
      const connectTimer = runtime.timers.after(CONNECT_STAGGER_MS, () => {
        if (!link.isReady) fail('CANNOT_CONNECT', 'did not connect in time')
      })
      timers.push(connectTimer)
      if (!isView) return
      const attemptMs = timeoutMs / ATTEMPTS_PER_DEADLINE
      timers.push(runtime.timers.after(attemptMs, () => fail('TIMEOUT', 'did not answer in time')))
    })
    try {
      return await scope.race(answer)
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      const { code, message, cause } = error
      return { failure: new QuorateError(code, cancelRequest() ? 'unknown' : 'not-done', message, { cause }) }
    } finally {
      cancelRequest()
      for (const timer of timers) timer.cancel()
    }
  }
}

function encodeOperation(operation: Operation): string {
  const json = JSON.stringify(operation)
  if (Buffer.byteLength(json) <= limits.operationBytes) return json
  throw argumentInvalid(`the change is too large: the limit is ${limits.operationBytes} bytes as JSON`)
}

/** Ignores a timeout during the backoff, so that the error from the preceding attempts is reported instead. */
function ignoreTimeout(error: unknown): void {
  if (!(error instanceof QuorateError) || error.code !== 'TIMEOUT') throw error
}
