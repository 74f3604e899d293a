// Starts the commands of one connection, with the rights of its token (docs/internals/redis-port.md).
import { type Cache, QuorateError } from '@quorate/client'
import type { RawClient } from '@quorate/protocol'
import type { Caches } from './caches.ts'
import { carryOut } from './carry-out.ts'
import { ClusterClient } from './cluster-client.ts'
import type { ClientState, Context, Request } from './context.ts'
import { type DirectOwner, startDirect } from './direct.ts'
import { failureOf } from './failure-of.ts'
import type { Layout, Run } from './layout.ts'
import type { ServerInfo } from './server-info.ts'
import type { Job } from './pipeline.ts'
import { Failure, Missing, type Reply } from './protocol/reply.ts'
import type { Subscriber } from './subscriber.ts'

export interface DispatcherDeps extends Pick<Context, 'turns' | 'cursors' | 'now'> {
  readonly caches: Caches
  readonly layoutOf: (cache: Cache) => Layout
  readonly plainLayoutOf: (cache: Cache) => Layout
  /** Returns what a client with this token may know of the port and its node. */
  readonly serverInfoFor: (token: string | null) => ServerInfo
  /** Returns false while clients need a token. */
  readonly admitsAnybody: () => boolean
  /** Called with the name of a command, or of a part of one, that is not there. */
  readonly missing: (command: string) => void
  /** Called with errors that no command should throw. */
  readonly failed: (error: unknown) => void
}

export interface DispatcherOwner extends Pick<DirectOwner, 'finish' | 'proceed'> {
  readonly client: ClientState
  readonly subscriber: Subscriber
  tokenChanged(token: string | null): void
  /** Resolves when the commands in front of the job are answered, and the client has read the answers. */
  earlierAnswered(job: Job): Promise<void>
}

interface Entered {
  /** Every client that `connect` returns is a `RawClient`. Its type does not say so, because users must not depend on it. */
  readonly cache: Cache & RawClient
  readonly context: Context
}

const NO_TOKEN = new Failure('NOAUTH Authentication required.')
/** The first arguments of a HELLO, among which AUTH and the token are. */
const HELLO_ARGUMENTS = 7

const NOTHING = Buffer.alloc(0)
/** Bytes that are shown of the name of a command that is not there. */
const SHOWN_BYTES = 64
/** Other arguments than the name of a part may be secrets. */
const HAS_SUBCOMMANDS =
  /^(?:client|cluster|command|config|function|memory|object|pubsub|script|sentinel|xgroup|xinfo)$/

/** Returns the name in a form that is fit for a log, whatever was sent. */
function missingName([name = NOTHING, part = NOTHING]: readonly Buffer[]): string {
  const command = shown(name)
  return HAS_SUBCOMMANDS.test(command) ? `${command} ${shown(part)}` : command
}

const shown = (word: Buffer): string =>
  word
    .toString('latin1', 0, SHOWN_BYTES)
    .toLowerCase()
    .replaceAll(/[^!-~]/g, '?')

export class Dispatcher implements DirectOwner {
  readonly #deps: DispatcherDeps
  readonly #owner: DispatcherOwner
  #token: string | null = null
  #hasEntered = false
  /** Commands share it, as most connections use one cache from their beginning to their end. */
  #entered: Entered | null = null
  /** True if `#entered` belongs to the token. */
  #isCurrent = false
  /** Jobs that wait for the cache. While there are any, later jobs wait too, or they would overtake them. */
  #entering = 0

  constructor(deps: DispatcherDeps, owner: DispatcherOwner) {
    this.#deps = deps
    this.#owner = owner
  }

  /** Null before the client gave one. */
  get token(): string | null {
    return this.#token
  }

  get hasEntered(): boolean {
    return this.#hasEntered
  }

  get isUnauthenticated(): boolean {
    return this.#token === null && !this.#deps.admitsAnybody()
  }

  start(job: Job): void {
    const before = this.#token
    const token = job.key !== null || this.#owner.subscriber.onlyListens ? undefined : tokenIn(job.request)
    if (token !== undefined) this.leave(token)
    // Clients send some commands of their own first, and would wait a second for each if the node were asked whether it knows them now.
    if (this.isUnauthenticated) return this.finish(job, NO_TOKEN)
    const entered = this.#isCurrent && this.#entering === 0 ? this.#entered : null
    if (entered === null) void this.#enter(job, token, before)
    else this.#dispatch(job, entered)
  }

  #dispatch(job: Job, { cache, context }: Entered): void {
    try {
      if (job.key === null || !startDirect(job, context, cache, this)) this.run(job, context)
    } catch (error) {
      this.finish(job, this.fault(error))
    }
  }

  run(job: Job, context: Context): void {
    const { request } = job
    const isPipelinedScript = job.key !== null && request.definition?.keys === 'counted'
    const earlierAnswered = (): Promise<void> => this.#owner.earlierAnswered(job)
    const end = (reply: Reply): void => {
      if (reply instanceof Missing) this.#deps.missing(missingName(request.words))
      this.finish(job, reply)
      this.proceed()
    }
    carryOut(request, isPipelinedScript ? { ...context, earlierAnswered } : context).then(
      end,
      (error: unknown) => end(this.fault(error)),
    )
  }

  finish(job: Job, reply: Reply): void {
    this.#owner.finish(job, reply)
  }

  proceed(): void {
    this.#owner.proceed()
  }

  fault(error: unknown): Reply {
    if (error instanceof QuorateError) return failureOf(error)
    this.#deps.failed(error)
    return new Failure('ERR internal error; see the node log for details')
  }

  /** Gives the cache back. The next command enters with this token. */
  leave(next: string | null = this.#token): void {
    if (this.#hasEntered) this.#deps.caches.leave(this.#token)
    this.#hasEntered = false
    this.#isCurrent = false
    this.#token = next
    this.#owner.tokenChanged(next)
  }

  /** `token` is the one that the job brings, and `before` the one that the connection had until then. */
  async #enter(job: Job, token: string | undefined, before: string | null): Promise<void> {
    this.#entering += 1
    try {
      const connecting = this.#deps.caches.enter(this.#token)
      // Entered once for the whole connection.
      if (this.#hasEntered) this.#deps.caches.leave(this.#token)
      this.#hasEntered = true
      const cache = (await connecting) as Entered['cache']
      if (token !== undefined) this.#owner.subscriber.changeToken(token)
      if (this.#entered?.cache !== cache) this.#entered = { cache, context: this.#newContext(cache) }
      this.#isCurrent = this.#hasEntered
      this.#dispatch(job, this.#entered)
    } catch (error) {
      this.finish(job, this.#refusal(error, before))
    }
    this.#entering -= 1
    this.proceed()
  }

  #refusal(error: unknown, before: string | null): Reply {
    if (!(error instanceof QuorateError)) return this.fault(error)
    const isNobody = this.#token === null
    // A wrong token does not take the place of a right one.
    this.leave(before)
    if (error.code !== 'NOT_ALLOWED') return failureOf(error)
    return isNobody ? NO_TOKEN : new Failure('WRONGPASS invalid username-password pair or user is disabled.')
  }

  #newContext(cache: Cache): Context {
    const { turns, cursors, now, layoutOf, plainLayoutOf, serverInfoFor } = this.#deps
    const { client, subscriber } = this.#owner
    const server = serverInfoFor(this.#token)
    const layout = (): Layout => layoutOf(cache)
    if (server.isCluster) subscriber.ownRuns = (): readonly Run[] => layout().own?.runs ?? []
    return {
      turns,
      cursors,
      now,
      server,
      layout,
      plainLayout: () => plainLayoutOf(cache),
      client,
      subscriber,
      cache,
      ...(server.isCluster && { clusterClient: new ClusterClient() }),
    }
  }
}

/** Returns the token that a command brings: the password of AUTH, or of HELLO with AUTH. The name of the user does not matter. */
function tokenIn({ name, given: all }: Request): string | undefined {
  if (name !== 'auth' && name !== 'hello') return undefined
  const given = all.slice(0, HELLO_ARGUMENTS).map((argument) => argument.toString('latin1'))
  if (name === 'auth') return given.length > 2 ? undefined : given.at(-1)
  for (let at = 1; at < given.length; at += 2) {
    const option = given[at]?.toLowerCase()
    if (option === 'auth') return given[at + 2]
    if (option !== 'setname') return undefined
  }
  return undefined
}
