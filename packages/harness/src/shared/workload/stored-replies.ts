// Large replies whose callers crash or stall, in a shard and in a database with a policy (docs/internals/eviction.md, "Stored replies").
//
// The entries always fit, so every eviction is one for a reply. A caller that lives must get the reply of its pop, however long it stalls.
// Once the faults have ended, and while the unread replies are still stored, large calls must succeed and pops must drain a full database.
// The simulator's monitor checks the bound on the replies' size.
import type { NodeStatus } from '@quorate/node'
import { slotOf } from '@quorate/protocol'
import { type Violation, violationsOf } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import { checkLeaks } from './hidden-rows.ts'
import {
  type Argv,
  type CalledProgram,
  callProgram,
  HOT_TAGS,
  PINNED_DATABASE,
  programsSimulated,
  REPLY_GONE,
  storedKey,
  stringsIn,
  untilAnswered,
} from './program-calls.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload, type WorkloadContext } from './workload.ts'

const NAME = 'stored-replies'
const PREFIX = `{${HOT_TAGS[0]}}reply-`
const QUEUE = `${PREFIX}queue`
const EVICTING_DATABASE = 17
/** The least limit of a shard. A database has at least half of it. */
const SHARD_BYTES = 65_536
/** The sizes of the values as fractions of their quota. The first reply is larger than the room, and the others fit into it together. */
const REPORTS = [0.32, 0.1, 0.1]
const ELEMENT = 0.14
const HOUR_MS = 3_600_000
const CRASH_PROBABILITY = 0.25
const STALL_PROBABILITY = 0.15
/** A crash or stall begins this long after the call, so that it can hit each of its steps, on a quick or slow network. */
const FAULT_DELAYS_MS = [2, 10, 50, 250]
/** Longer than a simulated node waits for a reply's caller. */
const STALL_MS = 1_000
/** A worker goes on without the answer after this long, because a large call may wait for a minute during a fault. */
const PATIENCE_MS = 3_000

const violation = violationsOf(NAME)

export const storedReplies: Workload = {
  name: NAME,
  about:
    'large replies of callers that crash: nothing is evicted for them, no pop is lost, and later calls succeed',
  needs: ['quorate'],
  simulated: {
    ...programsSimulated,
    programSlots: [0, EVICTING_DATABASE].map((database) => slotOf(storedKey(database, PREFIX))),
    clients: 3,
    shardBytesForReplies: SHARD_BYTES,
    planChange: { redis: { policies: { [EVICTING_DATABASE]: 'allkeys-lru' } } },
    keyPrefixes: [PREFIX],
    toleratesEviction: isOwnKey,
  },
  start: async (context) => {
    const load = new StoredRepliesLoad(context)
    const options = { hasHosts: true, thinkMs: 100 / context.slowdown }
    const clients = await context.repeat(NAME, (worker) => load.step(worker), options)
    return {
      stop: () => clients.stop(),
      recover: () => clients.once((worker) => load.checkRecovery(worker)),
      judge: () => clients.once((worker) => load.judge(worker)),
      lacks: () => requireCoverage(load.tally['large replies read'] > 0, NAME, 'no large reply was read'),
      tally: () => load.tally,
    }
  },
}

function isOwnKey(key: string): boolean {
  return key.includes(PREFIX)
}

/** The keys that count against one quota. */
interface Place {
  readonly database: number
  readonly quotaBytes: number
  isFilled: boolean
}

const valueOf = ({ quotaBytes }: Place, fraction: number, start = ''): string =>
  start.padEnd(Math.floor(quotaBytes * fraction), '.')

const call = (worker: Worker, { database }: Place, ...commands: Argv[]): Promise<CalledProgram> =>
  callProgram(worker, { f: 'set', key: QUEUE }, { database, commands, isLarge: true })

class StoredRepliesLoad {
  readonly tally = {
    'large replies read': 0,
    'large replies dropped': 0,
    'callers of large replies crashed': 0,
    'pops read after a stall': 0,
    'elements drained from a full database': 0,
  }
  readonly #context: WorkloadContext
  readonly #places: readonly Place[] = [
    { database: 0, quotaBytes: SHARD_BYTES, isFilled: false },
    { database: EVICTING_DATABASE, quotaBytes: SHARD_BYTES / 2, isFilled: false },
  ]
  readonly #violations: Violation[] = []
  #elements = 0

  constructor(context: WorkloadContext) {
    this.#context = context
  }

  async step(worker: Worker): Promise<void> {
    const { random, clock } = worker
    const place = random.pick(this.#places)
    if (!place.isFilled) return void (await this.#fill(worker, place))
    const delayMs = random.between(0, random.pick(FAULT_DELAYS_MS))
    const isPop = random.chance(0.5)
    const called = isPop ? this.#pop(worker, place) : this.#renew(worker, place, random.below(REPORTS.length))
    if (random.chance(CRASH_PROBABILITY)) {
      this.tally['callers of large replies crashed'] += 1
      worker.crashAfter(delayMs)
    } else if (random.chance(STALL_PROBABILITY)) {
      const hasStalled = await Promise.race([called.then(() => false), this.#stall(worker, delayMs)])
      if (isPop && hasStalled)
        void called.then((isRead) => (this.tally['pops read after a stall'] += Number(isRead)))
    }
    await Promise.race([called, clock.sleep(PATIENCE_MS)])
  }

  /** Runs after the faults have ended, and before the unread replies expire. */
  async checkRecovery(worker: Worker): Promise<void> {
    for (const place of this.#places) {
      await untilAnswered(worker, async () => ((await this.#fill(worker, place)) ? true : undefined))
      const failed = (what: string): number =>
        this.#violations.push(
          violation(`${what} in database ${place.database} failed after the callers' crashes`),
        )
      if (!(await this.#renew(worker, place, 0))) failed('GETEX')
      if (!(await mayHoldQuotaOfReplies(worker, place)) && !(await this.#pop(worker, place))) failed('a pop')
    }
    await this.#drainFullDatabase(worker)
  }

  async judge(worker: Worker): Promise<Violation[]> {
    const evicted = (this.#context.evictions ?? []).slice(0, 1)
    const leaks = await checkLeaks(worker, async () => {
      const reports = REPORTS.map((_, at) => `${PREFIX}${at}`)
      for (const place of this.#places) await call(worker, place, ['DEL', QUEUE, ...reports])
    })
    const evictions = evicted.map(({ key }) =>
      violation(`${JSON.stringify(key)} was evicted, although all entries fit`),
    )
    return [...this.#violations, ...evictions, ...leaks]
  }

  /** May be repeated, and then changes nothing. */
  async #fill(worker: Worker, place: Place): Promise<boolean> {
    const reports = REPORTS.map((fraction, at) => ['SET', `${PREFIX}${at}`, valueOf(place, fraction), 'NX'])
    const queue = [
      ['RPUSH', QUEUE, this.#nextElement(place)],
      ['LTRIM', QUEUE, 0, 0],
    ]
    // One call may add only half of a shard.
    for (const commands of [reports.slice(0, 1), [...reports.slice(1), ...queue]]) {
      if (place.isFilled) break
      if ((await call(worker, place, ...commands)).operation.type !== 'ok') return false
    }
    return (place.isFilled = true)
  }

  #nextElement(place: Place): string {
    return valueOf(place, ELEMENT, String((this.#elements += 1)))
  }

  async #renew(worker: Worker, place: Place, report: number): Promise<boolean> {
    const { operation } = await call(worker, place, ['GETEX', `${PREFIX}${report}`, 'PX', HOUR_MS])
    if (operation.error === REPLY_GONE) this.tally['large replies dropped'] += 1
    if (operation.type === 'ok') this.tally['large replies read'] += 1
    return operation.type === 'ok'
  }

  /** The queue keeps its one element, so the entries neither grow nor shrink. */
  async #pop(worker: Worker, place: Place): Promise<boolean> {
    const { operation } = await call(
      worker,
      place,
      ['RPUSH', QUEUE, this.#nextElement(place)],
      ['LPOP', QUEUE],
    )
    if (operation.error === REPLY_GONE)
      this.#violations.push(violation('the reply of a pop was dropped early'))
    if (operation.type === 'ok') this.tally['large replies read'] += 1
    return operation.type === 'ok'
  }

  async #stall({ host, clock }: Worker, delayMs: number): Promise<boolean> {
    await clock.sleep(delayMs)
    const pause = host?.pause()
    await this.#context.clock.sleep(STALL_MS)
    await pause?.end()
    return true
  }

  async #drainFullDatabase(worker: Worker): Promise<void> {
    // Only the simulator's limit is small enough to be filled.
    if (this.#context.keepsTime) return
    const place = { database: PINNED_DATABASE, quotaBytes: SHARD_BYTES, isFilled: false }
    const pushed: string[] = []
    for (;;) {
      const element = this.#nextElement(place)
      const { operation } = await call(worker, place, ['RPUSH', QUEUE, element])
      if (operation.type !== 'ok') break
      pushed.push(element)
    }
    for (const element of pushed) {
      const { reply = null } = await call(worker, place, ['LPOP', QUEUE])
      if (reply === null || stringsIn(reply)[0] !== element)
        return void this.#violations.push(violation('a pop from the full database failed'))
      this.tally['elements drained from a full database'] += 1
    }
  }
}

/** Returns true unless the nodes' sizes prove that the replies take less than the place's quota. */
async function mayHoldQuotaOfReplies({ client }: Worker, place: Place): Promise<boolean> {
  const shards = (await cacheOf(client).status()).flatMap(
    ({ status }) => (status as NodeStatus | null)?.shards ?? [],
  )
  const sizes = shards.map(({ bytes, databases = [] }) =>
    place.database === 0
      ? databases.reduce((left, one) => left - one.bytes, bytes)
      : (databases.find(({ database }) => database === place.database)?.bytes ?? 0),
  )
  const entryBytes = place.quotaBytes * REPORTS.reduce((sum, fraction) => sum + fraction, ELEMENT)
  return Math.max(...sizes) - entryBytes >= place.quotaBytes
}
