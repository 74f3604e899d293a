// Elements are only added, while others read the whole set again and again.
import type { Cache } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { checkElements, type WholeRead } from '../check/elements.ts'
import type { Violation } from '../check/violation.ts'
import type { Operation } from './history.ts'
import { cacheOf } from './cache-of.ts'
import type { Workload } from './workload.ts'

/** A set with so many elements is full, and the next one begins: reads would take ever longer. */
const ELEMENTS_MAX = 10_000
const READERS = 2
const READ_EVERY_MS = 500
const FINAL_READ_ATTEMPTS = 4

export const set: Workload = {
  name: 'set',
  about: 'unique elements, none of which a scan of all may miss',
  needs: ['quorate'],
  start: async (context) => {
    const sets = [new ElementSet(0)]
    let reads = 0
    const adding = await context.repeat('set', async ({ name, run }) => {
      let newest = sets.at(-1)
      if (newest === undefined || newest.size === ELEMENTS_MAX)
        sets.push((newest = new ElementSet(sets.length)))
      newest.adds.push(await run({ f: 'set', key: newest.next(), argument: name }))
    })
    const reading = await context.repeat(
      'set-reader',
      async ({ name, client, random }) => {
        const one = sets[Math.floor(random.next() * sets.length)]
        if ((await one?.read(cacheOf(client), name)) === true) reads += 1
      },
      { count: READERS, thinkMs: READ_EVERY_MS },
    )
    return {
      stop: async () => void (await Promise.all([adding.stop(), reading.stop()])),
      judge: async () => {
        const client = await context.connect()
        const violations: Violation[] = []
        for (const one of sets) violations.push(...(await one.judge(cacheOf(client))))
        await client.close()
        return violations
      },
      lacks: () => (reads > 0 ? [] : [{ by: 'set', message: 'no scan came to its end', operations: [] }]),
    }
  },
}

class ElementSet {
  readonly adds: Operation[] = []
  size = 0
  readonly #prefix: string
  readonly #reads: WholeRead[] = []

  constructor(number: number) {
    this.#prefix = `set-${number}.`
  }

  /** Returns the key of an element that nobody has added. */
  next(): string {
    this.size += 1
    return `${this.#prefix}${this.size}`
  }

  /** Resolves with false if the scan failed on its way. */
  async read(cache: Cache, process: string): Promise<boolean> {
    const callMs = performance.now()
    const elements: string[] = []
    try {
      for await (const { key } of cache.scan(this.#prefix)) elements.push(key)
    } catch (error) {
      if (error instanceof QuorateError) return false
      throw error
    }
    this.#reads.push({ process, callMs, returnMs: performance.now(), elements })
    return true
  }

  async judge(cache: Cache): Promise<Violation[]> {
    for (let attempt = 0; attempt < FINAL_READ_ATTEMPTS; attempt += 1)
      if (await this.read(cache, 'set-0')) return checkElements(this.adds, this.#reads)
    const message = `${this.#prefix} could not be read at the end`
    return [{ checker: 'elements', message, operations: [] }]
  }
}
