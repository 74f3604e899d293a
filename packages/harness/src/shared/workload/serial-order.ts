// Many connections send random commands on a few keys at the same moment, so that they share bundles. `../check/serial-order.ts` compares
// their replies with those of the commands run singly.
//
// Watchers and tracking connections join only later, because a leader may share more work without them. If the run has a size limit, a
// ballast later fills the database at the plain port. That limit is so low that its lanes hold only additions from the start.
import { PINNED_DATABASE_FRACTION, slotOf } from '@quorate/protocol'
import type { CommandLog, LoggedCall, SlotEntry, Words } from '../check/command-log.ts'
import { checkSerialOrder, type SentCommand } from '../check/serial-order.ts'
import { type Keyspace, type RespVersion, SingleCommands } from '../check/single-commands.ts'
import { type Violation, violationsOf } from '../check/violation.ts'
import { unanswered } from '../store/client.ts'
import { cacheOf } from './cache-of.ts'
import type { Clients } from './clients.ts'
import { endOf, OUTAGE } from './plain-port-client.ts'
import { drawHandshake, isError, PortConnection } from './port-connection.ts'
import { answered, PINNED_DATABASE, storedKey, untilAnswered } from './program-calls.ts'
import {
  fillingOf,
  LONG_REPLY_BYTES,
  PREFIX,
  RandomCommands,
  reads,
  scripts,
  single,
  wireFormOf,
} from './random-commands.ts'
import { ALL_KEYS_TOKEN, PREFIX_TOKEN } from './tenant.ts'
import type { Worker } from './worker.ts'
import {
  type Load,
  type RedisPorts,
  requireCoverage,
  type Tally,
  type Workload,
  type WorkloadContext,
} from './workload.ts'

const NAME = 'serial-order'
const CLUSTER_DATABASE = 0
const keyspaces: readonly Keyspace[] = [PINNED_DATABASE, CLUSTER_DATABASE].map((database) => ({
  database,
  slot: slotOf(storedKey(database, PREFIX)),
}))

const SHARD_BYTES = 131_072
const THINK_MS = 40
const CONNECTIONS_MAX = 24
const ABANDONED_SHARE = 0.03
/** The range of the numbers of answered bursts after which the watchers join, and after which the database is filled. */
const CHANGE_AFTER_BURSTS = [5, 30] as const
/** A port gathers only for a constant number of clients, and notices its load only after a tenth of a second. */
const ROUNDS = { connections: 8, count: 300, delayedEvery: 4, laterShare: 0.05 }
const REFILL_SHARE = 0.1
/** One wrong effect usually spoils all later replies, so only the first violations are kept. */
const VIOLATIONS_MAX = 5

export const serialOrder: Workload = {
  name: NAME,
  about:
    "bursts of random Redis commands, whose replies must be those of the commands run singly in the leader's order",
  needs: ['plain-port', 'simulated-ports'],
  simulated: {
    share: 0,
    clients: 3,
    isExclusive: true,
    programSlots: keyspaces.map(({ slot }) => slot),
    keyPrefixes: [PREFIX],
    commandLog: { shardBytes: SHARD_BYTES },
  },
  start: (context) => {
    const { redisPorts, commandLog } = context
    if (redisPorts === undefined || commandLog === undefined)
      throw new Error(`the workload ${NAME} needs the simulator`)
    return new SerialOrderLoad(context, redisPorts, commandLog).start()
  },
}

interface Space extends Keyspace {
  readonly entries: readonly SlotEntry[]
  readonly sent: SentCommand[]
  readonly quotaBytes: number
}

interface Connection {
  readonly port: PortConnection
  readonly version: RespVersion
}

/** The connections of one burst have these in common, so that their calls share a batch. */
interface Target {
  readonly space: Space
  readonly node: string
  readonly token: string
}

class SerialOrderLoad implements Load {
  readonly #context: WorkloadContext
  readonly #ports: RedisPorts
  readonly #log: CommandLog
  readonly #spaces: readonly Space[]
  readonly #commands: RandomCommands
  readonly #watchedFrom: number
  readonly #filledFrom: number
  readonly #idle = new Map<string, Connection[]>()
  readonly #ending = new AbortController()
  readonly #unexpected: string[] = []
  readonly #counts = {
    'bursts answered': 0,
    'rounds answered': 0,
    'replies compared': 0,
    'long replies compared': 0,
    'commands refused for rights': 0,
    'commands refused for the quota': 0,
    'connections abandoned': 0,
    'tracking connections': 0,
  }
  #clients: Clients[] = []
  /** A burst would change the number of a port's clients, so none goes to the node of the rounds. */
  #nodeOfRounds: string | null = null
  #hasRunAllRounds = false

  constructor(context: WorkloadContext, ports: RedisPorts, log: CommandLog) {
    const { random, maxBytes = 0 } = context
    this.#context = context
    this.#ports = ports
    this.#log = log
    this.#spaces = keyspaces.map(({ slot, database }) => ({
      slot,
      database,
      entries: log.follow(slot, database),
      sent: [],
      quotaBytes:
        database === PINNED_DATABASE && maxBytes > 0 ? maxBytes * PINNED_DATABASE_FRACTION : Infinity,
    }))
    this.#commands = new RandomCommands(random)
    this.#watchedFrom = random.wholeBetween(...CHANGE_AFTER_BURSTS)
    this.#filledFrom = random.wholeBetween(...CHANGE_AFTER_BURSTS)
  }

  async start(): Promise<this> {
    const context = this.#context
    const thinkMs = THINK_MS / context.slowdown
    this.#clients = await Promise.all([
      context.repeat('bursts', (worker) => this.#sendBurst(worker), { thinkMs }),
      context.repeat('rounds', (worker) => this.#sendRounds(worker), { thinkMs, count: 1 }),
      context.repeat('watchers', (worker) => this.#watch(worker), { thinkMs, count: 1 }),
    ])
    return this
  }

  async stop(): Promise<void> {
    this.#ending.abort()
    await Promise.all(this.#clients.map((clients) => clients.stop()))
  }

  /** The last reads compare the final state. */
  async judge(): Promise<Violation[]> {
    await this.#clients[0]?.once(async (worker) => {
      for (const space of this.#spaces)
        await untilAnswered(worker, async () => {
          const target = this.#drawTarget(worker, space)
          return (target !== null && (await this.#sendAll(worker, target, [reads.map(single)]))) || undefined
        })
    })
    for (const { port } of this.#idle.values().flatMap((some) => some)) port.close()
    const messages = this.#spaces.flatMap((space) =>
      checkSerialOrder(new SingleCommands(space, scripts), space.entries, space.sent, space.quotaBytes)
        .slice(0, VIOLATIONS_MAX)
        .map((message) => `database ${space.database}: ${message}`),
    )
    return [...this.#unexpected.slice(0, VIOLATIONS_MAX), ...messages].map((one) => violationsOf(NAME)(one))
  }

  lacks(): ReturnType<typeof requireCoverage> {
    const tally = this.tally()
    const required = [
      'replies compared',
      'bundles of 8 programs or more',
      'bundles with a lane',
      // Faults and slow disks can leave too few rounds in a row for the port to notice its load.
      ...(this.#hasRunAllRounds ? ['gathered batches'] : []),
      'unwatched entries with several calls',
      'watched entries with several calls',
      this.#hasQuota ? 'commands refused for the quota' : 'bundles with a lane of several keys',
    ]
    return required.flatMap((name) => requireCoverage((tally[name] ?? 0) > 0, NAME, `the run had no ${name}`))
  }

  tally(): Tally {
    return { ...this.#counts, ...this.#log.counts, 'gathered batches': this.#ports.gatheredBatches }
  }

  get #hasQuota(): boolean {
    return this.#spaces.some(({ quotaBytes }) => quotaBytes < Infinity)
  }

  get #hasWatchers(): boolean {
    const { counts } = this.#log
    const unwatched = this.#hasQuota
      ? counts['unwatched entries with several calls']
      : counts['bundles with a lane of several keys']
    return unwatched > 0 && this.#counts['bursts answered'] >= this.#watchedFrom
  }

  /** The check reads the events from the log, so the watchers only have to make the shards keep them. */
  async #watch({ client }: Worker): Promise<void> {
    if (!this.#hasWatchers) return
    const { signal } = this.#ending
    const cache = cacheOf(client)
    const watches = [cache, cache.database(0)].map(async (keys) => {
      for await (const event of keys.watch({ prefix: PREFIX }, { signal, onUnreadable: () => {} })) void event
    })
    await Promise.all(watches).catch((error: unknown) => {
      if (!signal.aborted) throw error
    })
  }

  async #sendBurst(worker: Worker): Promise<void> {
    const { random, tenant } = worker
    const target = this.#drawTarget(worker, random.pick(this.#spaces))
    if (target === null || target.node === this.#nodeOfRounds) return
    if (this.#isFillingDue(target.space, worker)) {
      await this.#sendAll(worker, target, alone(fillingOf(target.space.quotaBytes)))
      await this.#sendAll(worker, target, alone(this.#commands.additionsBehindDeletion(CONNECTIONS_MAX)))
    }
    const draw = this.#commands.forBurst(tenant.hasPrefixToken && target.token === PREFIX_TOKEN)
    const pipelines = Array.from({ length: random.wholeBetween(1, CONNECTIONS_MAX) }, () =>
      Array.from({ length: random.chance(0.8) ? 1 : random.wholeBetween(2, 5) }, draw),
    )
    if (await this.#sendAll(worker, target, pipelines)) this.#counts['bursts answered'] += 1
  }

  /** The same number of connections write again as soon as they have their replies, which makes a busy port gather them. */
  async #sendRounds(worker: Worker): Promise<void> {
    const { random, clock } = this.#context
    const target = this.#drawTarget(worker, random.pick(this.#spaces))
    const before = this.#ports.gatheredBatches
    if (target === null || (before > 0 && !random.chance(ROUNDS.laterShare))) return
    this.#nodeOfRounds = target.node
    const sendHalf = async (delayMs: number): Promise<boolean> => {
      if (delayMs > 0) await clock.sleep(delayMs)
      const additions = Array.from({ length: ROUNDS.connections / 2 }, () => this.#commands.anyAddition())
      return this.#sendAll(worker, target, alone(additions))
    }
    const isDone = (): boolean => this.#ports.gatheredBatches > before || this.#ending.signal.aborted
    for (let round = 1; round <= ROUNDS.count && !isDone(); round += 1) {
      // Calls that arrive together make no batch wait, and calls that always arrive apart make the batches overlap.
      const delayMs = round % ROUNDS.delayedEvery === 0 ? random.between(0.1, 1) : 0
      if ((await Promise.all([sendHalf(0), sendHalf(delayMs)])).includes(false)) break
      this.#counts['rounds answered'] += 1
      this.#hasRunAllRounds ||= round === ROUNDS.count
    }
    this.#nodeOfRounds = null
  }

  /** Deletions make room again, which the additions then compete for. */
  #isFillingDue({ quotaBytes }: Space, { random }: Worker): boolean {
    if (quotaBytes === Infinity || this.#counts['bursts answered'] < this.#filledFrom) return false
    return this.#counts['commands refused for the quota'] === 0 || random.chance(REFILL_SHARE)
  }

  #drawTarget({ random }: Worker, space: Space): Target | null {
    const [node] = random.shuffle(this.#ports.nodes())
    return node === undefined
      ? null
      : { space, node, token: random.chance(0.7) ? PREFIX_TOKEN : ALL_KEYS_TOKEN }
  }

  /** Sends each pipeline on a connection of its own, all at the same moment. Resolves with true if a connection got all its replies. */
  async #sendAll(
    worker: Worker,
    target: Target,
    pipelines: readonly (readonly LoggedCall[])[],
  ): Promise<boolean> {
    const { space, node, token } = target
    // The node may have died during an earlier part of the burst.
    if (!this.#ports.nodes().includes(node)) return false
    const idle = this.#idle.getOrInsert([space.database, node, token].join(), [])
    const connections = await Promise.all(
      pipelines.map(async () => this.#take(idle) ?? this.#open(worker, target)),
    )
    const operations = await Promise.all(
      connections.map((connection, at) =>
        worker.run({ f: 'set', key: `${PREFIX}${space.database}` }, async () =>
          (await this.#send(space, connection, pipelines[at] ?? []))
            ? answered(true, null)
            : unanswered('info', 'NOT_ANSWERED'),
        ),
      ),
    )
    idle.push(...connections)
    return operations.some(({ type }) => type === 'ok')
  }

  #take(idle: Connection[]): Connection | undefined {
    while (idle.at(-1)?.port.isOpen === false) idle.pop()
    return idle.pop()
  }

  async #open({ random, tenant }: Worker, { space, node, token }: Target): Promise<Connection> {
    const port = new PortConnection(this.#ports, node, drawHandshake(random, tenant, space.database, token))
    const version = random.pick([2, 3] as const)
    const setup: Words[] = [['HELLO', String(version)]]
    if (version === 3 && this.#hasWatchers && random.chance(0.5)) {
      setup.push(['CLIENT', 'TRACKING', 'ON', ...(random.chance(0.3) ? ['NOLOOP'] : [])])
      this.#counts['tracking connections'] += 1
    }
    if ((await port.send(setup)).some(isError)) port.close()
    return { port, version }
  }

  /** Resolves with true if all calls were answered. */
  async #send(space: Space, { port, version }: Connection, calls: readonly LoggedCall[]): Promise<boolean> {
    if (!port.isOpen) return false
    const { clock, random } = this.#context
    const wire: Words[] = []
    /** Each call, by the index of its last reply. */
    const sent = new Map<number, SentCommand>()
    let previous: SentCommand | null = null
    for (const call of calls) {
      const isRead = !call.isTransaction && reads.includes(call.commands[0] ?? [])
      previous = { ...call, isRead, version, callMs: clock.nowMs(), previous, end: 'unknown' }
      sent.set(wire.push(...wireFormOf(call)) - 1, previous)
    }
    space.sent.push(...sent.values())
    const replies = port.send(wire, (reply, at) => {
      const command = sent.get(at)
      if (command !== undefined) command.end = this.#endOf(space, command, reply)
    })
    if (random.chance(ABANDONED_SHARE)) {
      await clock.sleep(random.exponential(2))
      this.#counts['connections abandoned'] += 1
      port.close()
    }
    await replies
    return sent.values().every(({ end }) => typeof end !== 'string')
  }

  #endOf({ quotaBytes }: Space, { commands, isTransaction }: SentCommand, reply: string): SentCommand['end'] {
    const [name, key] = commands[0] ?? []
    if (/^-(?:EXECABORT .*)?OOM /.test(reply)) {
      this.#counts['commands refused for the quota'] += 1
      if (quotaBytes === Infinity || (name === 'DEL' && !isTransaction))
        this.#unexpected.push(`${name} ${key} cannot exceed a quota, but got ${reply}`)
      return 'refused'
    }
    if (OUTAGE.test(reply)) return endOf(reply) === 'refused' ? 'refused' : 'unknown'
    this.#counts['replies compared'] += 1
    if (reply.length > LONG_REPLY_BYTES) this.#counts['long replies compared'] += 1
    if (reply.includes('NOPERM')) this.#counts['commands refused for rights'] += 1
    return { reply, returnMs: this.#context.clock.nowMs() }
  }
}

/** Gives each command a connection of its own. */
const alone = (commands: readonly Words[]): LoggedCall[][] => commands.map((words) => [single(words)])
