// Producers and consumers of one stream in a pinned database.
//
// The consumers read new and pending entries, claim them, and acknowledge most. No confirmed entry may be lost, a delivered entry must
// stay pending until its XACK, and no acknowledged entry may be delivered again.
import { MapReply, type Reply } from '@quorate/protocol'
import { checkGroup, type Delivery } from '../check/consumer-groups.ts'
import type { Violation } from '../check/violation.ts'
import { checkLeaks } from './hidden-rows.ts'
import {
  type Argv,
  callProgram,
  evalOf,
  inBursts,
  paceOf,
  PINNED_DATABASE,
  programsSimulated,
  stringsIn,
  untilAnswered,
} from './program-calls.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

/** Must not begin with the prefix that key-group.ts scans. */
const KEY = 'consumer-stream'
const GROUP = 'workers'
const CONSUMERS = ['a', 'b', 'c'] as const
const BATCH_MAX = 6
const DRAIN_COUNT = 20
/** Producers pause while this many jobs are unacknowledged, so that the database is full only now and then. */
const BACKLOG_MAX = 30
/** An earlier attempt without an answer may have created the group. */
const CREATE = `redis.pcall('XGROUP', 'CREATE', KEYS[1], ARGV[1], '0', 'MKSTREAM') return #redis.call('XINFO', 'GROUPS', KEYS[1])`

type Way = 'new' | 'history' | 'claim'

const listOf = (reply: Reply | undefined): readonly Reply[] => (Array.isArray(reply) ? reply : [])

class ConsumedStream {
  readonly confirmed: string[] = []
  readonly deliveries: Delivery[] = []
  readonly acknowledgedMs = new Map<string, number>()
  readonly sentToAcknowledge = new Set<string>()
  #hasGroup = false
  #lastJob = 0
  /** Acknowledged entries stay in the stream for a while, so that a group which forgot its position would deliver them again. */
  readonly #deletable: string[] = []

  async step(worker: Worker): Promise<void> {
    const { random } = worker
    const count = 1 + random.below(BATCH_MAX)
    if (!this.#hasGroup) {
      if ((await this.#call(worker, 'set', [evalOf(CREATE, [KEY], [GROUP])])) === 1) this.#hasGroup = true
    } else if (this.confirmed.length - this.acknowledgedMs.size < BACKLOG_MAX && random.chance(0.4))
      await this.#add(worker, count)
    else {
      const way = random.pick(['new', 'new', 'history', 'claim'] as const)
      const ids = await this.#receive(worker, way, random.pick(CONSUMERS), count)
      // A consumer that fails leaves its entries pending.
      if (ids !== undefined && random.chance(0.7)) await this.#acknowledge(worker, ids)
    }
  }

  /** Drains the group, and checks its history. */
  async judge(worker: Worker): Promise<Violation[]> {
    if (this.#hasGroup) {
      // The database may be full. A read of the history needs no room, and acknowledging its entries makes room for the other reads.
      for (const consumer of CONSUMERS) await this.#drain(worker, 'history', consumer, DRAIN_COUNT)
      await this.#drain(worker, 'new', CONSUMERS[0], 1)
      await this.#drain(worker, 'claim', CONSUMERS[0], DRAIN_COUNT)
    }
    return checkGroup(this)
  }

  async clear(worker: Worker): Promise<void> {
    await this.#call(worker, 'del', [['DEL', KEY]])
  }

  async #drain(worker: Worker, way: Way, consumer: string, count: number): Promise<void> {
    // A group that never empties must not hold up the verdict.
    for (let left = this.#lastJob; left >= 0; left -= count) {
      const ids = await untilAnswered(worker, () => this.#receive(worker, way, consumer, count))
      await untilAnswered(worker, () => this.#acknowledge(worker, ids))
      if (ids.length < count) return
    }
  }

  async #add(worker: Worker, count: number): Promise<void> {
    const jobs = Array.from({ length: count }, () => `job${(this.#lastJob += 1)}`)
    const commands = jobs.map((job) => ['XADD', KEY, '*', 'job', job])
    if ((await this.#call(worker, 'set', commands)) !== undefined) this.confirmed.push(...jobs)
  }

  /** Resolves with the ids that a consumer has received, or with undefined if the call was not answered. */
  async #receive(worker: Worker, way: Way, consumer: string, count: number): Promise<string[] | undefined> {
    const callMs = worker.clock.nowMs()
    const reply = await this.#call(worker, 'set', [
      way === 'claim'
        ? ['XAUTOCLAIM', KEY, GROUP, consumer, 0, 0, 'COUNT', count]
        : ['XREADGROUP', 'GROUP', GROUP, consumer, 'COUNT', count, 'STREAMS', KEY, way === 'new' ? '>' : 0],
    ])
    if (reply === undefined) return undefined
    // XAUTOCLAIM also lists the pending ids whose entries are gone. Only acknowledged entries are deleted, so these count as deliveries.
    const [, claimed, deleted] = listOf(reply)
    const entries =
      reply instanceof MapReply
        ? listOf(reply.entries[0]?.[1])
        : [...listOf(claimed), ...listOf(deleted).map((id): Reply => [id])]
    return entries.map((entry) => {
      const [id = '', , job = null] = stringsIn(listOf(entry).filter((part) => typeof part !== 'symbol'))
      this.deliveries.push({ id, job, isNew: way === 'new', callMs })
      return id
    })
  }

  /** Resolves with undefined if the call was not answered. */
  async #acknowledge(worker: Worker, ids: readonly string[]): Promise<true | undefined> {
    if (ids.length === 0) return true
    for (const id of ids) this.sentToAcknowledge.add(id)
    const old = this.#deletable.splice(0, Math.max(0, this.#deletable.length - BATCH_MAX))
    const commands = [...(old.length === 0 ? [] : [['XDEL', KEY, ...old]]), ['XACK', KEY, GROUP, ...ids]]
    if ((await this.#call(worker, 'del', commands)) === undefined) {
      this.#deletable.push(...old)
      return undefined
    }
    for (const id of ids.filter((one) => !this.acknowledgedMs.has(one))) {
      this.acknowledgedMs.set(id, worker.clock.nowMs())
      this.#deletable.push(id)
    }
    return true
  }

  async #call(worker: Worker, f: 'set' | 'del', commands: readonly Argv[]): Promise<Reply | undefined> {
    const argument = commands.at(-1)?.join(' ') ?? ''
    return (await callProgram(worker, { f, key: KEY, argument }, { database: PINNED_DATABASE, commands }))
      .reply
  }
}

export const consumerGroups: Workload = {
  name: 'consumer-groups',
  about: 'a consumer group: no confirmed entry is lost, and no acknowledged one is delivered again',
  needs: ['quorate'],
  simulated: { ...programsSimulated, extraShardBytes: 6_000, keyPrefixes: [KEY] },
  start: async (context) => {
    const stream = new ConsumedStream()
    const clients = await context.repeat(
      'consumer-groups',
      inBursts((worker) => stream.step(worker)),
      paceOf(context),
    )
    return {
      stop: () => clients.stop(),
      judge: () =>
        clients.once(async (worker) => [
          ...(await stream.judge(worker)),
          ...(await checkLeaks(worker, () => stream.clear(worker))),
        ]),
      lacks: () =>
        requireCoverage(stream.acknowledgedMs.size > 0, 'consumer-groups', 'no entry was acknowledged'),
      tally: () => ({
        'stream entries delivered': stream.deliveries.length,
        'stream entries acknowledged': stream.acknowledgedMs.size,
      }),
    }
  },
}
