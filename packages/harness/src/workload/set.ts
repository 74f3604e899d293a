// Some clients add elements to a grow-only set, while others repeatedly read the whole set.
import { QuorateError } from '@quorate/protocol'
import { checkElements, type FullRead } from '../check/elements.ts'
import { judgeHistory } from '../check/judge.ts'
import type { Violation } from '../check/violation.ts'
import type { Operation } from './history.ts'
import { cacheOf } from './cache-of.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

/** The workload starts a new set at this size, because reads of a growing set would keep getting slower. */
const ELEMENTS_MAX = 10_000
const READERS = 2
const READ_EVERY_MS = 500
const UPCOMING = 6
const FINAL_READ_ATTEMPTS = 4

export const set: Workload = {
  name: 'set',
  about: 'adds unique elements; a full scan must return all of them',
  needs: ['quorate'],
  start: async (context) => {
    const sets = [new ElementSet(0)]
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
    }
    const reading = await context.repeat('set-reader', read, { count: READERS, thinkMs: READ_EVERY_MS })
    return {
      stop: async () => void (await Promise.all([adding.stop(), reading.stop()])),
      judge: () =>
        adding.once(async (worker) => {
          const violations: Violation[] = []
          for (const one of sets) violations.push(...(await one.judge(worker, adding.history)))
          return violations
        }),
      lacks: () => requireCoverage(reads > 0, 'set', 'no scan completed'),
    }
  },
}

class ElementSet {
  size = 0
  readonly #prefix: string
  readonly #reads: FullRead[] = []

  constructor(number: number) {
    this.#prefix = `set-${number}.`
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
  async read({ name: process, client, clock }: Worker): Promise<boolean> {
    const callMs = clock.nowMs()
    const elements: string[] = []
    try {
      for await (const { key } of cacheOf(client).scan(this.#prefix)) elements.push(key)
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
