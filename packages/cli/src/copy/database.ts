// One database of a single server or of a Redis Cluster, with a connection to each primary.
import assert from 'node:assert/strict'
import type { CallOptions } from '@quorate/inspection'
import { DATABASES_PER_PORT, prefixOf, storedNumberAdvice } from '@quorate/redis-commands'
import { DATABASES, limits, slotOf } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'
import { type ClusterShard, shardsOf, slotMapOf } from './cluster-slots.ts'
import { hashOf } from './key-filter.ts'
import { disjointPrefixes, isSelected, type PrefixSelection } from './key-selection.ts'
import { RedisConnection } from './redis-connection.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import {
  bytesOf,
  type RespCommand,
  KeyError,
  listOf,
  nullForKeyError,
  type RespReply,
  textOf,
  textsOf,
} from './resp.ts'
import { type Info, parseInfo, readClockLead, readInfo, wasRefused } from './server-info.ts'
import { isTemporaryKey } from './temporary-key.ts'
import { untilConnected } from './transient-failures.ts'

const SCAN_COUNT = '1000'
/** 1 MiB. Several batches are in flight, and each of their commands repeats a key. */
const BATCH_KEY_BYTES = 1_048_576
/** Quorate runs at most 256 commands of a connection at a time, which would leave it waiting for its disks. */
const QUORATE_CONNECTIONS = 8

/** Each pipeline has this much room (1 MiB) for short replies, and for those that exceed their estimates. */
const SPARE_BYTES = 1_048_576

/** The nodes of the Redis Cluster behind each URL, as last seen. They stand in for the node in the URL, which may fail too. */
const knownNodes = new WeakMap<RedisUrl, readonly RedisUrl[]>()

interface Pipeline {
  readonly commands: RespCommand[]
  bytesMax: number
  replies: readonly RespReply[]
}

/** Commands that use only the slot of `key`. */
export interface SlotCommands {
  readonly key: string
  readonly commands: readonly RespCommand[]
  /** The bound for their replies, which the requests on one connection share. Short replies need none. */
  readonly bytesMax?: number
}

export interface OpeningOptions extends CallOptions {
  /** If true, the server has been reached before, so a failure to connect is no mistake of the user, and may pass. */
  readonly waitsForServer?: boolean
}

/** The server cannot list all keys of a database. */
export class ScanError extends HintedError {}

export class Database {
  readonly number: number
  /** The server and the database, for messages. */
  readonly name: string
  readonly #url: RedisUrl
  readonly #call: CallOptions
  /** The database that the connections are in. It differs from `number` only after `select`. */
  #selected: number
  readonly #primaries: RedisConnection[] = []
  /** Further connections to a Quorate node, for commands with keys. */
  readonly #others: RedisConnection[] = []
  /** Empty for a single server. */
  readonly #bySlot: RedisConnection[] = []
  /** The same database, opened again for the scans that this one can no longer serve. */
  #reopened: Promise<Database> | null = null
  #infos: readonly Info[] = []
  /** Null for a single server. */
  #slotMap: string | null = null
  #slotPrefix = ''
  #isSharded = false

  private constructor(url: RedisUrl, number: number, call: CallOptions) {
    this.number = number
    this.#selected = number
    this.#url = url
    this.#call = call
    this.name = `${formatAddress(url)}, database ${number}`
  }

  static open(url: RedisUrl, number: number, call: OpeningOptions): Promise<Database> {
    // Each attempt asks for the slot map again, because a cluster may have replaced the primary that has failed.
    const attempt = (): Promise<Database> => Database.#open(url, number, call)
    return call.waitsForServer === true ? untilConnected(attempt, call) : attempt()
  }

  static async #open(url: RedisUrl, number: number, call: CallOptions): Promise<Database> {
    const database = new Database(url, number, call)
    try {
      await database.#connect(url, call)
      return database
    } catch (error) {
      database.close()
      if (!(error instanceof KeyError)) throw error
      throw new HintedError(`${database.name}: ${error.message}`, openingHint(error, url, number))
    }
  }

  async #connect(url: RedisUrl, call: CallOptions): Promise<void> {
    const seed = await RedisConnection.open(url, call, knownNodes.get(url))
    this.#primaries.push(seed)
    this.#infos = [await readInfo(seed)]
    const mode = this.field('redis_mode')
    if (mode === 'sentinel')
      throw new HintedError(
        `${formatAddress(url)} is a Sentinel, which holds no keys`,
        'name the primary; "SENTINEL GET-MASTER-ADDR-BY-NAME NAME" tells its address',
      )
    if (mode === 'cluster') {
      await this.#connectPrimaries(shardsOf(await seed.send(['CLUSTER', 'SLOTS']), url))
      this.#primaries.shift()?.close()
      this.#infos = await Promise.all(this.#primaries.map((primary) => readInfo(primary)))
    }
    await Promise.all(this.#primaries.map(async (one) => (one.clockLeadMs = await readClockLead(one))))
    // In another database than 0, Quorate does not say that it is a cluster.
    this.#isSharded = this.field('cluster_enabled') === '1'
    // A port of 0.12.0 would accept 16 to 31, and two numbers could then name one database, in which a mirror would delete.
    if (this.isQuorate && this.number >= DATABASES_PER_PORT) throw noSuchDatabase(this.name, this.number, url)
    if (this.number !== 0) await Promise.all(this.#primaries.map((primary) => primary.select(this.number)))
    for (const [at, primary] of this.#primaries.entries())
      if (this.isQuorate) primary.isQuorate = true
      else primary.firstInfo = this.#infos[at] ?? null
    if (!this.isQuorate) return
    if (this.number !== 0) this.#slotPrefix = prefixOf(this.number).toString('latin1')
    await this.refreshInfos()
  }

  /** Quorate gives the limit and the eviction policy of the selected database. Without a section, its figures can be a second old. */
  async refreshInfos(): Promise<void> {
    this.#infos = await Promise.all(this.#primaries.map((primary) => readInfo(primary, ['default'])))
  }

  /** Opens the further connections that a pass over all keys needs. */
  async openForBulk(): Promise<void> {
    while (this.isQuorate && this.#bySlot.length === 0 && this.#others.length < QUORATE_CONNECTIONS) {
      const connection = await untilConnected(() => RedisConnection.open(this.#url, this.#call), this.#call)
      connection.isQuorate = true
      connection.clockLeadMs = this.clockLeadsMs[0] ?? null
      this.#others.push(connection)
      if (this.number !== 0) await connection.select(this.number)
    }
  }

  async #connectPrimaries(shards: readonly ClusterShard[]): Promise<void> {
    this.#slotMap = slotMapOf(shards)
    if (!this.isQuorate)
      knownNodes.set(
        this.#url,
        shards.flatMap(({ nodes }) => nodes),
      )
    for (const { nodes, ranges } of shards) {
      const connection = await RedisConnection.open(nodes[0], this.#call)
      this.#primaries.push(connection)
      if (!this.isQuorate) connection.findPrimary = () => this.#findPrimary(connection.url, ranges)
      for (const [first, last] of ranges)
        for (let slot = first; slot <= Math.min(last, limits.slots - 1); slot += 1)
          this.#bySlot[slot] = connection
    }
    if (Object.keys(this.#bySlot).length < limits.slots)
      throw new ScanError(`${this.name}: some slots have no node`)
  }

  /** The old primary is asked first, because the other nodes learn of a planned failover later. */
  async #findPrimary(old: RedisUrl, ranges: ClusterShard['ranges']): Promise<RedisUrl | undefined> {
    const node = await RedisConnection.open(old, this.#call, knownNodes.get(this.#url))
    const reply = await node.send(['CLUSTER', 'SLOTS']).finally(() => node.close())
    return shardsOf(reply, this.#url).find((shard) => shard.ranges.join() === ranges.join())?.nodes[0]
  }

  /** Those of the primaries that tell their time. */
  get clockLeadsMs(): number[] {
    return this.#primaries.flatMap(({ clockLeadMs }) => clockLeadMs ?? [])
  }

  get primaryUrls(): RedisUrl[] {
    return this.#primaries.map(({ url }) => url)
  }

  /** Resolves with true if a cluster has moved a slot, or replaced a primary, since the database was opened. */
  async hasOtherPrimaries(): Promise<boolean> {
    if (this.#slotMap === null) return false
    return (await this.sendToAll(['CLUSTER', 'SLOTS'])).some(
      (reply) => slotMapOf(shardsOf(reply, this.#url)) !== this.#slotMap,
    )
  }

  /** The INFO of each primary, in the order of `primaryUrls`, as it was when the database was opened or refreshed. */
  get infos(): readonly Info[] {
    return this.#infos
  }

  /** Quorate hashes the prefix of a database together with the key, so the same name has a different slot in each database. */
  get slotPrefix(): string {
    return this.#slotPrefix
  }

  /** True for a Redis Cluster, and for Quorate's cluster port. */
  get isSharded(): boolean {
    return this.#isSharded
  }

  get isQuorate(): boolean {
    return this.field('server_name') === 'quorate'
  }

  /** True for the database in which Quorate's own client keeps its entries by default. With `cache.database`, it can use any other. */
  get isSharedWithClient(): boolean {
    return this.isQuorate && this.isSharded && this.number === 0
  }

  /** False if the server refuses INFO. At most its version, mode and role are known then. */
  get hasFullInfo(): boolean {
    return !this.#infos.some(wasRefused)
  }

  get isReplica(): boolean {
    return this.field('role') === 'slave'
  }

  /** True for a replica, unless it says that it follows its primary. */
  get mayLackKeys(): boolean {
    return this.isReplica && this.field('master_link_status') !== 'up'
  }

  /** Redis 7 added PEXPIRETIME, and the counters of streams and of their groups. A server that names no version may lack them. */
  get isBeforeRedis7(): boolean {
    return !(Number.parseInt(this.field('redis_version'), 10) >= 7)
  }

  /** Whether deadlines are read as times to live. An absolute time means nothing if its server does not tell its clock. */
  get readsTtls(): boolean {
    return this.isBeforeRedis7 || this.hidesClock
  }

  get hidesClock(): boolean {
    return this.clockLeadsMs.length < this.#primaries.length
  }

  /** Returns a field of the first primary's INFO, or an empty string. */
  field(name: string): string {
    return this.#infos[0]?.get(name) ?? ''
  }

  async info(section: string): Promise<Info[]> {
    return (await this.sendToAll(['INFO', section])).map(parseInfo)
  }

  sendToAll(command: RespCommand): Promise<RespReply[]> {
    return Promise.all(this.#primaries.map((connection) => connection.send(command)))
  }

  /** The error of a primary that cannot save its data, or null. */
  get writeRefusal(): KeyError | null {
    return this.#primaries.find(({ writeRefusal }) => writeRefusal !== null)?.writeRefusal ?? null
  }

  /** Returns a connection to the node that serves the key. After `openForBulk`, it is always the same one. */
  nodeOf(key: string): RedisConnection {
    const node =
      this.#bySlot.length > 0
        ? this.#bySlot[slotOf(bytesOf(this.#slotPrefix + key))]
        : this.#others.length > 0
          ? this.#others[hashOf(key) % this.#others.length]
          : this.#primaries[0]
    return node ?? assert.fail('every slot has a node')
  }

  /** Sends one pipeline on each connection. Resolves with the replies of each request, including errors. */
  async pipeline(requests: readonly SlotCommands[]): Promise<(readonly RespReply[])[]> {
    const pipelines = new Map<RedisConnection, Pipeline>()
    const places = requests.map(({ key, commands, bytesMax = 0 }) => {
      const node = this.nodeOf(key)
      let pipeline = pipelines.get(node)
      if (pipeline === undefined)
        pipelines.set(node, (pipeline = { commands: [], bytesMax: SPARE_BYTES, replies: [] }))
      pipeline.bytesMax += bytesMax
      return { pipeline, start: pipeline.commands.length, end: pipeline.commands.push(...commands) }
    })
    await Promise.all(
      [...pipelines].map(
        async ([node, one]) => (one.replies = await node.pipeline(one.commands, one.bytesMax)),
      ),
    )
    return places.map(({ pipeline, start, end }) => pipeline.replies.slice(start, end))
  }

  /** Resolves with whether each key exists, or with the server's error for it. */
  async exist(keys: readonly string[]): Promise<(boolean | KeyError)[]> {
    // Quorate's plain port counts many keys in one command at a third of the cost, and mostly all of them exist or none.
    if (this.isQuorate && !this.isSharded && keys.length > 1) {
      const [count] = await this.nodeOf(keys[0] ?? '').pipeline([['EXISTS', ...keys]])
      if (count === '0' || count === String(keys.length)) return keys.map(() => count !== '0')
    }
    const replies = await this.pipeline(keys.map((key) => ({ key, commands: [['EXISTS', key]] })))
    return replies.map(([reply]) => (reply instanceof KeyError ? reply : reply !== '0'))
  }

  /** Resolves with the server's count of keys, or with 0 if it has none. The count is only a hint. */
  async size(): Promise<number> {
    const sizes = (await this.sendToAll(['DBSIZE']).catch(nullForKeyError)) ?? []
    return sizes.reduce<number>((sum, size) => sum + (Number(size) || 0), 0)
  }

  /** Changes the database for `scan` and `hasKeys` only. Resolves with the error if the server refuses, and otherwise with null. */
  async select(number: number): Promise<KeyError | null> {
    try {
      await Promise.all(this.#primaries.map((primary) => primary.select(number)))
      this.#selected = number
      return null
    } catch (error) {
      if (error instanceof KeyError) return error
      throw error
    }
  }

  /** The temporary keys of a copy do not count. */
  async hasKeys(selection: PrefixSelection): Promise<boolean> {
    for await (const keys of this.scan(selection)) if (!keys.every(isTemporaryKey)) return true
    return false
  }

  /** Yields the selected keys, in batches that are not empty. As with any SCAN, a key may come twice. */
  async *scan(selection: PrefixSelection, type?: string): AsyncGenerator<string[]> {
    const { excepted } = selection
    for (const connection of this.#primaries)
      for (const prefix of disjointPrefixes(selection)) {
        const match = prefix === '' ? [] : ['MATCH', `${prefix.replaceAll(/[*?[\]\\]/g, String.raw`\$&`)}*`]
        for (let cursor: string | null = '0', { url } = connection; cursor !== null;) {
          const [next, keys] = await this.#scanOnce(connection, [
            'SCAN',
            cursor,
            ...match,
            ...(type === undefined ? [] : ['TYPE', type]),
            'COUNT',
            SCAN_COUNT,
          ])
          // Quorate's cluster port lists the slots that a node has had while the socket was open, so a new socket may miss some.
          if (connection.hasReconnected && connection.isQuorate && this.#slotMap !== null)
            return yield* this.#scanAnew(selection, type)
          // A cursor means nothing to the replica that has taken over, so the scan of these slots begins again.
          if (connection.url !== url) {
            ;[cursor, url] = ['0', connection.url]
            continue
          }
          // The prefix is checked again, so that a server with other rules for patterns cannot widen what a mirror deletes.
          const selected = textsOf(keys).filter((key) => isSelected({ prefixes: [prefix], excepted }, key))
          yield* batchesOf(selected)
          cursor = next === '0' ? null : textOf(next)
        }
      }
  }

  async *#scanAnew(selection: PrefixSelection, type?: string): AsyncGenerator<string[]> {
    this.#reopened ??= Database.open(this.#url, this.number, { ...this.#call, waitsForServer: true })
    const database = await this.#reopened
    if (database.#selected !== this.#selected) await database.select(this.#selected)
    yield* database.scan(selection, type)
  }

  /** A refused SCAN ends the copy, because it concerns no single key. */
  async #scanOnce(connection: RedisConnection, command: RespCommand): Promise<readonly RespReply[]> {
    try {
      return listOf(await connection.send(command))
    } catch (error) {
      if (!(error instanceof KeyError)) throw error
      const hint = this.isQuorate
        ? 'the token needs the right to read; if it has a prefix, pass that as --prefix'
        : 'the user needs +@read, which ACL SETUSER adds'
      throw new ScanError(
        `${formatAddress(this.#url)}, database ${this.#selected}: cannot list the keys: ${error.message}`,
        error.code === 'NOPERM' ? hint : undefined,
      )
    }
  }

  close(): void {
    for (const connection of [...this.#primaries, ...this.#others]) connection.close()
    this.#reopened?.then((database) => database.close()).catch(() => null)
  }
}

/** Splits the keys of one reply to SCAN, which bounds only their number. */
export function batchesOf(keys: readonly string[]): string[][] {
  const batches: string[][] = []
  let [start, bytes] = [0, 0]
  for (const [at, key] of keys.entries()) {
    bytes += key.length
    if (bytes < BATCH_KEY_BYTES && at < keys.length - 1) continue
    batches.push(keys.slice(start, at + 1))
    ;[start, bytes] = [at + 1, 0]
  }
  return batches
}

function noSuchDatabase(name: string, number: number, { end }: RedisUrl): HintedError {
  const steps = [
    ...(number < DATABASES ? [storedNumberAdvice(number)] : []),
    ...(end === 'to' ? [`map the databases, as in --db ${number}:0`] : []),
  ]
  return new HintedError(`${name}: Quorate has the databases 0 to 15`, steps.join(', or ') || undefined)
}

function openingHint(error: KeyError, { end }: RedisUrl, number: number): string | undefined {
  if (error.code === 'NOPERM')
    return 'the user needs +select for a database other than 0, and +cluster|slots in a cluster; ACL SETUSER adds them'
  if (!error.isGeneric(/DB index|SELECT/i)) return undefined
  return end === 'to' ? `map the databases, as in --db ${number}:0` : 'name a database that the server has'
}
