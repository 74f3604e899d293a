// Keeps a connection from running commands whose meaning an earlier refusal has changed, or that its client is going to send again
// (docs/internals/redis-errors.md). The port cannot see where a pipeline ends, so any later command may
// have been sent before the client saw the refusal.
import { ErrorReply } from '@quorate/protocol'
import { EMPTY_BUFFER, keywordOf, lowerCaseOf, storedNumberAdvice } from '@quorate/redis-commands'
import { isolated, isolatedFailure } from '../cluster/failure-detector.ts'
import type { ClientState, PortCommand, PortRequest } from '../context.ts'
import { internalError, isIndeterminate, isOutage } from '../protocol/failure-of.ts'
import { NO_REPLY, type PortReply } from '../protocol/reply.ts'
import type { ServerInfo } from '../state/server-info.ts'
import type { Job } from './job.ts'

export interface GuardedConnection {
  readonly client: ClientState
  /** True if no further command has arrived. */
  readonly needsInput: boolean
}

/** What the guard needs to know when a command arrives. `server` is undefined until the connection has reached the cluster. */
export interface Arrival {
  readonly server: Pick<ServerInfo, 'isIsolated'> | undefined
  /** True if the command would run without a token. */
  readonly isAnonymous: boolean
}

export const NO_TOKEN: ErrorReply = new ErrorReply('NOAUTH Authentication required.')

const PORT_OPENED = new ErrorReply(
  'ERR the Redis port was closed, and is open now; connect again; nothing was done',
)

const noDatabase = (refused: number): ErrorReply =>
  new ErrorReply(
    `ERR this connection has no database, because its SELECT ${refused} failed: ${storedNumberAdvice(refused)}; nothing was done`,
  )

/** The cluster clients of these libraries keep a node in their slot map until it says CLUSTERDOWN or a command loses its connection. */
const KEEPS_SLOT_MAP = /^(?:redis-py|rueidis)/

export class RefusalGuard {
  /** While this is false and the client has a database, `admit` would change nothing, and the dispatcher does not call it. */
  isActive = false
  /** Invariant: while this is false, the client can send its current pipeline again without repeating a change. */
  mayHaveWritten = false
  readonly #connection: GuardedConnection
  /** Never cleared. go-redis sends a whole pipeline again if its first reply is CLUSTERDOWN, so the connection must not write any more. */
  #hasSaidClusterDown = false
  /** True if a command on keys has failed at the isolated node, and the client needs a lost connection to look for another node. */
  #shouldFailOver = false
  /** True once NOAUTH has refused a MULTI or SELECT. */
  #hasLostState = false
  /** Never cleared, because the closed port may have refused a SELECT, a HELLO or a command of a transaction. */
  #hasMetGate = false

  constructor(connection: GuardedConnection) {
    this.#connection = connection
  }

  /** Returns the request, or a stand-in that refuses it or closes the connection. */
  admit(request: PortRequest, { server, isAnonymous }: Arrival): PortRequest {
    if (this.#hasLostState && isAnonymous && request.definition?.tokenIn === undefined)
      return standIn(request, closing)
    const { refusedDatabase } = this.#connection.client
    if (refusedDatabase !== null && usesDatabase(request))
      return standIn(request, refusingWith(noDatabase(refusedDatabase)))
    const isIsolated = server?.isIsolated() === true
    this.#shouldFailOver &&= isIsolated
    if (this.#shouldFailOver && !this.mayHaveWritten && request.keys.length > 0)
      return standIn(request, closing)
    if (!this.#hasSaidClusterDown || !mayWrite(request)) return request
    // Once the node serves again, a refusal would last for ever. A new connection can write.
    return standIn(request, isIsolated ? refusingWith(isolatedFailure) : closing)
  }

  /**
   * Returns the error for a command that is about to start, given that of a closed port. The connection ends only once the port has
   * opened, because ioredis shows no error of a connection that ends during its handshake.
   */
  atGate(closed: ErrorReply | null): ErrorReply | null {
    this.#hasMetGate ||= closed !== null
    if (closed !== null || !this.#hasMetGate) return closed
    this.#connection.client.end(true)
    return PORT_OPENED
  }

  /** Call this for each reply that is no error, until `mayHaveWritten` is true. */
  succeeded(job: Job): void {
    this.mayHaveWritten ||= mayHaveEffect(job)
  }

  /** Call this for each error, before any later command starts. Returns the error to send. */
  failed(job: Job, error: ErrorReply, server?: Pick<ServerInfo, 'isCluster' | 'isIsolated'>): ErrorReply {
    const { client, needsInput } = this.#connection
    const { request } = job
    const isRefusal = isOutage(error) || error === isolatedFailure
    if (error === isolated) return this.#clusterDown(job)
    if (isIndeterminate(error) || error === internalError) this.succeeded(job)
    // A command that was too large to read has its name only in `argv`.
    if (lowerCaseOf(request.argv[0] ?? EMPTY_BUFFER) === 'watch')
      client.hasFailedWatch ||= client.queue === null && (request.name === '' || request.args.length > 0)
    else if (isLast(job) && (isRefusal || error === NO_TOKEN)) this.#refused(request, error)
    const needsLostConnection = server?.isCluster === true || KEEPS_SLOT_MAP.test(client.library)
    if (isRefusal && needsInput && needsLostConnection && server?.isIsolated() === true) {
      this.isActive = this.#shouldFailOver = true
      // This write has waited for its deadline, and the client has sent no command that still waits. Its pipeline has therefore ended.
      if (isIndeterminate(error)) this.mayHaveWritten = false
    }
    return error
  }

  /** The commands behind a job that is no barrier may have started, so such a job must not invite the client to repeat them. */
  #clusterDown({ order }: Job): ErrorReply {
    if (order !== 'barrier') return isolatedFailure
    this.isActive = this.#hasSaidClusterDown = true
    return isolated
  }

  /** Handles a valid command that the node has refused. After a mistake such as `SELECT 99`, the connection goes on as in Redis. */
  #refused(request: PortRequest, error: ErrorReply): void {
    const { client } = this.#connection
    const { name, definition } = request
    if (name === 'exec' && client.queue !== null) {
      client.queue = null
      client.hasFailedWatch = false
    } else if (client.queue !== null && definition?.inMulti === undefined) client.queue.isDirty = true
    if (error === NO_TOKEN) {
      // Libraries try their first commands without a token, so the connection stays. NOAUTH refuses the later commands too.
      if (name === 'multi' || name === 'select') this.isActive = this.#hasLostState = true
    } else if (changesLaterCommands(request)) client.end(true)
  }
}

/** Returns true if no later command has been taken when the job fails. Otherwise an open transaction is a later one, and must go on. */
const isLast = ({ order }: Job): boolean => order === 'barrier' || order === 'atOnce'

const LOCAL_COMMANDS = new Set(['multi', 'discard', 'unwatch', 'select', 'reset'])

/** Returns true if the command only changes the state of a connection that has never reached the cluster. */
export function needsNoCluster({ name, definition, args }: PortRequest, { queue }: ClientState): boolean {
  if (definition?.tokenIn?.(args) !== undefined) return false
  if (queue !== null && definition?.inMulti === undefined) return true
  return LOCAL_COMMANDS.has(name) || (name === 'client' && keywordOf(args[0]) === 'REPLY')
}

const changesLaterCommands = ({ name, definition, args }: PortRequest): boolean =>
  LOCAL_COMMANDS.has(name) ||
  definition?.tokenIn !== undefined ||
  (name === 'client' && ['REPLY', 'TRACKING', 'CACHING'].includes(keywordOf(args[0])))

const usesDatabase = ({ name, definition, keys }: PortRequest): boolean =>
  keys.length > 0 ||
  name === 'watch' ||
  definition?.script !== undefined ||
  definition?.databaseWide !== undefined

export const mayWrite = ({ definition, keys }: PortRequest): boolean =>
  definition !== undefined &&
  definition.isReadOnly !== true &&
  definition.pubsub === undefined &&
  (keys.length > 0 || definition.script !== undefined || definition.databaseWide !== undefined)

const mayHaveEffect = ({ request, transaction }: Job): boolean =>
  transaction !== null || request.definition?.pubsub === 'publish' || mayWrite(request)

/** As any invalid command does, it makes the EXEC of an open transaction abort. */
const refusingWith = (refusal: ErrorReply): PortCommand => ({
  arguments: [0, 0],
  refusal,
  run: () => refusal,
})

/** It is a barrier, so all earlier commands have their replies, and no later one starts. */
const closing: PortCommand = {
  arguments: [0, 0],
  inMulti: 'runs',
  servesSubscribers: true,
  run: (_, { client }): PortReply => {
    client.end(true)
    return NO_REPLY
  },
}

const standIn = ({ argv }: PortRequest, definition: PortCommand): PortRequest => ({
  argv,
  name: '',
  definition,
  args: [],
  keys: [],
  bytes: 0,
})
