// A Redis client with a client-side cache, for the length of one connection. It records what it caches and hears for `check/tracking.ts`.
import type { Observation, TrackedConnection, TrackingEvent } from '../check/tracking.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { drawHandshake, isError, PortConnection } from './port-connection.ts'
import { type Argv, HOT_TAGS } from './program-calls.ts'
import type { Tenant } from './tenant.ts'
import {
  flushedDatabaseOf,
  freshKey,
  pickKey,
  pickWrite,
  readOf,
  scriptOf,
  type TrackedKey,
  valueOf,
} from './tracked-keys.ts'
import type { WorkerClock } from './worker.ts'
import type { RedisPorts } from './workload.ts'

export interface TrackingMode {
  /** If true, the client selects the database that is flushed, instead of the tenant's. */
  readonly isFlushed?: true
  readonly option?: 'OPTIN' | 'OPTOUT' | 'NOLOOP'
  /** Selects `BCAST`. */
  readonly prefix?: string
  /** The protocol version of a second connection, at another node, that receives the invalidations. */
  readonly redirect?: 2 | 3
  /** If true, the client ignores the invalidation of all keys, as Lettuce does. */
  readonly ignoresNull?: true
  /** If true, the client caches the values that it writes, which `BCAST` with `NOLOOP` allows, and waits for no reply. */
  readonly keepsWrites?: true
}

export interface TrackingClientDeps {
  readonly ports: RedisPorts
  readonly tenant: Tenant
  readonly clock: WorkerClock
  readonly random: SeededRandom
  readonly observe: (key: TrackedKey, observation: Omit<Observation, 'key' | 'returnMs'>) => void
  readonly nextValue: () => string
}

type Unstamped<Event> = Event extends unknown ? Omit<Event, 'atMs'> : never

const WRITE_PROBABILITY = 0.02
/** A pipeline reads and writes one key three times, whether or not the key is cached. */
const PIPELINE_PROBABILITY = 0.02
const UNCACHED_PROBABILITY = 0.1
const KEPT_WRITE_PROBABILITY = 0.3
/** The delays after which another connection may overwrite a kept write. Without a delay, both writes can share a log entry. */
const RIVAL_DELAYS_MS = [0, 0, 5, 100]
/** `NOLOOP` has spared a write if its value is still cached so long after the reply. */
const SPARED_MS = 200
const CHANNEL = '__redis__:invalidate'
const invalidation = /^(?:push \["invalidate"|(?:push )?\["message", "__redis__:invalidate"), (.*)\]$/

export class TrackingClient implements TrackedConnection {
  readonly name: string
  readonly nodes: readonly string[]
  readonly prefixes: readonly string[] | null
  readonly events: TrackingEvent[] = []
  /** The number of reads that the cache answered. */
  hits = 0
  /** The number of null invalidations that the client has ignored. */
  ignoredNulls = 0
  /** The numbers of kept writes that caused no invalidation. */
  readonly spared = { commands: 0, scripts: 0 }
  readonly #mode: TrackingMode
  readonly #database: number
  readonly #deps: TrackingClientDeps
  readonly #connection: PortConnection
  readonly #receiver: PortConnection | null
  /** A connection without tracking that overwrites kept writes. It has the same node and token, so it shares the port's batches. */
  readonly #rival: PortConnection | null
  readonly #cache = new Set<string>()
  /** The reads in flight whose key has not been invalidated since they were sent. */
  readonly #reading = new Set<{ readonly key: string }>()

  /** The command of the newest `#write`. */
  #lastWrite: Argv | null = null

  /** `nodes` has the node of the connection, and then the node that receives redirected invalidations. */
  constructor(name: string, mode: TrackingMode, nodes: readonly string[], deps: TrackingClientDeps) {
    const [own = '', other = own] = nodes
    this.nodes = mode.redirect === undefined ? [own] : [own, other]
    this.name = `${name} at ${this.nodes.join(' and ')}`
    this.prefixes = mode.prefix === undefined ? null : [mode.prefix]
    this.#mode = mode
    this.#deps = deps
    this.#database = mode.isFlushed === true ? flushedDatabaseOf(deps.tenant) : deps.tenant.database
    const listener = { pushed: (text: string) => this.#pushed(text), closed: () => this.close() }
    const connect = (node: string): PortConnection =>
      new PortConnection(deps.ports, node, drawHandshake(deps.random, deps.tenant, this.#database), listener)
    this.#connection = connect(own)
    this.#receiver = mode.redirect === undefined ? null : connect(other)
    this.#rival = mode.keepsWrites === true ? connect(own) : null
  }

  get isOpen(): boolean {
    return this.#connection.isOpen
  }

  /** Turns tracking on, or closes the client if the port refuses. */
  async start(): Promise<void> {
    const { option, prefix, redirect } = this.#mode
    const subscribe: Argv[] = redirect === 2 ? [['SUBSCRIBE', CHANNEL]] : [['HELLO', 3]]
    const greeted = (await this.#receiver?.send([['CLIENT', 'ID'], ...subscribe])) ?? []
    if (greeted.some(isError)) return this.close()
    const options = [
      ...(greeted[0] === undefined ? [] : ['REDIRECT', greeted[0].slice(1)]),
      ...(prefix === undefined ? [] : ['BCAST', 'PREFIX', prefix]),
      ...(option === undefined ? [] : [option]),
    ]
    const replies = await this.#connection.send([
      ['HELLO', redirect ?? 3],
      ['CLIENT', 'TRACKING', 'ON', ...options],
    ])
    if (replies.some(isError)) this.close()
  }

  async step(): Promise<void> {
    const { random, clock } = this.#deps
    const { option, prefix = '' } = this.#mode
    const key = pickKey(random, clock.nowMs(), this.#database)
    if (this.#rival !== null && random.chance(KEPT_WRITE_PROBABILITY))
      return void this.#writeAndKeep(key, this.#rival)
    if (!key.name.startsWith(prefix)) return
    if (this.#rival !== null && !this.#cache.has(key.name)) return void this.#read(key)
    if (random.chance(PIPELINE_PROBABILITY))
      await Promise.all([0, 1, 2].map(() => (random.chance(0.3) ? this.#write(key) : this.#read(key))))
    else if (random.chance(WRITE_PROBABILITY)) await this.#write(key)
    else if (this.#cache.has(key.name)) this.hits += 1
    else if ((option === 'OPTIN' || option === 'OPTOUT') && random.chance(UNCACHED_PROBABILITY))
      await this.#connection.send([
        ...(option === 'OPTOUT' ? [['CLIENT', 'CACHING', 'NO']] : []),
        readOf(key),
      ])
    else await this.#read(key)
  }

  close(): void {
    if (this.events.at(-1)?.type !== 'closed') this.#record({ type: 'closed' })
    this.#connection.close()
    this.#receiver?.close()
    this.#rival?.close()
  }

  /**
   * Like rueidis, the client caches a reply even if an invalidation came just before it. With `REDIRECT` the two sockets have no common
   * order, so the client then discards such a reply, as Redis's manual advises.
   */
  async #read(key: TrackedKey): Promise<void> {
    const { random, clock, observe } = this.#deps
    const read = readOf(key)
    const form = random.pick(['plain', 'plain', 'transaction', 'script'] as const)
    const commands: Argv[] = [
      ...(this.#mode.option === 'OPTIN' ? [['CLIENT', 'CACHING', 'YES']] : []),
      ...(form === 'transaction' ? [['MULTI'], ['PTTL', key.name], read, ['EXEC']] : []),
      ...(form === 'transaction' ? [] : [form === 'script' ? scriptOf(read, 'EVAL_RO') : read]),
    ]
    const callMs = clock.nowMs()
    this.#record({ type: 'asked', key: key.name })
    const inFlight = { key: key.name }
    this.#reading.add(inFlight)
    let hasFailed = false
    // With BCAST the client may read on any connection, so the port cannot make up for a key that it does not watch.
    const reader = this.prefixes === null ? this.#connection : (this.#receiver ?? this.#connection)
    await reader.send(commands, (reply, index) => {
      hasFailed ||= isError(reply) || /^\[(.*, )?-/.test(reply)
      if (hasFailed || index < commands.length - 1) return
      const text = form === 'transaction' ? /^\[:-?\d+, (.*)\]$/.exec(reply)?.[1] : reply
      if (text === undefined || text.includes('push '))
        return this.#record({ type: 'malformed', text: reply })
      const value = valueOf(text)
      observe(key, { value, callMs })
      if (this.#receiver !== null && !this.#reading.has(inFlight)) return
      this.#cache.add(key.name)
      this.#record({ type: 'cached', key: key.name, value })
    })
    this.#reading.delete(inFlight)
  }

  async #write(key: TrackedKey): Promise<void> {
    const { random, clock, observe, nextValue } = this.#deps
    const { argv, isCertain } = pickWrite(random, key, nextValue())
    const commands = random.pick<Argv[]>([
      [argv],
      [scriptOf(argv, 'EVAL')],
      [['MULTI'], argv, ['PING'], ['EXEC']],
    ])
    const isSilent = this.#mode.option === 'NOLOOP'
    // Redis tracks the keys of a script's reads, and the port may track all its keys.
    if (commands[0]?.[0] === 'EVAL') this.#record({ type: 'asked', key: key.name })
    const callMs = clock.nowMs()
    let isDue = false
    this.#lastWrite = argv
    await this.#connection.send([...commands, ['PING']], (reply, index) => {
      if (reply.includes('push ')) this.#record({ type: 'malformed', text: reply })
      if (isSilent && index === commands.length - 1) {
        // A read on the other connection may have missed this write, and no invalidation will say so.
        this.#discardReads(key.name)
        if (this.#cache.delete(key.name)) this.#record({ type: 'dropped', key: key.name })
      }
      if (index === commands.length && isDue) this.#record({ type: 'replied' })
      if (index !== commands.length - 1 || !isCertain || /^\[?-/.test(reply)) return
      // One program may run all writes of a pipeline, and then changes nothing if the last undoes the others.
      if (this.#lastWrite === argv) observe(key, { callMs })
      isDue = !isSilent && this.#receiver === null
      if (isDue) this.#record({ type: 'wrote', key: key.name })
    })
  }

  /**
   * Writes a fresh key behind a command on `earlier`, whose shard may have no leader and so delay the reply. Nobody but the rival changes
   * the key again, so no later write makes up for a lost invalidation.
   */
  async #writeAndKeep(earlier: TrackedKey, rival: PortConnection): Promise<void> {
    const { random, clock, observe, nextValue } = this.#deps
    const value = nextValue()
    const key = freshKey(random.pick(HOT_TAGS), this.#mode.prefix ?? '', value, this.#database)
    // A run must show both kinds, and faults may leave it only a few tries.
    const { scripts, commands } = this.spared
    const isScript = scripts === commands ? random.chance(0.5) : scripts < commands
    const writeOf = (text: string): Argv =>
      isScript ? scriptOf(['SET', key.name, text], 'EVAL') : ['SET', key.name, text]
    const callMs = clock.nowMs()
    const written = this.#connection.send([readOf(earlier), writeOf(value)], (reply, index) => {
      if (index === 0 || isError(reply)) return
      observe(key, { callMs })
      this.#cache.add(key.name)
      this.#record({ type: 'cached', key: key.name, value: `"${value}"` })
    })
    if (random.chance(0.6)) {
      const delayMs = random.pick(RIVAL_DELAYS_MS)
      if (delayMs > 0) await clock.sleep(delayMs)
      return void (await rival.send([writeOf(nextValue())]))
    }
    await written
    await clock.sleep(SPARED_MS)
    if (this.isOpen && this.#cache.has(key.name)) this.spared[isScript ? 'scripts' : 'commands'] += 1
  }

  #pushed(text: string): void {
    if (text.includes('"tracking-redir-broken"')) return this.close()
    const keys = invalidation.exec(text)?.[1]
    if (keys === undefined) return this.#record({ type: 'malformed', text })
    if (!keys.startsWith('[')) {
      if (this.#mode.ignoresNull === true) return void (this.ignoredNulls += 1)
      this.#cache.clear()
      this.#reading.clear()
      return this.#record({ type: 'flushed' })
    }
    for (const key of JSON.parse(keys) as string[]) {
      this.#cache.delete(key)
      this.#discardReads(key)
      this.#record({ type: 'invalidated', key })
    }
  }

  #discardReads(key: string): void {
    for (const read of this.#reading) if (read.key === key) this.#reading.delete(read)
  }

  #record(event: Unstamped<TrackingEvent>): void {
    this.events.push({ ...event, atMs: this.#deps.clock.nowMs() })
  }
}
