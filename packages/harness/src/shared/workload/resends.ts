// Redis clients time out, reconnect, and write again, through the sockets of the simulated ports (docs/correctness.md, rule 53).
//
// Each client writes to a key of its own, and each resend has a newer value. After a resend it takes another key, so that an old write
// which lands late is still there at the end. `../check/resends.ts` says which of these fail the run.
import { isPinnedDatabase, storedKey } from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import {
  checkResends,
  type ClusterSample,
  type ResentKey,
  type SentWrite,
  stalledAt,
  waitedForElectionAt,
} from '../check/resends.ts'
import type { Violation } from '../check/violation.ts'
import { drawHandshake, isError, PortConnection } from './port-connection.ts'
import { type Argv, untilAnswered } from './program-calls.ts'
import { portKindOf } from './tenant.ts'
import {
  type Load,
  type RedisPorts,
  requireCoverage,
  type Tally,
  type Workload,
  type WorkloadContext,
} from './workload.ts'

const PREFIX = 'resent:'
const VALUES = /<resent \d+>/g
const CLIENTS = 12
/** One stored database for each port. */
const DATABASES = [0, 16]
/** Shorter than an election, longer than one, and longer than a command's deadline. */
const TIMEOUTS_MS = [200, 200, 200, 300, 1_000, 6_000]
const PAUSE_MS_MEAN = 150
const RETRY_MS = 20
const SAMPLE_MS = 25
/** After this long in a healed cluster, a port has sent the writes that it still held. */
const SETTLE_MS = 2_000

/** The ways to write a string, which take different paths through the port. */
const forms: readonly ((key: string, value: string) => Argv[])[] = [
  (key, value) => [['SET', key, value]],
  (key, value) => [
    ['GET', key],
    ['SET', key, value],
  ],
  (key, value) => [['GETSET', key, value]],
  (key, value) => [['MSET', key, value, `${PREFIX}{${key}}`, 1]],
  (key, value) => [['MULTI'], ['SET', key, value], ['EXEC']],
  (key, value) => [['EVAL', "return redis.call('set', KEYS[1], ARGV[1])", 1, key, value]],
]

export const resends: Workload = {
  name: 'resends',
  about: 'Redis clients that give up and resend, whose old writes must not land later; only in the simulator',
  needs: ['simulated-ports'],
  simulated: { share: 0, isExclusive: true, keyPrefixes: [PREFIX] },
  start: async (context) => {
    if (context.redisPorts === undefined) throw new Error('the workload resends needs the simulator')
    return new ResendLoad(context, context.redisPorts)
  },
}

interface Client {
  readonly database: number
  connection: PortConnection | null
}

class ResendLoad implements Load {
  readonly #context: WorkloadContext
  readonly #ports: RedisPorts
  readonly #writes = new Map<string, SentWrite>()
  readonly #resent: (Omit<ResentKey, 'finalValue'> & Pick<Client, 'database'>)[] = []
  readonly #samples: ClusterSample[] = []
  readonly #loops: Promise<void>[]
  #judged: readonly ResentKey[] = []
  #acknowledged = 0
  #isStopped = false

  constructor(context: WorkloadContext, ports: RedisPorts) {
    this.#context = context
    this.#ports = ports
    ports.observeWrites((bytes) => {
      const values = bytes.toString('latin1').match(VALUES) ?? []
      const writes = values.flatMap((value) => this.#writes.get(value) ?? [])
      for (const { attempts } of writes) attempts.push({ atMs: context.clock.nowMs(), writes })
    })
    this.#loops = [this.#sample(), ...Array.from({ length: CLIENTS }, (_, number) => this.#run(number))]
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  async judge(): Promise<Violation[]> {
    await this.#context.clock.sleep(SETTLE_MS)
    this.#judged = await Promise.all(
      this.#resent.map(async (one) => ({
        ...one,
        finalValue: await untilAnswered(this.#context, () => this.#read(one.database, one.key)),
      })),
    )
    return checkResends(this.#judged, this.#samples)
  }

  lacks(): ReturnType<typeof requireCoverage> {
    return [
      ...requireCoverage(this.#acknowledged >= CLIENTS, 'resends', 'hardly any write was acknowledged'),
      ...requireCoverage(this.#judged.length > 0, 'resends', 'no resend was acknowledged'),
    ]
  }

  tally(): Tally {
    const given = this.#judged.flatMap(({ writes }) =>
      writes.slice(0, -1).map((write) => ({ write, resentMs: writes.at(-1)?.sentMs ?? 0 })),
    )
    const isAtPausedNode = ({ node, sentMs }: SentWrite): boolean =>
      this.#samples.find(({ atMs }) => atMs > sentMs)?.nodes.get(node)?.isPaused === true
    return {
      resends: given.length,
      'resends after a long stall': given.filter(
        ({ write }) => isAtPausedNode(write) && stalledAt(write, this.#samples) < Infinity,
      ).length,
      'resends after an election': given.filter(
        ({ write, resentMs }) => waitedForElectionAt(write, this.#samples) < resentMs,
      ).length,
      'resends undone': this.#judged.filter(({ writes, finalValue }) => writes.at(-1)?.value !== finalValue)
        .length,
    }
  }

  async #sample(): Promise<void> {
    while (!this.#isStopped) {
      this.#samples.push(this.#ports.sample())
      await this.#context.clock.sleep(SAMPLE_MS)
    }
  }

  async #run(number: number): Promise<void> {
    const { clock, random } = this.#context
    const client: Client = { database: random.pick(DATABASES), connection: null }
    let generation = 0
    let writes: SentWrite[] = []
    while (!this.#isStopped) {
      const key = `${PREFIX}${number}.${generation}`
      const isAcknowledged = await this.#write(client, key, writes)
      if (isAcknowledged) {
        this.#acknowledged += 1
        if (writes.length > 1) generation = this.#resent.push({ key, writes, database: client.database })
        writes = []
      }
      await clock.sleep(isAcknowledged ? random.exponential(PAUSE_MS_MEAN) : RETRY_MS)
    }
  }

  /** Sends a new value and adds it to `writes`, unless no node accepts a connection. Resolves with true if it is acknowledged in time. */
  async #write(client: Client, key: string, writes: SentWrite[]): Promise<boolean> {
    const { clock, random } = this.#context
    if (client.connection?.isOpen !== true) client.connection = this.#connect(client.database)
    const { connection, database } = client
    if (connection === null) return false
    const value = `<resent ${this.#writes.size}>`
    const commands = random.pick(forms)(key, value)
    const write: SentWrite = {
      value,
      node: connection.node,
      shard: this.#ports.shardOf(
        connection.node,
        slotOf(storedKey(database, Buffer.from(key))),
        portKindOf(database),
      ),
      sentMs: clock.nowMs(),
      mayShareCall: isPinnedDatabase(database) && commands.at(-1)?.[0] === 'SET',
      leftMs: Infinity,
      reply: null,
      attempts: [],
    }
    this.#writes.set(value, write)
    writes.push(write)
    const replied = connection.send(commands).then((replies) => (write.reply = replies.at(-1) ?? null))
    await Promise.race([replied, clock.sleep(random.pick(TIMEOUTS_MS))])
    if (write.reply !== null) return !isError(write.reply) && !write.reply.startsWith('[-')
    client.connection = null
    // With `silently`, the close is lost. With `end`, the checker still learns the reply.
    const how = random.pick(['close', 'close', 'end', 'end', 'silently'] as const)
    if (how === 'silently') return false
    write.leftMs = clock.nowMs()
    connection[how]()
    return false
  }

  /** Resolves with undefined if the read fails. */
  async #read(database: number, key: string): Promise<string | null | undefined> {
    const connection = this.#connect(database)
    const [reply] = (await connection?.send([['GET', key]])) ?? []
    connection?.close()
    return reply === undefined || isError(reply) ? undefined : (reply.match(VALUES)?.[0] ?? null)
  }

  /** The handshake is pipelined, so that a write is in the port's socket from the moment at which it is sent. */
  #connect(database: number): PortConnection | null {
    const { random, tenant } = this.#context
    const [node] = random.shuffle(this.#ports.nodes())
    if (node === undefined) return null
    return new PortConnection(this.#ports, node, {
      ...drawHandshake(random, tenant, database),
      isPipelined: true,
    })
  }
}
