// Redis clients cache what they read under `CLIENT TRACKING`, while others change it.
//
// The workload runs only in the simulator, where it opens the real Redis ports of each node. Ten clients cache their reads, each in
// another mode, while Redis clients, scripts and Quorate's client change the keys. The run fails if:
// - a client keeps an outdated value for good, for over 12 s under faults, or for over 1 s without. The time in which its node is paused
//   does not count;
// - a connection's own write is not invalidated before its next reply, or a push lies inside a reply;
// - a read in a pipeline does not show the pipeline's last write of its key;
// - a connection hears of a key that it does not track;
// - without faults, a connection has all its keys invalidated more than once;
// - a mode is barely exercised under the run's token and database: it has no hit or no invalidation, or `NOLOOP` spares nothing.
import {
  CALM_BOUND_MS,
  checkTracking,
  FAULT_BOUND_MS,
  type Observation,
  outdatedValues,
  type TrackingEvent,
  type TrackingHistory,
} from '../check/tracking.ts'
import { type Finding, type Violation, violationsOf } from '../check/violation.ts'
import { drawHandshake, isError, PortConnection } from './port-connection.ts'
import {
  type Argv,
  callProgram,
  HOT_TAGS,
  programsSimulated,
  runNatively,
  untilAnswered,
} from './program-calls.ts'
import { drawStringPipeline, outdatedReadsIn } from './string-pipelines.ts'
import { ALL_KEYS_TOKEN, FOREIGN_KEY, portKindOf, PREFIX_TOKEN, selectedNumberOf } from './tenant.ts'
import {
  flushedDatabaseOf,
  freshKey,
  isTrackedKey,
  pickKey,
  pickWrite,
  PREFIXES,
  readOf,
  scriptOf,
  type TrackedKey,
  TTL_MS_MAX,
  valueOf,
} from './tracked-keys.ts'
import { TrackingClient, type TrackingClientDeps, type TrackingMode } from './tracking-client.ts'
import type { Worker } from './worker.ts'
import {
  type RedisPorts,
  requireCoverage,
  type Tally,
  type Workload,
  type WorkloadContext,
} from './workload.ts'

const modes: Readonly<Record<string, TrackingMode>> = {
  default: {},
  flushed: { isFlushed: true },
  optin: { option: 'OPTIN' },
  optout: { option: 'OPTOUT' },
  noloop: { option: 'NOLOOP' },
  bcast: { prefix: PREFIXES[0] },
  'bcast-noloop': { prefix: PREFIXES[0], option: 'NOLOOP', keepsWrites: true },
  'ignores-null': { ignoresNull: true },
  redirect: { redirect: 2 },
  'bcast-redirect': { prefix: PREFIXES[1], option: 'NOLOOP', redirect: 3 },
}

const OTHER_KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
const READ_PAUSE_MS_MEAN = 25
const PORT_PAUSE_MS_MEAN = 75
/** The numbers of writes in a pipeline to choose from. */
const PIPELINE_LENGTHS = [1, 1, 1, 1, 2, 3]
const NATIVE_PAUSE_MS_MEAN = 200
const RECONNECT_MS = 200
const FLUSH_PROBABILITY = 0.01
const STRINGS_PROBABILITY = 0.15
/** The time in which the ports find the leaders again after the last fault. */
const SETTLE_MS = 3_000
const CALM_MS = 1_000
const POLL_MS = 100
const NO_NODE = '-DOWN'
/**
 * As in Redis, a flush sends only the null to the connections of its token at its node. Without tokens, flushes therefore go to this node,
 * and the client that ignores the null stays away from it.
 */
const FLUSHING_NODE = 'n2'
const HITS_MIN = 50
const INVALIDATIONS_MIN = 20

export const tracking: Workload = {
  name: 'tracking',
  about: 'Redis clients with client-side caches, which must get every invalidation; only in the simulator',
  needs: ['simulated-ports'],
  simulated: {
    ...programsSimulated,
    extraShardBytes: 3_000,
    // The keys accumulate. This is room for a few seconds, so a longer run still meets a full database.
    extraPinnedBytes: 100_000,
    toleratesEviction: isTrackedKey,
    keyPrefixes: PREFIXES,
  },
  start: async (context) => {
    if (context.redisPorts === undefined) throw new Error('the workload tracking needs the simulator')
    const load = new TrackingLoad(context, context.redisPorts)
    const stopPorts = load.start()
    const pace = { workers: 4, thinkMs: NATIVE_PAUSE_MS_MEAN / context.slowdown }
    const clients = await context.repeat('tracking', (worker) => load.changeNatively(worker), pace)
    return {
      stop: async () => void (await Promise.all([stopPorts(), clients.stop()])),
      judge: () => clients.once((worker) => load.judge(worker)),
      lacks: () => load.lacks(),
      tally: () => load.tally(),
    }
  },
}

const demand = (isShown: boolean, message: string): Finding[] => requireCoverage(isShown, 'tracking', message)

const sum = (clients: readonly TrackingClient[], count: (client: TrackingClient) => number): number =>
  clients.reduce((total, client) => total + count(client), 0)

const countEvents = (clients: readonly TrackingClient[], wanted: TrackingEvent['type']): number =>
  sum(clients, ({ events }) => events.filter(({ type }) => type === wanted).length)

class TrackingLoad {
  readonly #deps: TrackingClientDeps
  /** All clients so far, by mode. Only the last of each mode may still be open. */
  readonly #clients = new Map(Object.keys(modes).map((name) => [name, [] as TrackingClient[]]))
  readonly #observations: Observation[] = []
  readonly #keys = new Map<string, TrackedKey>()
  readonly #outdatedReads: string[] = []
  readonly #mayEvict: boolean
  #values = 0
  #calmFromMs = Infinity

  constructor({ clock, random, tenant, evictions }: WorkloadContext, ports: RedisPorts) {
    this.#mayEvict = evictions !== undefined
    this.#deps = {
      ports,
      tenant,
      clock,
      random,
      nextValue: () => `v${(this.#values += 1)}`,
      observe: (key, seen) => {
        this.#keys.set(key.name, key)
        this.#observations.push({ ...seen, key: key.name, returnMs: clock.nowMs() })
      },
    }
  }

  /** A port that invalidates every reply at once loses no invalidation, so each mode must show that its cache works. */
  lacks(): Finding[] {
    const all = this.#history().connections
    return [
      ...demand(sum(all, ({ hits }) => hits) >= HITS_MIN, `fewer than ${HITS_MIN} reads were cached`),
      ...demand(
        countEvents(all, 'invalidated') >= INVALIDATIONS_MIN,
        `fewer than ${INVALIDATIONS_MIN} single keys were invalidated`,
      ),
      ...[...this.#clients].flatMap(([name, clients]) => [
        ...demand(
          clients.some(({ hits }) => hits > 0),
          `the client ${name} read nothing from its cache`,
        ),
        ...demand(countEvents(clients, 'invalidated') > 0, `the client ${name} heard of no key`),
      ]),
      ...demand(
        all.some(({ spared }) => spared.commands > 0),
        'NOLOOP spared no command',
      ),
      ...demand(
        all.some(({ spared }) => spared.scripts > 0),
        'NOLOOP spared no script',
      ),
    ]
  }

  /** Starts the Redis clients, and returns a function that stops them. The connections and their caches stay. */
  start(): () => Promise<unknown> {
    let isStopped = false
    const loops = Object.entries(modes).map(([name, mode]) => this.#read(name, mode, () => isStopped))
    loops.push(this.#write(() => isStopped))
    return () => {
      isStopped = true
      return Promise.all(loops)
    }
  }

  /** Changes a key through Quorate's client, natively or by a program. */
  async changeNatively(worker: Worker): Promise<void> {
    const { random, clock, tenant } = worker
    const { observe, nextValue } = this.#deps
    const key = pickKey(random, clock.nowMs(), tenant.database)
    const { name, kind } = key
    const { argv, isCertain } = pickWrite(random, key, nextValue())
    const callMs = clock.nowMs()
    if (kind === 'string') {
      const ttl = random.chance(0.3) ? { ttl: TTL_MS_MAX } : {}
      const f = isCertain ? 'set' : 'del'
      if ((await runNatively(worker, { f, key: name, argument: nextValue(), ...ttl })).applied)
        observe(key, { callMs })
      return
    }
    // With further keys in the slot, the entry of a large program is applied in parts.
    const others = name.includes('{') ? OTHER_KEYS.map((other) => name.replace(/\d+$/, other)) : []
    const commands = [...others.map((other) => ['SET', other, nextValue()]), argv]
    const { operation } = await callProgram(worker, { f: 'set', key: name }, { commands })
    if (isCertain && operation.type === 'ok') observe(key, { callMs })
  }

  /** Waits for the invalidations that the faults have delayed, and then repeats the load without faults, under the tighter bound. */
  async judge(worker: Worker): Promise<Violation[]> {
    const { clock } = worker
    await this.#settle(worker, FAULT_BOUND_MS)
    await clock.sleep(SETTLE_MS)
    this.#calmFromMs = clock.nowMs()
    const stop = this.start()
    while (clock.nowMs() < this.#calmFromMs + CALM_MS)
      await Promise.all([this.changeNatively(worker), clock.sleep(POLL_MS)])
    await stop()
    await this.#settle(worker, CALM_BOUND_MS)
    const violations = checkTracking(this.#history())
    violations.push(...this.#outdatedReads.map((message) => violationsOf('tracking')(message)))
    const { tenant } = this.#deps
    const [foreign = ''] = await this.#send(tenant.database, PREFIX_TOKEN, [['GET', FOREIGN_KEY]])
    if (tenant.hasPrefixToken && !foreign.startsWith('-NOPERM'))
      violations.push(violationsOf('tracking')(`a read outside the token's prefixes returned ${foreign}`))
    // A port that refused a mode, or kept closing its connections, would lose no invalidation either.
    for (const [name, clients] of this.#clients)
      if (
        !clients.at(-1)?.isOpen ||
        !clients.some(({ events }) => events.some(({ type }) => type === 'cached'))
      )
        violations.push(violationsOf('tracking')(`the client ${name} has no cache in a healed cluster`))
    return violations
  }

  tally(): Tally {
    const outdated = outdatedValues(this.#history())
    const longestMs = (isCalm: boolean): number =>
      outdated
        .filter(({ sinceMs }) => sinceMs >= this.#calmFromMs === isCalm)
        .reduce((longest, { keptMs }) => Math.max(longest, Math.ceil(keptMs)), 0)
    const all = this.#history().connections
    return {
      'tracked reads from a cache': sum(all, ({ hits }) => hits),
      'tracked keys invalidated': countEvents(all, 'invalidated'),
      'tracked own writes': countEvents(all, 'replied'),
      'commands that NOLOOP spared': sum(all, ({ spared }) => spared.commands),
      'scripts that NOLOOP spared': sum(all, ({ spared }) => spared.scripts),
      'tracking flushes': countEvents(all, 'flushed'),
      'tracking flushes ignored': sum(all, ({ ignoredNulls }) => ignoredNulls),
      'tracking connections closed': countEvents(all, 'closed'),
      'longest ms of an outdated value, calm': longestMs(true),
      'longest ms of an outdated value, under faults': longestMs(false),
    }
  }

  async #read(name: string, mode: TrackingMode, isStopped: () => boolean): Promise<void> {
    const { ports, clock, random, tenant } = this.#deps
    const clients = this.#clients.get(name) ?? []
    const avoided = mode.ignoresNull === true && !tenant.hasPrefixToken ? FLUSHING_NODE : null
    while (!isStopped()) {
      const client = clients.at(-1)
      const nodes = random.shuffle(ports.nodes()).filter((node) => node !== avoided)
      if (client?.isOpen === true) await client.step()
      else if (nodes.length > 0) {
        const next = new TrackingClient(`${name}#${clients.length + 1}`, mode, nodes, this.#deps)
        clients.push(next)
        await next.start()
      }
      await clock.sleep(
        clients.at(-1)?.isOpen === true ? random.exponential(READ_PAUSE_MS_MEAN) : RECONNECT_MS,
      )
    }
  }

  /** Waits for no reply, because a node that is cut off would otherwise stop the writes at the other nodes too. */
  async #write(isStopped: () => boolean): Promise<void> {
    const { clock, random } = this.#deps
    const changes: Promise<void>[] = []
    while (!isStopped()) {
      changes.push(random.chance(STRINGS_PROBABILITY) ? this.#changeStrings() : this.#changeAtPort())
      await clock.sleep(random.exponential(PORT_PAUSE_MS_MEAN))
    }
    await Promise.all(changes)
  }

  /** Changes keys in a pipeline that may change its database, and then reads a key, which shows the effects of expiry, eviction and writes with unknown outcomes. */
  async #changeAtPort(): Promise<void> {
    const { random, clock, tenant, observe, nextValue } = this.#deps
    const callMs = clock.nowMs()
    const flushed = flushedDatabaseOf(tenant)
    if (callMs < this.#calmFromMs && random.chance(FLUSH_PROBABILITY)) {
      const isAllowed = (node: string): boolean => tenant.hasPrefixToken || node === FLUSHING_NODE
      return void (await this.#send(flushed, ALL_KEYS_TOKEN, [['FLUSHDB']], isAllowed))
    }
    const pick = (): TrackedKey => pickKey(random, callMs, random.chance(0.3) ? flushed : tenant.database)
    const key = pick()
    const keys = [key, ...Array.from({ length: random.pick(PIPELINE_LENGTHS) - 1 }, pick)]
    const commands: Argv[] = []
    const writes = keys.map((one, at) => {
      const { argv, isCertain } = pickWrite(random, one, nextValue())
      if (one.database !== (keys[at - 1] ?? one).database)
        commands.push(['SELECT', selectedNumberOf(one.database)])
      return {
        key: one,
        isCertain,
        index: commands.push(random.chance(0.3) ? scriptOf(argv, 'EVAL') : argv) - 1,
      }
    })
    // The port has a shortcut for the writes of a tracking client's own token.
    const replies = await this.#send(key.database, random.pick([PREFIX_TOKEN, ALL_KEYS_TOKEN]), commands)
    // One program may run all writes of a key, and then changes nothing if the last undoes the others.
    const lastWrites = new Map(writes.map((write) => [write.key.name, write]))
    for (const write of lastWrites.values())
      if (write.isCertain && !isError(replies[write.index] ?? NO_NODE)) observe(write.key, { callMs })
    await this.#observe(random.chance(0.5) ? key : pickKey(random, callMs - TTL_MS_MAX, key.database))
  }

  /** Sends commands on several keys, and writes and reads of one key in turns. No other client uses these keys. */
  async #changeStrings(): Promise<void> {
    const { random, tenant, nextValue } = this.#deps
    const common = random.pick(HOT_TAGS)
    // The cluster port refuses a command over several slots.
    const tag = (): string => (portKindOf(tenant.database) === 'plain' ? random.pick(HOT_TAGS) : common)
    const fresh = (): string => freshKey(tag(), PREFIXES[0], nextValue(), tenant.database).name
    const commands = drawStringPipeline(random, [fresh(), fresh(), fresh()], nextValue)
    const replies = await this.#send(tenant.database, PREFIX_TOKEN, commands)
    this.#outdatedReads.push(...outdatedReadsIn(commands, replies, this.#mayEvict))
  }

  /** Reads all keys after the last has expired, and waits until no client keeps an outdated value, or for `boundMs`. */
  async #settle(worker: Worker, boundMs: number): Promise<void> {
    const { clock } = worker
    await clock.sleep(TTL_MS_MAX)
    await Promise.all([...this.#keys.values()].map((key) => untilAnswered(worker, () => this.#observe(key))))
    const isOutdated = (): boolean => outdatedValues(this.#history()).some(({ isStillKept }) => isStillKept)
    for (let ms = 0; ms <= boundMs && isOutdated(); ms += POLL_MS) await clock.sleep(POLL_MS)
  }

  /** Resolves with the key's value, or with undefined if the read fails. */
  async #observe(key: TrackedKey): Promise<string | undefined> {
    const callMs = this.#deps.clock.nowMs()
    const [reply = NO_NODE] = await this.#send(key.database, PREFIX_TOKEN, [readOf(key)])
    if (isError(reply)) return undefined
    this.#deps.observe(key, { value: valueOf(reply), callMs })
    return reply
  }

  /** Sends the commands on a new connection without tracking, to a random node. Resolves with no replies if all nodes are down. */
  async #send(
    database: number,
    token: string,
    commands: readonly Argv[],
    isAllowed: (node: string) => boolean = () => true,
  ): Promise<string[]> {
    const { ports, random, tenant } = this.#deps
    const node = random.shuffle(ports.nodes()).find(isAllowed)
    if (node === undefined) return []
    const connection = new PortConnection(ports, node, drawHandshake(random, tenant, database, token))
    const replies = await connection.send(commands)
    connection.close()
    return replies
  }

  #history(): Omit<TrackingHistory, 'connections'> & { readonly connections: readonly TrackingClient[] } {
    return {
      connections: [...this.#clients.values()].flat(),
      observations: this.#observations,
      pauses: this.#deps.ports.pauses,
      calmFromMs: this.#calmFromMs,
      endMs: this.#deps.clock.nowMs(),
    }
  }
}
