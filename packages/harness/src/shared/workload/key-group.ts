// The part of the workloads `scripts` and `large-calls` that would detect a partly applied program. Each write increments all keys of a
// group, and clients read them in every possible way.
//
// For the ten keys of a group, this must hold:
// - To programs, linearizable and lease reads, near caches and `getMany`, the keys behave like one linearizable counter.
// - Within a program or a page of a scan, all keys are equal.
// - The position of a read, stale or not, never lies between two changes of one program.
// - In a watch, each program's changes come together, and no program is missing without a `gap`.
//
// Before the final reads of a simulated run, all nodes pause for ten minutes. Afterwards no row of a reply may remain, even if its client
// has crashed. The run fails unless 20 turns of an event loop found a log entry partly applied. With `--near`, it needs only five reads
// from memory (check/floor.ts).
import type { Cache, OperationEvent } from '@quorate/client'
import { QuorateError, slotOf } from '@quorate/protocol'
import { checkGenerations } from '../check/generations.ts'
import { type Violation, violationsOf } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import type { ClientsOptions } from './clients.ts'
import { type Operation, readInPage, type Seen } from '../history/history.ts'
import { callProgram, evalOf, PINNED_DATABASE, storedKey, stringsIn, untilAnswered } from './program-calls.ts'
import type { Worker } from './worker.ts'
import { type Load, requireCoverage, type Tally, type WorkloadContext } from './workload.ts'

const violation = violationsOf('generations')

/** The keys are in a pinned database, so that none of them is evicted. */
export const GROUP_PREFIX = 'group-'
const NAMES = Array.from({ length: 10 }, (_, at) => `${GROUP_PREFIX}${at}`)
const PREFIX = storedKey(PINNED_DATABASE, GROUP_PREFIX).toString()
const SLOT = slotOf(Buffer.from(PREFIX))
const KEYS = NAMES.map((_, at) => `${PREFIX}${at}`)
/** The key that a program changes last, and the key that it changes first. */
const ENDS = [`${PREFIX}${NAMES.length - 1}`, `${PREFIX}0`]
/** A program is applied within milliseconds, so readers repeat their read this often, with these pauses. */
const REPEATS = 4
const REPEAT_MS_MAX = 4
/** Other reads wait for the commit index anyway, so stale reads are the most likely to meet a partly applied entry. */
const STALE_READS_MAX = 40
const WATCH_MS_MAX = 2_000

const forAllKeys = (call: string): string =>
  `local found = {} for at, key in ipairs(KEYS) do found[at] = ${call} end return found`
const READ = forAllKeys(`tonumber(redis.call('GET', key) or 0)`)

/** What an increment adds for each key of the group, to be large by the real limits. */
interface Bulk {
  /** The number of other keys that it writes, and the size of each. */
  readonly keys: number
  readonly valueBytes: number
  /** The number of spaces before the generation in the reply. */
  readonly replyBytes: number
}

const incrementWith = (bulk?: Bulk): string =>
  bulk === undefined
    ? forAllKeys(`redis.call('INCR', key)`)
    : forAllKeys(`string.rep(' ', ${bulk.replyBytes}) .. redis.call('INCR', key)
        for other = 1, ${bulk.keys} do redis.call('SET', 'bulk-' .. at .. '-' .. other, string.rep('.', ${bulk.valueBytes})) end`)

/** Starts clients that increment, read and watch the group. `check` runs after the final read. */
export async function startKeyGroup(
  context: WorkloadContext,
  group: KeyGroup,
  pace: ClientsOptions,
  check?: (worker: Worker) => Promise<Violation[]>,
): Promise<Required<Omit<Load, 'recover'>>> {
  const [clients, watchers] = await Promise.all([
    context.repeat('group', (worker) => group.step(worker), { ...pace, bursts: { keys: () => group.keys } }),
    context.repeat('group-watcher', (worker) => group.watch(worker), { ...pace, count: 1 }),
  ])
  return {
    stop: async () => void (await Promise.all([clients.stop(), watchers.stop()])),
    judge: () =>
      clients.once(async (worker) => [
        ...(await group.judge(worker, clients.history)),
        ...((await check?.(worker)) ?? []),
      ]),
    lacks: () =>
      requireCoverage(group.tally['groups incremented'] !== 0, 'groups', 'the group was never incremented'),
    tally: () => group.tally,
  }
}

export class KeyGroup {
  /** The keys as a native client names them. */
  readonly keys: readonly string[] = KEYS
  readonly #violations: Violation[] = []
  /** The generation in the reply of each answered program. */
  readonly #generations = new Map<Operation, number>()
  readonly #counts = { 'groups incremented': 0, 'groups scanned': 0, 'groups watched': 0 }

  readonly #bulk: Bulk | undefined

  constructor(bulk?: Bulk) {
    this.#bulk = bulk
  }

  get tally(): Tally {
    return this.#counts
  }

  /** Increments the group, and reads it meanwhile. */
  async step(worker: Worker): Promise<void> {
    const increment = this.#callProgram(worker, 'incr')
    await Promise.all([increment, this.#readRepeatedly(worker), readStaleDuring(worker, increment)])
  }

  /** Watches the group for a while. Between gaps, the watch must deliver whole generations, and leave none out. */
  async watch(worker: Worker): Promise<void> {
    const { client, clock, random } = worker
    const ending = new AbortController()
    void clock.sleep(random.between(0, WATCH_MS_MAX)).then(() => ending.abort())
    let next: { generation: number; at: number } | null = null
    for await (const event of cacheOf(client).watch({ prefix: PREFIX }, { signal: ending.signal })) {
      if (event.type === 'gap' || event.type === 'current') {
        next = null
        continue
      }
      const generation = event.type === 'set' ? Number(event.value) : 0
      next ??= { generation, at: 0 }
      if (generation !== next.generation || event.key !== KEYS[next.at]) {
        const expected = `key ${next.at} of generation ${next.generation}`
        const delivered = `key ${KEYS.indexOf(event.key)} of generation ${generation}`
        return void this.#violations.push(violation(`a watch delivered ${delivered} instead of ${expected}`))
      }
      if (next.at === 0) await this.#checkCommitted(worker, generation)
      next.at += 1
      if (next.at < KEYS.length) continue
      next = { generation: generation + 1, at: 0 }
      this.#counts['groups watched'] += 1
    }
  }

  /** Reads the group a last time, and checks its operations in the history. */
  async judge(worker: Worker, history: readonly Operation[]): Promise<Violation[]> {
    await untilAnswered(worker, () => this.#callProgram(worker, 'get'))
    const operations = history
      .filter(({ key }) => key === GROUP_PREFIX || KEYS.includes(key))
      .map((operation) => {
        const value = this.#generations.get(operation)
        return value === undefined ? operation : { ...operation, seen: { value, version: null } }
      })
    return [...this.#violations, ...checkGenerations(operations)]
  }

  async #readRepeatedly(worker: Worker): Promise<void> {
    const { clock, random, run } = worker
    const read = random.pick<() => Promise<unknown>>([
      () => Promise.all(ENDS.map((key) => run({ f: 'get', key }))),
      () => Promise.all(ENDS.map((key) => run({ f: 'get', key, how: 'lease' }))),
      () => unlessUnavailable(worker, (cache) => this.#getMany(worker, cache)),
      () => unlessUnavailable(worker, (cache) => this.#scan(worker, cache)),
      () => this.#callProgram(worker, 'get'),
    ])
    for (let left = REPEATS; left > 0; left -= 1) {
      await clock.sleep(random.between(0, REPEAT_MS_MAX))
      await read()
    }
  }

  /** Resolves with the generation, or with undefined if the program was not answered. */
  async #callProgram(worker: Worker, f: 'get' | 'incr'): Promise<number | undefined> {
    const { operation, reply } = await callProgram(
      worker,
      { f, key: GROUP_PREFIX },
      {
        database: PINNED_DATABASE,
        commands: [evalOf(f === 'get' ? READ : incrementWith(this.#bulk), NAMES)],
        isLarge: f === 'incr' && this.#bulk !== undefined,
        // A program that may write but changes nothing has its own way to a large reply.
        isReadOnly: f === 'get' && worker.random.chance(0.5),
      },
    )
    if (reply === undefined) return undefined
    const generations = stringsIn(reply).map(Number)
    this.#checkWhole('a program', generations, operation)
    const [generation = 0] = generations
    this.#generations.set(operation, generation)
    if (f === 'incr') this.#counts['groups incremented'] += 1
    return generation
  }

  /** The result is no snapshot, so each key is a read of its own. */
  async #getMany(worker: Worker, cache: Cache): Promise<void> {
    const callMs = worker.clock.nowMs()
    const values = await cache.getMany<number>(KEYS)
    for (const key of KEYS)
      worker.record(readOf(worker, key, { value: values.get(key) ?? null, version: null }, callMs))
  }

  async #scan(worker: Worker, cache: Cache): Promise<void> {
    const callMs = worker.clock.nowMs()
    let pages = 0
    const observer = ({ result }: OperationEvent): void => void (pages += result?.type === 'page' ? 1 : 0)
    const reads: Operation[] = []
    for await (const { key, value, version } of cache.scan(PREFIX, { slots: [SLOT, SLOT], observer }))
      reads.push(readOf(worker, key, { value: Number(value), version }, callMs))
    for (const read of reads) worker.record(read)
    // Only a page shows one moment.
    if (pages > 1 || reads.length === 0) return
    const generations = reads.map(({ seen }) => Number(seen?.value))
    this.#checkWhole('a scan', generations)
    this.#counts['groups scanned'] += 1
  }

  /** A watch has delivered the first change of the generation, so a read must find the last one. */
  async #checkCommitted({ run }: Worker, generation: number): Promise<void> {
    const read = await run({ f: 'get', key: ENDS[0] ?? '' })
    if (read.type === 'ok' && Number(read.seen?.value) < generation)
      this.#violations.push(violation(`a read missed generation ${generation} after a watch had it`, read))
  }

  #checkWhole(reader: string, generations: readonly number[], ...operations: Operation[]): void {
    if (generations.length === KEYS.length && new Set(generations).size === 1) return
    this.#violations.push(violation(`${reader} saw the generations ${generations.join()}`, ...operations))
  }
}

/** Reads until shortly after the increment has ended, because followers apply it later than the leader. */
async function readStaleDuring({ clock, random, run }: Worker, increment: Promise<unknown>): Promise<void> {
  let left = STALE_READS_MAX
  const ended = (): void => void (left = Math.min(left, REPEATS))
  increment.then(ended, ended)
  for (; left > 0; left -= 1) {
    await clock.sleep(random.between(0, REPEAT_MS_MAX))
    await Promise.all(ENDS.map((key) => run({ f: 'get', key, how: 'stale' })))
  }
}

async function unlessUnavailable({ client }: Worker, read: (cache: Cache) => Promise<void>): Promise<void> {
  try {
    await read(cacheOf(client))
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
  }
}

function readOf({ name, clock }: Worker, key: string, seen: Seen, callMs: number): Operation {
  return readInPage({
    process: name,
    key,
    seen,
    callMs,
    returnMs: clock.nowMs(),
    position: null,
    shard: null,
  })
}
