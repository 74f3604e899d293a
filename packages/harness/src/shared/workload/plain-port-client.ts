// A worker's connections to the plain Redis ports, in the simulator or on real processes. Each pipeline goes to a random node, and is
// recorded as one operation.
import { pinnedDatabases } from '@quorate/protocol'
import type { WriteEnd } from '../check/whole-commands.ts'
import type { Operation } from '../history/history.ts'
import { unanswered } from '../store/client.ts'
import type { PlainPorts } from '../store/store.ts'
import { CLOSED, drawHandshake, isError, PortConnection } from './port-connection.ts'
import { answered, type Argv } from './program-calls.ts'
import type { OperationSpec, Worker } from './worker.ts'

/** Matches the errors that faults cause. One Redis would give no other error to these clients. */
export const OUTAGE: RegExp =
  /^-(?:CLOSED$|CLUSTERDOWN |EXECABORT |ERR [A-Z_]+: )|no longer stored|too many large replies/

export interface Pipeline {
  /** The database that the connection has selected. Commands that select another one must end by selecting this one again. */
  readonly database: number
  readonly commands: readonly Argv[]
  /** The token to use if the nodes require one. Default: the tenant's. */
  readonly token?: string
  /** Default: a random node. */
  readonly node?: string | undefined
  /** If set, the commands use the connection of that pipeline even if it has closed, because a new one would lack its WATCH. */
  readonly after?: SentPipeline | undefined
}

export interface SentPipeline {
  readonly operation: Operation
  readonly replies: readonly string[]
  /** Null if no node accepted a connection. */
  readonly connection: PortConnection | null
}

export function endOf(reply: string = CLOSED): WriteEnd {
  if (reply === CLOSED) return 'lost'
  if (!isError(reply)) return 'done'
  return reply.endsWith('nothing was done') || reply.startsWith('-EXECABORT') ? 'refused' : 'failed'
}

/** Returns the elements of a flat array, without their quotes. A missing value is null. */
export const valuesIn = (reply: string = '[]'): (string | null)[] =>
  reply
    .slice(1, -1)
    .split(', ')
    .map((one) => (one === 'nil' ? null : one.slice(1, -1)))

export class PlainPortClient {
  readonly #ports: PlainPorts
  readonly #unexpected: (reply: string, operation: Operation) => void
  /** Reads have connections of their own, because they would otherwise wait behind the writes that they are to observe. */
  readonly #connections = new Map<string, PortConnection>()

  /** `unexpected` is called with each error that no fault explains. */
  constructor(ports: PlainPorts, unexpected: (reply: string, operation: Operation) => void) {
    this.#ports = ports
    this.#unexpected = unexpected
  }

  /** The operation is `ok` if no reply is an error. A port answers or closes in time, so the client needs no timeout. */
  async send(worker: Worker, spec: OperationSpec, pipeline: Pipeline): Promise<SentPipeline> {
    const { commands } = pipeline
    const connection = pipeline.after?.connection ?? this.#connectionFor(worker, spec.f === 'get', pipeline)
    let replies = commands.map(() => CLOSED)
    const operation = await worker.run(spec, async () => {
      if (connection === null) return unanswered('fail', 'NOT_CONNECTED')
      replies = await connection.send(commands)
      const error = replies.find(isError)
      if (error === undefined) return answered(spec.f !== 'get', null)
      return unanswered(spec.f === 'get' ? 'fail' : 'info', /^-(?:ERR )?(\w+)/.exec(error)?.[1] ?? error)
    })
    const unexpected = replies.find((reply) =>
      isError(reply) ? !OUTAGE.test(reply) : /(?:\[|, )-/.test(reply),
    )
    if (unexpected !== undefined) this.#unexpected(unexpected, operation)
    return { operation, replies, connection }
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close()
  }

  #connectionFor(worker: Worker, isRead: boolean, pipeline: Pipeline): PortConnection | null {
    const { name, random, tenant } = worker
    const nodes = this.#ports.nodes()
    const { database, token, node = random.shuffle(nodes)[0] } = pipeline
    if (node === undefined || !nodes.includes(node)) return null
    const key = [name, isRead, node, database, token].join()
    const known = this.#connections.get(key)
    if (known?.isOpen === true) return known
    const stored = database + pinnedDatabases.length
    const opened = new PortConnection(this.#ports, node, drawHandshake(random, tenant, stored, token))
    this.#connections.set(key, opened)
    return opened
  }
}
