// Fetches the status document of every node in the shard map, and the history of a node.
import { type NodeHistory, QuorateError } from '@quorate/protocol'
import type { NodeReport } from '../api/cluster.ts'
import type { Duration } from '../api/duration.ts'
import { type OperationOptions, checkedTimeout } from '../api/options.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { onAbort } from '../time/abort-listeners.ts'

/** A node's JSON response and feature bits, or the reason why it did not respond. */
export type NodeAnswer =
  | { readonly json: string; readonly features: number }
  | { readonly failure: QuorateError }

/** Requests one node's status. Returns a function that cancels the request. */
export type RequestStatus = (address: string, answered: (answer: NodeAnswer) => void) => () => void

export interface StatusContext {
  readonly runtime: Pick<ClientRuntime, 'timers'>
  readonly requestStatus: RequestStatus
  readonly topology: Topology
  readonly timeoutMs: number
}

/** Resolves with one report per node, in shard map order. A node that does not respond in time gets a report with a `TIMEOUT` error. */
export async function queryAllNodes(
  context: StatusContext,
  options: OperationOptions<Duration>,
): Promise<readonly NodeReport[]> {
  const timeoutMs = checkedTimeout(options.timeout, context.timeoutMs)
  const nodes = context.topology.map?.nodes ?? []
  return Promise.all(
    nodes.map(async ({ name, clientAddress }) => {
      const answer = await queryNode(context, clientAddress, timeoutMs, options.signal)
      return reportOf(name, clientAddress, answer)
    }),
  )
}

/** `requestStatus` sends the request for the history. */
export async function queryHistory(
  context: Pick<StatusContext, 'runtime' | 'requestStatus'>,
  address: string,
  { timeout, signal }: { readonly timeout: number; readonly signal: AbortSignal },
): Promise<NodeHistory> {
  const answer = await queryNode(context, address, timeout, signal)
  if ('failure' in answer) throw answer.failure
  return JSON.parse(answer.json) as NodeHistory
}

function queryNode(
  context: Pick<StatusContext, 'runtime' | 'requestStatus'>,
  address: string,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<NodeAnswer> {
  return new Promise((resolve) => {
    const ended: (() => void)[] = []
    const finish = (answer: NodeAnswer): void => {
      for (const end of ended) end()
      resolve(answer)
    }
    const fail = (code: 'TIMEOUT' | 'ABORTED', message: string): void =>
      finish({ failure: new QuorateError(code, 'not-done', message) })
    const abort = (): void => fail('ABORTED', 'the status request was aborted')
    if (signal?.aborted === true) return abort()
    if (signal !== undefined) ended.push(onAbort(signal, abort))
    const timer = context.runtime.timers.after(timeoutMs, () =>
      fail('TIMEOUT', `${address} did not answer in time`),
    )
    ended.push(() => timer.cancel(), context.requestStatus(address, finish))
  })
}

function reportOf(name: string, clientAddress: string, answer: NodeAnswer): NodeReport {
  if ('failure' in answer) return { name, clientAddress, status: null, error: answer.failure }
  const { features } = answer
  try {
    const status: unknown = JSON.parse(answer.json)
    if (typeof status === 'object' && status !== null) {
      return { name, clientAddress, status: status as Record<string, unknown>, error: null, features }
    }
  } catch {
    // Invalid JSON falls through to the error below, as does JSON that is not an object.
  }
  const error = new QuorateError('BAD_FRAME', 'not-done', `${clientAddress} sent an invalid status document`)
  return { name, clientAddress, status: null, error, features }
}
