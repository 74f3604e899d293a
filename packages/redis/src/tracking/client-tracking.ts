// The tracking state of one connection, and the subcommands of CLIENT that read and change it (docs/guide/client-tracking.md).
import { MapReply, OK, type Reply, SetReply } from '@quorate/protocol'
import { CommandError, keywordOf, syntaxError } from '@quorate/redis-commands'
import type { PortReply } from '../protocol/reply.ts'
import type { Subscriber } from '../pubsub/subscriber.ts'
import type { KnownClient, ListedTracking } from '../state/server-info.ts'
import type { ChangeFeedDeps } from './change-feed.ts'
import { keyUsesOf, type TrackedRequest } from './key-uses.ts'
import type { NodeTracking } from './node-tracking.ts'
import { noSuchClient, parseTracking, type TrackingOptions } from './options.ts'
import type { InvalidatedNames, Recipient, Sender, RedirectTarget } from './redirects.ts'
import { KEY_COST_BYTES } from './slice-queue.ts'
import { Tracker } from './tracker.ts'
import type { PortRuntime } from '../state/port-runtime.ts'

export interface TrackingDeps extends ChangeFeedDeps {
  readonly nodeTracking: NodeTracking
  readonly runtime: PortRuntime
}

export interface TrackingOwner {
  readonly token: string | null
  readonly client: Pick<KnownClient, 'id' | 'version' | 'settings' | 'end'> & {
    readonly queue: { readonly commands: readonly TrackedRequest[] } | null
  }
  readonly subscriber: Pick<Subscriber, 'push' | 'isInSubscriberMode' | 'isWritable'>
}

const CHANNEL = '__redis__:invalidate'
/** Tracking more keys in one step would delay heartbeats (rule 20), so a larger command is tracked in slices. */
const COMMAND_KEYS_MAX = 10_000
/** The same for a command with over 1 MiB of keys. */
const COMMAND_KEY_BYTES_MAX = 1_048_576

export class ClientTracking implements Recipient, Sender {
  /** Null while tracking is off. The connection then calls neither `added` nor `answered`. */
  tracker: Tracker | null = null
  readonly node: NodeTracking
  readonly after: ChangeFeedDeps['after']
  readonly #deps: TrackingDeps
  readonly #owner: TrackingOwner
  /** The token that `tracker` was made for. */
  #trackedToken: string | null = null
  /** Null without REDIRECT, and once the target is gone. */
  #target: RedirectTarget | null = null
  #isBroken = false
  /** True from CLIENT CACHING until the next command or transaction. */
  #isCaching = false
  /** True from CLIENT TRACKING ON until its reply. */
  #isStarting = false
  /** The number of the last EXEC with a queued CLIENT command. Such an EXEC is a barrier. */
  #execNumber = 0

  constructor(deps: TrackingDeps, owner: TrackingOwner) {
    this.node = deps.nodeTracking
    this.after = deps.after
    this.#deps = deps
    this.#owner = owner
    this.node.redirects.recipients.add(this)
  }

  get id(): number {
    return this.#owner.client.id
  }

  get token(): string | null {
    return this.#owner.token
  }

  get listed(): ListedTracking | null {
    if (this.tracker === null) return null
    const { mode, redirect } = this.tracker.options
    return { flags: `t${this.#isBroken ? 'R' : ''}${mode === 'bcast' ? 'B' : ''}`, redirect }
  }

  /** Runs CLIENT TRACKING. */
  async configure(args: readonly Buffer[]): Promise<Reply> {
    const options = parseTracking(args, this.tracker?.options ?? null)
    if (options === null) {
      this.stop()
      return OK
    }
    const { token } = this
    await this.node.feedOf(token, this.#deps).started()
    const openTarget =
      options.redirect === 0
        ? null
        : ((await this.node.redirects.find(options.redirect, token, this.after)) ?? noSuchClient())
    if (!this.#owner.subscriber.isWritable) return OK
    if (this.tracker === null) this.#start(options)
    else this.tracker.options = options
    this.#target?.release()
    this.#target = openTarget?.(this) ?? null
    this.#isBroken = this.#isCaching = false
    this.#isStarting = true
    return OK
  }

  #start(options: TrackingOptions): void {
    const { client } = this.#owner
    this.#trackedToken = this.token
    this.tracker = new Tracker(options, {
      feed: this.node.feedOf(this.token, this.#deps),
      table: this.node.table,
      prefixes: this.node.prefixes,
      slices: this.node.slices,
      settings: client.settings,
      send: (names) => this.#send(names),
      endOfTurn: (run) => this.#deps.runtime.timers.endOfTurn(run),
      close: () => client.end(),
    })
  }

  stop(): void {
    this.tracker?.stop()
    this.#target?.release()
    this.tracker = this.#target = null
    this.#isBroken = this.#isCaching = false
  }

  /** Called when the connection has closed. */
  close(): void {
    this.stop()
    this.node.redirects.recipients.delete(this)
  }

  /** Called after AUTH. The new token has another feed, and must not send the names of its keys to a connection of the old one. */
  authenticated(): void {
    const { tracker } = this
    if (tracker === null || this.token === this.#trackedToken) return
    // `stop` clears the prefixes.
    const { options } = tracker
    tracker.invalidateAllNow()
    tracker.stop()
    this.#start(options)
    if (this.#target === null) return
    // RESP2 has no message for a broken redirect.
    if (this.#owner.client.version === 3) this.targetGone()
    else this.targetUnreachable()
  }

  /** Runs CLIENT CACHING. */
  setCaching(given: Buffer | undefined): Reply {
    if (this.tracker === null)
      throw new CommandError(
        'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled',
      )
    const answer = keywordOf(given)
    if (answer !== 'YES' && answer !== 'NO') return syntaxError()
    const mode = answer === 'YES' ? 'optin' : 'optout'
    if (this.tracker.options.mode !== mode)
      throw new CommandError(
        `ERR CLIENT CACHING ${answer} is only valid when tracking is enabled in ${mode.toUpperCase()} mode.`,
      )
    this.#isCaching = true
    return OK
  }

  /** Runs CLIENT TRACKINGINFO. */
  describe(): Reply {
    const options = this.tracker?.options
    const flags = [options === undefined ? 'off' : 'on']
    if (options !== undefined && options.mode !== 'default') flags.push(options.mode)
    if (this.#isCaching) flags.push(options?.mode === 'optin' ? 'caching-yes' : 'caching-no')
    if (options?.noLoop === true) flags.push('noloop')
    if (this.#isBroken) flags.push('broken_redirect')
    return new MapReply([
      ['flags', new SetReply(flags)],
      ['redirect', options?.redirect ?? -1],
      ['prefixes', (options?.prefixes ?? []).toSorted().map(bytesOf)],
    ])
  }

  /** Call this for each command, before it starts and before it changes the connection's transaction. */
  added(number: number, request: TrackedRequest, database: number): void {
    const { tracker } = this
    const { queue, settings } = this.#owner.client
    const { name } = request
    // CLIENT CACHING lasts until the end of a transaction.
    if (tracker === null || name === 'client' || name === 'multi') return
    if (queue !== null && name !== 'exec' && name !== 'discard') return
    const requests = queue !== null && name === 'exec' ? queue.commands : [request]
    const { mode } = tracker.options
    // A queued CLIENT command runs after the keys are read, so it is safer to track them.
    if (requests.some((one) => one.name === 'client')) this.#execNumber = number
    const tracksReads = number === this.#execNumber || this.#isCaching === (mode === 'optin')
    this.#isCaching = false
    const uses = keyUsesOf(requests, { database, settings, isTransaction: queue !== null, tracksReads })
    const flushes = requests.some(isFlush)
    if (!isLarge(requests)) return tracker.added(number, uses, flushes)
    const bytes = requests.reduce((sum, one) => sum + one.bytes + one.args.length * KEY_COST_BYTES, 0)
    tracker.addedLarge(number, uses, bytes, flushes)
  }

  /** Call this with the result of each native write while `node.isInUse`. */
  wrote(number: number, key: Buffer, version: number): void {
    this.tracker?.wrote(number, { after: version - 1, upTo: version })
    this.node.wrote(this.token, key, version)
  }

  /** Call this directly after each reply. */
  answered(number: number, reply: PortReply): void {
    this.tracker?.answered(number, reply)
    // A transaction that turns tracking on has read its keys before that.
    if (this.#isStarting && Array.isArray(reply)) this.tracker?.invalidateAll()
    this.#isStarting = false
    // A queued CLIENT CACHING runs last, and must not apply to the command after the transaction.
    if (number === this.#execNumber) this.#isCaching = false
  }

  /** As in Redis, a RESP2 connection gets invalidations only while it is a subscriber. */
  invalidate(names: InvalidatedNames): boolean {
    const { client, subscriber } = this.#owner
    const keys = names?.map(bytesOf) ?? null
    if (client.version === 3) return subscriber.push(['invalidate', keys])
    return subscriber.isInSubscriberMode ? subscriber.push(['message', CHANNEL, keys]) : subscriber.isWritable
  }

  #send(names: InvalidatedNames): void {
    if (this.#target !== null) this.#target.send(names)
    else if (this.#isBroken) this.#reportBroken()
    else if (this.#owner.client.version === 3) this.invalidate(names)
  }

  targetGone(): void {
    this.#target?.release()
    this.#target = null
    this.#isBroken = true
    this.#reportBroken()
  }

  targetUnreachable(): void {
    this.#owner.client.end()
  }

  #reportBroken(): void {
    const { client, subscriber } = this.#owner
    if (client.version === 3) subscriber.push(['tracking-redir-broken', this.tracker?.options.redirect ?? 0])
  }
}

const bytesOf = (name: string): Buffer => Buffer.from(name, 'latin1')

const isFlush = ({ name }: TrackedRequest): boolean => name === 'flushdb' || name === 'flushall'

function isLarge(requests: readonly TrackedRequest[]): boolean {
  if (requests.reduce((sum, { keys }) => sum + keys.length, 0) > COMMAND_KEYS_MAX) return true
  let bytes = 0
  for (const { keys } of requests) for (const { length } of keys) bytes += length
  return bytes > COMMAND_KEY_BYTES_MAX
}
