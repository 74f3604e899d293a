// A producer and a worker of BullMQ, which record the jobs that were confirmed and the jobs that ran.
import { createRequire } from 'node:module'
import { type Cluster, Redis, type RedisOptions } from 'ioredis'

const IN_FLIGHT = 50

const require = createRequire(import.meta.url)

// BullMQ's own declarations need the types of all its optional clients, so the parts in use are declared here.
interface Closable {
  on(event: 'error', listener: () => void): this
  close(force?: boolean): Promise<void>
}

interface JobQueue extends Closable {
  add(name: string, data: number, options: object): Promise<unknown>
  getJobCountByTypes(...types: string[]): Promise<number>
}

interface BullMq {
  Queue: new (name: string, options: object) => JobQueue
  Worker: new (
    name: string,
    run: (job: { readonly data: number }) => Promise<void>,
    options: object,
  ) => Closable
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
  readonly #connections: readonly (Redis | Cluster)[]
  readonly #queue: JobQueue
  readonly #worker: Closable
  #sent = 0

  constructor(open: () => Redis | Cluster, name: string = 'jobs') {
    // BullMQ is loaded here, so that the other commands of the harness start without it.
    const bullmq = require('bullmq') as BullMq
    const [producer, consumer] = [open(), open()]
    this.#connections = [producer, consumer]
    this.#queue = new bullmq.Queue(name, { connection: producer }).on('error', () => {})
    const run = ({ data }: { readonly data: number }): Promise<void> => {
      if (this.processed.has(data)) this.repeated += 1
      this.processed.add(data)
      return Promise.resolve()
    }
    // A job whose delivery was lost returns when its lock ends. Short times keep that wait from dominating the run.
    const stalls = { lockDuration: 5_000, stalledInterval: 2_000, maxStalledCount: 1_000, runRetryDelay: 500 }
    this.#worker = new bullmq.Worker(name, run, { connection: consumer, concurrency: IN_FLIGHT, ...stalls })
    this.#worker.on('error', () => {})
  }

  /** Adds jobs until `count` more are confirmed. `before` runs before each attempt, and ends the load by throwing. */
  async add(count: number, before: () => Promise<unknown> | void): Promise<void> {
    let left = count
    const produce = async (): Promise<void> => {
      while (left > 0) {
        left -= 1
        await before()
        const number = (this.#sent += 1)
        await this.#queue.add('job', number, { removeOnComplete: true }).then(
          () => this.confirmed.add(number),
          () => (left += 1),
        )
      }
    }
    await Promise.all(Array.from({ length: IN_FLIGHT }, produce))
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
