// A client of a fake cluster, with a script that answers its writes one after the other.
import type { ClientReply } from '@quorate/protocol'
import { CONNECT_OPTIONS } from '../../src/api/known-names.ts'
import {
  type Client,
  type ConnectOptions,
  type OperationEvent,
  QuorateError,
  connect,
} from '../../src/index.ts'
import {
  type ReceivedRequest,
  type FakeCluster,
  type FakeClusterOptions,
  type FakeNode,
  type ScriptedResponse,
  createFakeCluster,
} from './fake-cluster.ts'

export interface Scripted {
  readonly cluster: FakeCluster
  readonly cache: Client
  readonly events: OperationEvent[]
  /** Sets what the nodes do with the next attempts of commands, in order. Later attempts are served. */
  readonly say: (
    ...response: readonly (
      | ScriptedResponse
      | ((received: ReceivedRequest, node: FakeNode) => ScriptedResponse)
    )[]
  ) => void
  /** Returns the requests with commands so far. */
  readonly commands: () => readonly {
    readonly node: string
    readonly at: number
    readonly request: ReceivedRequest
  }[]
  /** Returns `session/sequence` of each attempt so far. */
  readonly names: () => readonly string[]
}

export async function createScripted(options: FakeClusterOptions & ConnectOptions = {}): Promise<Scripted> {
  const cluster = await createFakeCluster({ shards: 1, ...options })
  const events: OperationEvent[] = []
  const { time } = cluster
  const cache = await time.until(
    connect(cluster.addresses, {
      runtime: cluster.runtime,
      observer: (event) => events.push(event),
      ...Object.fromEntries(Object.entries(options).filter(([name]) => CONNECT_OPTIONS.has(name))),
    }),
  )
  // From here on the leader is known and a session is open, so only what the test says happens.
  await time.until(cache.set('warm up', 0))
  cluster.received.length = 0
  events.length = 0
  const queue: (ScriptedResponse | ((received: ReceivedRequest, node: FakeNode) => ScriptedResponse))[] = []
  cluster.script = (received, node) => {
    if (received.type !== 'write' || received.section.kind !== 'commands') return 'serve'
    const response = queue.shift() ?? 'serve'
    return typeof response === 'function' ? response(received, node) : response
  }
  const commands: Scripted['commands'] = () =>
    cluster.received.filter(({ request }) => request.type === 'write' && request.section.kind === 'commands')
  return {
    cluster,
    cache,
    events,
    say: (...response) => void queue.push(...response),
    commands,
    names: () =>
      commands().flatMap(({ request }) => {
        if (request.type !== 'write' || request.section.kind !== 'commands') return []
        const { session, commands: sent } = request.section
        return sent.map(({ sequence }) => `${session.group}.${session.version}/${sequence}`)
      }),
  }
}

type Refusal = Omit<Extract<ClientReply, { type: 'refused' }>, 'requestId'>
type Open = Omit<Extract<ClientReply, { type: 'open' }>, 'requestId'>

export function refused(code: Refusal['code'], leader: string | null = null): Refusal {
  return { type: 'refused', code, leader }
}

export function open(code: Open['code'] = 'LEADERSHIP_LOST', leader: string | null = null): Open {
  return { type: 'open', code, leader }
}

/** Returns how an operation ended, as a value. */
export async function ending(
  promise: Promise<unknown>,
): Promise<{ ok: unknown } | { code: string; outcome: 'not-done' | 'unknown' }> {
  try {
    return { ok: await promise }
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    return { code: error.code, outcome: error.outcome }
  }
}
