// Some clients add elements to a grow-only set, while others repeatedly read, list or count the whole set.
import { limits, QuorateError, type RawClient } from '@quorate/protocol'
import { checkElements, checkSizes, type FullRead, type SizeRead } from '../check/elements.ts'
import { judgeHistory } from '../check/judge.ts'
import type { Violation } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import { cacheOf } from './cache-of.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

/** The workload starts a new set at this size, because reads of a growing set would keep getting slower. */
const ELEMENTS_MAX = 10_000
const READERS = 2
const READ_EVERY_MS = 500
const UPCOMING = 6
const FINAL_READ_ATTEMPTS = 4
/** The sets are alone in Redis database 15, so its count of keys is their size. */
const DATABASE_PREFIX = '\0db15\0'
const ALL_SLOTS = [{ first: 0, last: limits.slots - 1 }]

export const set: Workload = {
  name: 'set',
  about: 'adds unique elements; scans and counts must find all of them',
  needs: ['quorate'],
  start: async (context) => {
    const sets = [new ElementSet(0)]
    const sizes: SizeRead[] = []
    let reads = 0
    const add: Step = ({ name, run }) => {
      let newest = sets.at(-1)
      if (newest === undefined || newest.size === ELEMENTS_MAX)
        sets.push((newest = new ElementSet(sets.length)))
      return run({ f: 'set', key: newest.next(), argument: name })
    }
    const adding = await context.repeat('set', add, { bursts: { keys: () => sets.at(-1)?.upcoming() ?? [] } })
    const read: Step = async (worker) => {
      if (await worker.random.pick(sets).read(worker)) reads += 1
      sizes.push(...(await count(worker)))
    }
    const reading = await context.repeat('set-reader', read, { count: READERS, thinkMs: READ_EVERY_MS })
    return {
      stop: async () => void (await Promise.all([adding.stop(), reading.stop()])),
      judge: () =>
        adding.once(async (worker) => {
          const violations: Violation[] = []
          for (const one of sets) violations.push(...(await one.judge(worker, adding.history)))
          sizes.push(...(await count(worker)))
          const adds = adding.history.filter(({ f }) => f === 'set')
          return [...violations, ...checkSizes(adds, sizes)]
        }),
      lacks: () => requireCoverage(reads > 0, 'set', 'no scan completed'),
      tally: () => ({ 'sets counted': sizes.length }),
    }
  },
}

/** Returns null if the client has no key scans, because it stands in for a real one. */
function rawClientOf({ client }: Worker): RawClient | null {
  const cache = cacheOf(client)
  return 'scanKeys' in cache ? (cache as unknown as RawClient) : null
}

/** Resolves with one count of all sets, or with none if the shards cannot count now. */
async function count(worker: Worker): Promise<SizeRead[]> {
  const { name: process, clock } = worker
  const callMs = clock.nowMs()
  try {
    const counts = await rawClientOf(worker)?.countKeys({
      prefix: Buffer.from(DATABASE_PREFIX),
      slots: ALL_SLOTS,
    })
    if (counts === undefined || counts === null) return []
    return [{ process, callMs, returnMs: clock.nowMs(), size: counts[0]?.keys ?? 0 }]
  } catch (error) {
    if (error instanceof QuorateError) return []
    throw error
  }
}

class ElementSet {
  size = 0
  readonly #prefix: string
  readonly #reads: FullRead[] = []

  constructor(number: number) {
    this.#prefix = `${DATABASE_PREFIX}set-${number}.`
  }

  /** Returns the key for a new element. */
  next(): string {
    this.size += 1
    return `${this.#prefix}${this.size}`
  }

  /** Returns the keys that will be added next. Reading them makes a near cache store their absence. */
  upcoming(): string[] {
    return Array.from({ length: UPCOMING }, (_, at) => `${this.#prefix}${this.size + at + 1}`)
  }

  /** Scans the whole set and records the result. Resolves with false if the scan failed. */
  async read(worker: Worker): Promise<boolean> {
    const { name: process, client, clock } = worker
    // Every other read is a key scan.
    const raw = this.#reads.length % 2 === 1 ? rawClientOf(worker) : null
    const callMs = clock.nowMs()
    const elements: string[] = []
    try {
      if (raw === null) for await (const { key } of cacheOf(client).scan(this.#prefix)) elements.push(key)
      else
        for await (const { keys } of raw.scanKeys({ prefix: Buffer.from(this.#prefix), slots: ALL_SLOTS }))
          elements.push(...keys.map(({ key }) => Buffer.from(key).toString()))
    } catch (error) {
      if (error instanceof QuorateError) return false
      throw error
    }
    this.#reads.push({ process, callMs, returnMs: clock.nowMs(), elements })
    return true
  }

  async judge(worker: Worker, history: readonly Operation[]): Promise<Violation[]> {
    const own = history.filter(({ key }) => key.startsWith(this.#prefix))
    const adds = own.filter(({ f }) => f === 'set')
    const read = new Set(own.filter(({ f }) => f === 'get').map(({ key }) => key))
    const ofKeys = judgeHistory(own.filter(({ key }) => read.has(key)))
    for (let attempt = 0; attempt < FINAL_READ_ATTEMPTS; attempt += 1)
      if (await this.read(worker)) return [...ofKeys, ...checkElements(adds, this.#reads)]
    const message = `${this.#prefix} could not be read at the end`
    return [...ofKeys, { checker: 'elements', message, operations: [] }]
  }
}
