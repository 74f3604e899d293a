// A producer and a worker of BullMQ, which record the jobs that were confirmed and the jobs that ran.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cluster, Redis, type RedisOptions } from 'ioredis'

const IN_FLIGHT = 50
/** `fill` has few producers, which pause after a refusal, because several queues fill at once. */
const FILLERS = 4
const REFUSED_PAUSE_MS = 500

const require = createRequire(import.meta.url)

// BullMQ's own declarations need the types of all its optional clients, so the parts in use are declared here.
interface Closable {
  on(event: 'error', listener: () => void): this
  close(force?: boolean): Promise<void>
}

type JobData = readonly [number: number, padding: string]

interface JobWorker extends Closable {
  run(): Promise<void>
}

interface JobQueue extends Closable {
  add(name: string, data: JobData, options: object): Promise<unknown>
  getJobCountByTypes(...types: string[]): Promise<number>
}

interface BullMq {
  Queue: new (name: string, options: object) => JobQueue
  Worker: new (
    name: string,
    run: (job: { readonly data: JobData }) => Promise<void>,
    options: object,
  ) => JobWorker
}

/** Returns a function that opens connections as BullMQ needs them. */
export const connectionsWith =
  (options: Omit<RedisOptions, 'replyMapping'>): (() => Redis) =>
  () =>
    new Redis({ ...options, maxRetriesPerRequest: null }).on('error', () => {})

export class JobLoad {
  readonly confirmed: Set<number> = new Set()
  readonly processed: Set<number> = new Set()
  /** The number of times that a job ran again after its first run. */
  repeated = 0
  /** The number of jobs that `fill` could not add because the server was full. */
  refused = 0
  readonly #connections: readonly (Redis | Cluster)[]
  readonly #queue: JobQueue
  readonly #worker: JobWorker
  #sent = 0

  /** `workerOptions` override those of BullMQ's worker. With `autorun: false`, it waits for `startWorker`. */
  constructor(open: () => Redis | Cluster, name: string = 'jobs', workerOptions: object = {}) {
    // BullMQ is loaded here, so that the other commands of the harness start without it.
    const bullmq = require('bullmq') as BullMq
    const [producer, consumer] = [open(), open()]
    this.#connections = [producer, consumer]
    this.#queue = new bullmq.Queue(name, { connection: producer }).on('error', () => {})
    const run = ({ data: [number] }: { readonly data: JobData }): Promise<void> => {
      if (this.processed.has(number)) this.repeated += 1
      this.processed.add(number)
      return Promise.resolve()
    }
    // A job whose delivery was lost returns when its lock ends. Short times keep that wait from dominating the run.
    const stalls = { lockDuration: 5_000, stalledInterval: 2_000, maxStalledCount: 1_000, runRetryDelay: 500 }
    this.#worker = new bullmq.Worker(name, run, {
      connection: consumer,
      concurrency: IN_FLIGHT,
      ...stalls,
      ...workerOptions,
    })
    this.#worker.on('error', () => {})
  }

  /** Adds jobs until `count` more are confirmed. `before` runs before each attempt, and ends the load by throwing. */
  async add(count: number, before: () => Promise<unknown> | void): Promise<void> {
    let left = count
    const produce = async (): Promise<void> => {
      while (left > 0) {
        left -= 1
        await before()
        await this.#addOne('').catch(() => (left += 1))
      }
    }
    await Promise.all(Array.from({ length: IN_FLIGHT }, produce))
  }

  /** Adds jobs of this size until `isOver` returns true, however often the server refuses them. */
  async fill(bytes: number, isOver: () => boolean): Promise<void> {
    const produce = async (): Promise<void> => {
      while (!isOver())
        await this.#addOne('x'.repeat(bytes)).catch((error: unknown) => {
          if (String(error).includes('OOM')) this.refused += 1
          return sleep(REFUSED_PAUSE_MS)
        })
    }
    await Promise.all(Array.from({ length: FILLERS }, produce))
  }

  async #addOne(padding: string): Promise<void> {
    const number = (this.#sent += 1)
    await this.#queue.add('job', [number, padding], { removeOnComplete: true })
    this.confirmed.add(number)
  }

  startWorker(): void {
    // The promise settles when the worker is closed. A worker that fails leaves its queue undrained.
    this.#worker.run().catch(() => {})
  }

  /** Resolves with false if the server still has unfinished jobs, or does not answer. */
  async isDrained(): Promise<boolean> {
    return (await this.#queue.getJobCountByTypes('waiting', 'active').catch(() => null)) === 0
  }

  async close(): Promise<void> {
    await Promise.all([this.#worker.close(true), this.#queue.close()])
    for (const connection of this.#connections) connection.disconnect()
  }
}
