// BullMQ jobs, stream entries and a plain list, each with a producer that records what was confirmed.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, Redis } from 'ioredis'
import { JobLoad } from '../queues/job-load.ts'
import type { Route } from './routes.ts'

/** The pause of each of BullMQ's 50 producers before a job, and that of the two other producers, in ms. */
const JOB_PAUSE_MS = 500
const PUSH_PAUSE_MS = 10

interface Losses {
  readonly jobs: number
  readonly entries: number
  readonly elements: number
}

export class QueueLoads {
  /** The confirmed stream entries and list elements, and the elements that a worker has received. */
  readonly #entries = new Set<string>()
  readonly #elements = new Set<string>()
  readonly #popped = new Set<string>()
  readonly #jobs: JobLoad
  readonly #producer: Redis | Cluster
  readonly #worker: Redis | Cluster
  readonly #stream: string
  readonly #list: string
  readonly #producing = new AbortController()
  readonly #producers: Promise<unknown>
  #isClosed = false

  /** All keys have the hash tag `tag`. */
  constructor(route: Route, tag: string) {
    const open = (): Redis | Cluster => route.open().on('error', () => {})
    this.#stream = `{${tag}}stream`
    this.#list = `{${tag}}list`
    this.#jobs = new JobLoad(open, `{${tag}}`)
    this.#producer = open()
    this.#worker = open()
    const { signal } = this.#producing
    this.#producers = Promise.allSettled([
      this.#jobs.add(Infinity, () =>
        sleep(Math.random() * 2 * JOB_PAUSE_MS).then(() => signal.throwIfAborted()),
      ),
      this.#produce(this.#entries, (id) => this.#producer.xadd(this.#stream, '*', 'id', id)),
      this.#produce(this.#elements, (id) => this.#producer.lpush(this.#list, id)),
    ])
    void this.#pop()
  }

  /** The counts of confirmed jobs, entries and elements, and of the jobs and elements that workers have received. */
  get progress(): readonly number[] {
    const { confirmed, processed } = this.#jobs
    return [confirmed, this.#entries, this.#elements, processed, this.#popped].map(({ size }) => size)
  }

  async #produce(confirmed: Set<string>, add: (id: string) => Promise<unknown>): Promise<void> {
    for (let id = 0; !this.#producing.signal.aborted; id += 1) {
      if ((await add(String(id)).catch(() => null)) !== null) confirmed.add(String(id))
      await sleep(PUSH_PAUSE_MS)
    }
  }

  async #pop(): Promise<void> {
    while (!this.#isClosed) {
      const popped = await this.#worker.brpop(this.#list, 1).catch(() => sleep(PUSH_PAUSE_MS, null))
      if (popped !== null) this.#popped.add(popped[1])
    }
  }

  async stopProducers(): Promise<void> {
    this.#producing.abort()
    await this.#producers
  }

  async isDrained(): Promise<boolean> {
    return (await this.#jobs.isDrained()) && (await this.#producer.llen(this.#list).catch(() => null)) === 0
  }

  /** Counts what was confirmed and is missing. The queues must be drained. */
  async losses(): Promise<Losses> {
    const stored = new Set((await this.#producer.xrange(this.#stream, '-', '+')).map(([, [, id]]) => id))
    return {
      jobs: countMissing(this.#jobs.confirmed, this.#jobs.processed),
      entries: countMissing(this.#entries, stored),
      elements: countMissing(this.#elements, this.#popped),
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#producing.abort()
    await this.#jobs.close()
    this.#producer.disconnect()
    this.#worker.disconnect()
  }
}

const countMissing = (confirmed: ReadonlySet<unknown>, found: ReadonlySet<unknown>): number =>
  [...confirmed].filter((one) => !found.has(one)).length
