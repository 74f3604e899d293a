// Finds the cluster: one node that answers with a shard map is enough.
import { type ErrorCode, QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { PROTOCOL_HINT } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import { backoffMs } from '../calls/retry-policy.ts'
import type { CallDispatcher } from '../dispatch/call-dispatcher.ts'
import { CONNECT_STAGGER_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'

export interface DiscoveryDeps {
  readonly runtime: ClientRuntime
  readonly calls: CallDispatcher
  readonly topology: Topology
  readonly events: Events
  readonly timeoutMs: number
}

/**
 * Resolves once the client has a shard map that assigns slots. Cycles through the endpoints until the deadline, without waiting for an
 * unresponsive endpoint before trying the next. Event loop stalls do not count against the timeout, because programs often connect during a
 * CPU-heavy startup.
 * @throws QuorateError `CANNOT_CONNECT` (or the code of a node's refusal), `not-done`.
 */
export function findCluster({ runtime, calls, topology, events, timeoutMs }: DiscoveryDeps): Promise<void> {
  return new Promise((resolve, reject) => {
    let finished = false
    let timer: Timer | null = null
    let next = 0
    let remainingMs = timeoutMs
    /**
     * The latest failure of each address, if it concerns TLS, the token or the protocol version. These are more useful to report than
     * another node being down.
     */
    const refusals = new Map<string, Failure>()
    const finish = (settle: () => void): void => {
      if (finished) return
      finished = true
      timer?.cancel()
      stopListening()
      stopCollecting()
      settle()
    }
    const tryNext = (): void => {
      if (finished) return
      if (remainingMs <= 0 || calls.links.isAccessDenied || calls.isClosed)
        return finish(() =>
          reject(cannotConnect([...refusals.values()].at(-1) ?? calls.links.lastFailure, topology)),
        )
      const address = topology.seeds[next % topology.seeds.length]
      next += 1
      if (address !== undefined) calls.links.to(address)
      // Add jitter after each round through the endpoints, so that the clients of a restarted cluster do not all reconnect at once.
      const jitter = backoffMs({ overloadCount: 0 }, 0, runtime.random.next())
      const roundMs = next % topology.seeds.length === 0 ? CONNECT_STAGGER_MS + jitter : CONNECT_STAGGER_MS
      const pauseMs = Math.min(roundMs, remainingMs)
      // Subtract only the planned pause, so that a late timer does not use up the timeout.
      remainingMs -= pauseMs
      timer = runtime.timers.after(pauseMs, tryNext)
    }
    const stopListening = events.on('topology', () => {
      if (topology.isServing) finish(resolve)
    })
    const stopCollecting = events.on('reconnecting', ({ address, code, message }) => {
      refusals.delete(address)
      if (code === 'PROTOCOL_VERSION' || /\b(?:TLS|certificate|token)\b/.test(message))
        refusals.set(address, { code, message })
    })
    tryNext()
  })
}

function cannotConnect(failure: Failure | null, topology: Topology): QuorateError {
  if (topology.map !== null) {
    return new QuorateError('CANNOT_CONNECT', 'not-done', 'the cluster has not been formed yet', {
      hint: 'a cluster serves clients once all nodes named by --bootstrap have connected to each other; bootstrap_waits in their logs says why they have not',
    })
  }
  return new QuorateError(
    failure?.code ?? 'CANNOT_CONNECT',
    'not-done',
    `no node answered at ${seedsWithReason(topology.seeds, failure)}`,
    { hint: hintFor(failure?.code) },
  )
}

function hintFor(code: ErrorCode | undefined): string {
  if (code === 'PROTOCOL_VERSION') return PROTOCOL_HINT
  if (code === 'NOT_ALLOWED')
    return 'create a token with "quorate token create"; to send it to another machine without TLS, set tls: false'
  return 'check that the nodes are running and that these are their client addresses'
}

/**
 * Lists the seeds and the failure without repeating a seed. The failure's message usually starts with its seed, so that seed is listed
 * last: `a:1, b:1: ECONNREFUSED`.
 */
function seedsWithReason(seeds: readonly string[], failure: Failure | null): string {
  if (failure === null) return seeds.join(', ')
  const others = seeds.filter((seed) => !failure.message.startsWith(`${seed}: `))
  if (others.length === seeds.length) return `${seeds.join(', ')}: ${failure.message}`
  return [...others, failure.message].join(', ')
}
