// Starts the commands of one connection, with the rights of its token (docs/internals/redis-port.md).
import { type Cache, QuorateError } from '@quorate/client'
import { CommandError, EMPTY_BUFFER, crossDatabase, type LimitName, limitOf } from '@quorate/redis-commands'
import {
  ErrorReply,
  type OpenMeter,
  type PortAccess,
  type RawClient,
  slotOf,
  UnsupportedReply,
} from '@quorate/protocol'
import { Batcher } from '../batch/batcher.ts'
import { ClusterClient } from '../cluster/cluster-client.ts'
import type { SlotHistory } from '../cluster/slot-history.ts'
import type { SlotRange, PortTopology } from '../cluster/topology.ts'
import type { Context, PortRequest } from '../context.ts'
import { sparingPlaceholders } from '../multi/own-removals.ts'
import { causeOf, ScriptError } from '../protocol/error-causes.ts'
import { errorReplyOf, failureOf, internalError, isIndeterminate, isOutage } from '../protocol/failure-of.ts'
import { Confirmations, NO_REPLY, type PortReply } from '../protocol/reply.ts'
import type { Subscriber } from '../pubsub/subscriber.ts'
import type { ClientPool } from '../state/client-pool.ts'
import type { CommandCounter, CommandStats } from '../state/command-stats.ts'
import { CommandWork, ConnectionWork, estimatedUs, shownNameOf } from '../state/command-work.ts'
import type { ServerInfo } from '../state/server-info.ts'
import { SLOW_MS, type SlowLog } from '../state/slow-log.ts'
import type { ClientTracking } from '../tracking/client-tracking.ts'
import type { Abandonment } from './abandonment.ts'
import { ConnectionAccess, isRefusedRight } from './connection-access.ts'
import type { JobOwner } from './end-call.ts'
import { executeCommand, QUEUED, runCommand } from './execute-command.ts'
import { type Job, preparedOf } from './job.ts'
import { jobOf } from './job-of.ts'
import { isReadJob, readContextOf } from './read-jobs.ts'
import { type GuardedConnection, needsNoCluster, NO_TOKEN, RefusalGuard } from './refusal-guard.ts'
import { startCall } from './start-call.ts'

export interface DispatcherDeps extends Pick<
  Context,
  'cursors' | 'mapReaders' | 'scripts' | 'largeMemory' | 'listingStarts' | 'now' | 'runtime'
> {
  readonly clientPool: ClientPool
  readonly access: PortAccess | undefined
  readonly openMeter: OpenMeter | undefined
  readonly slowLog: SlowLog
  readonly commandStats: CommandStats
  readonly slotHistory: SlotHistory
  readonly topologyOf: (cache: Cache) => PortTopology
  readonly plainTopologyOf: (cache: Cache) => PortTopology
  /** Returns the server information that a client with this token is allowed to see. */
  readonly serverInfoFor: (token: string | null) => ServerInfo
  /** Returns the reply to every command while the port must not serve, and otherwise null. */
  readonly refusal: () => ErrorReply | null
  /** Returns false while clients need a token. */
  readonly allowsAnonymous: () => boolean
  /** Called with the name of an unsupported command or subcommand. */
  readonly missing: (command: string) => void
  /** Called when a command, or a command of a transaction, has failed at a limit. */
  readonly exceeded: (where: { limit: LimitName; command: string; database: number }, error: string) => void
  /** Called when a command throws an unexpected error. */
  readonly failed: (error: unknown) => void
}

export interface DispatcherOwner
  extends Pick<JobOwner, 'finish' | 'proceed' | 'earlierAnswered'>, GuardedConnection {
  readonly subscriber: Subscriber
  readonly tracking: ClientTracking
  readonly abandoned: Abandonment
  readonly isEnding: boolean
  readonly hasLeft: boolean
  blocked(): void
  tokenChanged(token: string | null): void
}

/** Every client that `connect` returns is also a `RawClient`. The public type hides this, because users must not depend on it. */
type PooledCache = Cache & RawClient

const batchers = new WeakMap<PooledCache, Batcher>()

/** The name of an unsupported command is truncated to this length in the log. */
const SHOWN_BYTES = 64
/** An error can repeat an argument of any length. */
const LOGGED_ERROR_LENGTH = 512
const SCRIPT_FAILED = 'a script has failed; only its client gets the text, which may hold keys and values'
/** Only these commands are logged with their first argument, the subcommand. Any other argument could be a secret. */
const HAS_SUBCOMMANDS =
  /^(?:client|cluster|command|config|function|memory|object|pubsub|script|sentinel|xgroup|xinfo)$/

/** Returns the command name, sanitized so that it is safe to log. */
function unsupportedCommandName([name = EMPTY_BUFFER, subcommand = EMPTY_BUFFER]: readonly Buffer[]): string {
  const command = sanitize(name)
  return HAS_SUBCOMMANDS.test(command) ? `${command} ${sanitize(subcommand)}` : command
}

const sanitize = (word: Buffer): string =>
  word
    .toString('latin1', 0, SHOWN_BYTES)
    .toLowerCase()
    .replaceAll(/[^!-~]/g, '?')

export class Dispatcher implements JobOwner {
  readonly pipeline: JobOwner['pipeline']
  readonly access: ConnectionAccess
  readonly work: ConnectionWork
  readonly #deps: DispatcherDeps
  readonly #owner: DispatcherOwner
  readonly #guard: RefusalGuard
  #token: string | null = null
  /** It is kept, because looking it up hashes the token, and fails once the token is revoked. */
  #tokenName: string | null = null
  #hasAcquired = false
  /** The context with the pooled client. It is reused across commands, because most connections never switch clients. */
  #context: Context | null = null
  /** True if `#context` belongs to the current token. */
  #isCurrent = false
  /** The number of jobs that are waiting for the pooled client. While it is non-zero, later jobs wait too, to preserve their order. */
  #acquiring = 0
  /** True once the connection has waited for the cluster in vain. Commands that need no cluster do not wait again. */
  #hasTimedOut = false

  constructor(deps: DispatcherDeps, owner: DispatcherOwner, pipeline: JobOwner['pipeline']) {
    this.pipeline = pipeline
    this.access = new ConnectionAccess(deps.access, owner.client)
    this.#deps = deps
    this.#owner = owner
    this.#guard = new RefusalGuard(owner)
    this.work = new ConnectionWork(deps.openMeter, () => ({
      protocol: 'redis',
      address: owner.client.address,
      token: this.#tokenName,
      name: shownNameOf(owner.client),
      link: null,
    }))
  }

  /** Null until the client has sent a token. */
  get token(): string | null {
    return this.#token
  }

  get hasAcquired(): boolean {
    return this.#hasAcquired
  }

  get isUnauthenticated(): boolean {
    return this.#token === null && !this.#deps.allowsAnonymous()
  }

  /** Null while a job that starts would have to wait for the pooled client. */
  get #currentContext(): Context | null {
    return this.#isCurrent && this.#acquiring === 0 ? this.#context : null
  }

  /** Decides what the command has to wait for, if it is the next that the pipeline takes. */
  jobOf(given: PortRequest, holdsLargeMemory: boolean): Job {
    const { client, subscriber } = this.#owner
    let request = this.#guard.isActive || client.refusedDatabase !== null ? this.#admit(given) : given
    if (client.watched.size > 0) request = sparingPlaceholders(request, client)
    const servesAllCommands = !subscriber.isInSubscriberMode && !this.isUnauthenticated
    return jobOf(request, {
      client,
      servesAllCommands,
      server: this.#context?.server,
      mayRunEarly: this.#currentContext !== null && !holdsLargeMemory,
    })
  }

  #admit(request: PortRequest): PortRequest {
    const isAnonymous = this.#token === null && !this.isUnauthenticated
    return this.#guard.admit(request, { server: this.#context?.server, isAnonymous })
  }

  /** Does the part of a job that later commands depend on, because they are parsed before it starts. */
  added(job: Job, counter: CommandCounter): void {
    const { client, tracking } = this.#owner
    job.counter = counter
    this.work.charge(estimatedUs(job.request))
    if (isCall(job)) this.work.recordCall()
    if (tracking.tracker !== null) tracking.added(job.number, job.request, job.database)
    if (client.replies === 'skip') client.replies = 'on'
    if (job.order === 'atOnce') this.start(job)
    else if (job.order === 'key') {
      if (job.transaction !== null) client.queue = null
      // Preparing an EVAL caches its script, which a later EVALSHA in another slot may need first.
      if (job.transaction !== null || job.request.definition?.script !== undefined) preparedOf(job)
    }
  }

  start(job: Job): void {
    const before = this.#token
    const { definition, args } = job.request
    const token = this.#owner.subscriber.isInSubscriberMode ? undefined : definition?.tokenIn?.(args)
    if (token !== undefined) this.release(token)
    // Refuse without consulting the node. Libraries send a few setup commands first, and checking each with the node would take a second.
    if (this.isUnauthenticated) return this.finish(job, NO_TOKEN)
    const context = this.#currentContext
    if (context !== null) this.#dispatch(job, context)
    else if (!this.#runsWithoutCluster(job)) void this.#acquire(job, token, before)
  }

  /** Runs a command such as MULTI or SELECT although the cluster is out of reach. Returns false if the command needs the cluster. */
  #runsWithoutCluster(job: Job): boolean {
    const { client, subscriber, tracking } = this.#owner
    if (!this.#hasTimedOut || this.#context !== null || !needsNoCluster(job.request, client)) return false
    // The cast is safe: these commands use the cluster only for watched keys, and the connection has none yet.
    this.#dispatch(job, { client, subscriber, tracking } as Context)
    return true
  }

  #dispatch(job: Job, context: Context): void {
    const { abandoned } = this.#owner
    try {
      const refusal = this.#guard.atGate(this.#deps.refusal()) ?? abandoned.refusalOf(job)
      if (refusal !== null) return this.#refuse(job, refusal, context)
      // The later jobs that share this job's call have the same slot, and need no check.
      const moved = redirection(job, context)
      if (moved !== null) this.finish(job, moved)
      else if (job.order === 'key') startCall(job, context, this, abandoned.isFromBeforeStall(job))
      else this.#run(job, isReadJob(job) ? readContextOf(context) : context)
    } catch (error) {
      this.finish(job, this.errorReply(error))
    }
  }

  /** An EXEC that is a barrier still has to end its transaction and its watches. */
  #refuse(job: Job, refusal: ErrorReply, context: Context): void {
    if (job.transaction === null || job.order === 'key') return this.finish(job, refusal)
    job.transaction.refusal = refusal
    this.#run(job, context)
  }

  /** The commands that have started keep their context, whose check now aborts their writes. */
  stalled(): void {
    this.#context &&= { ...this.#context, isAbandoned: this.#owner.abandoned.isAbandoned }
  }

  /** Executes a job through its command's `run` handler. */
  #run(job: Job, context: Context): void {
    const { request, order } = job
    const { client } = context
    const { clock } = this.#deps.runtime
    const startedAt = order === 'atOnce' ? null : clock.monotonicMs()
    if (startedAt !== null) job.work = new CommandWork(this.work)
    // Only a barrier's handler reaches a leader, and it runs alone.
    if (order === 'barrier') client.work = job.work
    const end = (reply: PortReply): void =>
      this.finish(job, reply, job.isSilent || (order === 'barrier' && client.replies !== 'on'))
    // A later MULTI may have begun while the job waited.
    const reply = (order === 'inTurn' ? runCommand : executeCommand)(request, context)
    if (startedAt !== null) job.work?.add((clock.monotonicMs() - startedAt) * 1_000)
    if (reply instanceof Promise)
      void reply.catch((error: unknown) => this.errorReply(error)).then((one) => (end(one), this.proceed()))
    else end(reply)
  }

  startClock(jobs: readonly Job[]): void {
    for (const job of jobs) {
      job.work ??= new CommandWork(this.work)
      for (const command of preparedOf(job)) if (!(command instanceof ErrorReply)) command.work = job.work
    }
  }

  /** Ends the job's timing for SLOWLOG and INFO. A job that blocks counts only until then. */
  stopClock(job: Job): void {
    const { work, counter, request } = job
    if (work === null) return
    job.work = null
    const leastUs = estimatedUs(request)
    // Each call that is counted adds its estimate.
    if (counter !== null) counter.workUs += Math.max(0, work.us - leastUs)
    const durationMs = Math.max(work.us, leastUs) / 1_000
    if (durationMs >= SLOW_MS)
      this.#deps.slowLog.add(job.request, this.#owner.client, {
        token: this.#token,
        at: this.#deps.now(),
        durationMs,
      })
  }

  finish(job: Job, given: PortReply, isSilent: boolean = job.isSilent): void {
    const { request, transaction } = job
    const { commandStats } = this.#deps
    let reply = given
    if (reply instanceof ErrorReply) reply = this.#guard.failed(job, reply, this.#context?.server)
    else if (!this.#guard.mayHaveWritten && (job.writes || job.key === null)) this.#guard.succeeded(job)
    if (job.work !== null) {
      if (isOutage(given)) job.work.unanswered()
      this.stopClock(job)
    }
    if (reply instanceof ErrorReply) this.#failed(job, reply)
    else if (transaction !== null && Array.isArray(reply))
      // As in Redis, a queued command counts only when EXEC has executed it.
      for (const [at, queued] of transaction.commands.entries()) {
        const one: PortReply = reply[at]
        commandStats.count(commandStats.counterOf(queued), one, estimatedUs(queued))
        if (one instanceof ErrorReply) this.#failed(job, one, true)
      }
    // At the plain port, only the keys of different databases are in different slots, so the advice of `crossSlot` would mislead.
    const isCrossDatabase = !this.#owner.client.settings.isCluster && causeOf(reply) === 'crossSlot'
    const sent = isCrossDatabase ? crossDatabase : reply
    if (job.counter !== null && sent !== QUEUED) commandStats.count(job.counter, sent, estimatedUs(request))
    this.#owner.finish(job, isSilent && !(sent instanceof Confirmations) ? NO_REPLY : sent)
  }

  #failed({ request: { argv }, database }: Job, error: ErrorReply, isQueued = false): void {
    if (isIndeterminate(error)) this.#owner.client.hasIndeterminateWrite = true
    if (error instanceof UnsupportedReply && !isQueued)
      return this.#deps.missing(unsupportedCommandName(argv))
    if (isRefusedRight(error)) return this.access.logRefusedRight(sanitize(argv[0] ?? EMPTY_BUFFER), error)
    const limit = limitOf(error)
    if (limit === null) return
    const where = { limit, command: sanitize(argv[0] ?? EMPTY_BUFFER), database }
    this.#deps.exceeded(
      where,
      error instanceof ScriptError ? SCRIPT_FAILED : error.text.slice(0, LOGGED_ERROR_LENGTH),
    )
  }

  earlierAnswered(job: Job): Promise<void> {
    return this.#owner.earlierAnswered(job)
  }

  proceed(): void {
    this.#owner.proceed()
  }

  errorReply(error: unknown): ErrorReply {
    if (error instanceof QuorateError || error instanceof CommandError) return errorReplyOf(error)
    this.#deps.failed(error)
    return internalError
  }

  /** Returns the client to the pool. The next command acquires a client for the token `next`. */
  release(next: string | null = this.#token): void {
    if (this.#hasAcquired) this.#deps.clientPool.release(this.#token)
    this.#hasAcquired = false
    this.#isCurrent = false
    this.#token = next
    this.#owner.tokenChanged(next)
  }

  /** `token` is the new token if the job authenticates, and `before` is the connection's previous token. */
  async #acquire(job: Job, token: string | undefined, before: string | null): Promise<void> {
    const { clock } = this.#deps.runtime
    this.#acquiring += 1
    const startedAt = clock.monotonicMs()
    try {
      const connecting = this.#deps.clientPool.acquire(this.#token)
      // The connection holds only one reference to the pooled client, so drop the extra reference.
      if (this.#hasAcquired) this.#deps.clientPool.release(this.#token)
      this.#hasAcquired = true
      const cache = (await connecting) as PooledCache
      this.#owner.abandoned.connectEnded(cache, clock.monotonicMs() - startedAt)
      if (token !== undefined) {
        this.access.accept(token)
        this.#tokenName = this.#deps.access?.nameOf(token) ?? null
        this.#owner.subscriber.changeToken(token)
        this.#owner.tracking.authenticated()
      }
      if (this.#context?.cache !== cache) this.#context = this.#newContext(cache)
      this.#isCurrent = this.#hasAcquired
      this.#dispatch(job, this.#context)
    } catch (error) {
      this.#owner.abandoned.connectEnded(null, clock.monotonicMs() - startedAt)
      const refusal = this.#refusal(error, before)
      this.#hasTimedOut ||= isOutage(refusal)
      if (!this.#runsWithoutCluster(job)) this.finish(job, refusal)
    }
    this.#acquiring -= 1
    this.proceed()
  }

  #refusal(error: unknown, before: string | null): PortReply {
    if (!(error instanceof QuorateError)) return this.errorReply(error)
    const isAnonymous = this.#token === null
    // Restore the previous token, so that a failed AUTH does not replace valid credentials.
    this.release(before)
    if (error.code !== 'NOT_ALLOWED') return failureOf(error)
    this.access.logRefusedAccess(error.message)
    return isAnonymous
      ? NO_TOKEN
      : new ErrorReply('WRONGPASS invalid username-password pair or user is disabled.')
  }

  #newContext(cache: PooledCache): Context {
    const { cursors, mapReaders, largeMemory, now, topologyOf, plainTopologyOf, serverInfoFor } = this.#deps
    const { client, subscriber, tracking } = this.#owner
    const server = serverInfoFor(this.#token)
    const topology = (): PortTopology => topologyOf(cache)
    if (server.isCluster) subscriber.ownRanges = (): readonly SlotRange[] => topology().own?.ranges ?? []
    const batcher = batchers.get(cache) ?? new Batcher(cache, this.#deps.runtime)
    batchers.set(cache, batcher)
    return {
      batcher,
      cursors,
      mapReaders,
      scripts: this.#deps.scripts,
      largeMemory,
      listingStarts: this.#deps.listingStarts,
      runtime: this.#deps.runtime,
      now,
      server,
      topology,
      plainTopology: () => plainTopologyOf(cache),
      isEnding: () => this.#owner.isEnding,
      hasLeft: () => this.#owner.hasLeft,
      isAbandoned: this.#owner.abandoned.isAbandoned,
      isUnread: this.#owner.abandoned.isUnread,
      blocked: () => this.#owner.blocked(),
      client,
      subscriber,
      tracking,
      cache,
      ...(server.isCluster && { clusterClient: this.#clusterClient() }),
    }
  }

  /** A connection that changes its token keeps its slot map. */
  #clusterClient(): ClusterClient {
    const { slotHistory: history, mapReaders, now } = this.#deps
    const isMapReader = (): Promise<boolean> => mapReaders.has(this.#owner.client)
    return this.#context?.clusterClient ?? new ClusterClient({ history, isMapReader }, now())
  }
}

/** PING and INFO are no calls. A command that lists keys counts at the leaders. */
const isCall = ({ order, request: { keys, definition } }: Job): boolean =>
  order === 'key' || keys.length > 0 || definition?.script !== undefined || definition?.pubsub !== undefined

/** Returns MOVED if the client's slot map is outdated. */
function redirection(
  { request, mayRedirect, transaction, key: slot }: Job,
  { clusterClient, topology, now }: Context,
): ErrorReply | null {
  if (clusterClient === undefined || !mayRedirect) return null
  if (transaction !== null) return typeof slot === 'number' ? clusterClient.redirectAgain(slot, now()) : null
  const [key] = request.keys
  return key === undefined ? null : clusterClient.redirect(slotOf(key), topology(), now())
}
