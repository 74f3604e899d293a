// A BullMQ queue with a backlog, and the library's calls that remove all of it at once.
import { createRequire } from 'node:module'
import { Redis, type RedisOptions } from 'ioredis'

/** This many jobs are added in one call. */
const BULK_JOBS = 500
const WORKERS = 50

const require = createRequire(import.meta.url)

// BullMQ's own declarations need the types of all its optional clients, so the parts in use are declared here.
interface JobQueue {
  on(event: 'error', listener: () => void): this
  addBulk(jobs: readonly object[]): Promise<unknown>
  drain(): Promise<void>
  obliterate(): Promise<void>
  getJobCountByTypes(...types: string[]): Promise<number>
}

interface JobWorker {
  on(event: 'completed' | 'error', listener: (detail: unknown) => void): this
  close(): Promise<void>
}

interface BullMq {
  Queue: new (name: string, options: object) => JobQueue
  Worker: new (name: string, run: () => Promise<void>, options: object) => JobWorker
}

export class JobBacklog {
  readonly #bullmq = require('bullmq') as BullMq
  readonly #connection: Redis
  readonly #queue: JobQueue

  constructor(options: Omit<RedisOptions, 'replyMapping'>) {
    this.#connection = new Redis({ ...options, maxRetriesPerRequest: null }).on('error', () => {})
    this.#queue = new this.#bullmq.Queue('backlog', { connection: this.#connection }).on('error', () => {})
  }

  async add(jobs: number, bytes: number, opts: object = {}): Promise<void> {
    const job = { name: 'job', data: 'x'.repeat(bytes), opts }
    for (let left = jobs; left > 0; left -= BULK_JOBS)
      await this.#queue.addBulk(Array.from({ length: Math.min(left, BULK_JOBS) }, () => job))
  }

  /** Resolves when a worker has completed this many jobs. Rejects with the worker's first error. */
  async complete(jobs: number): Promise<void> {
    const options = {
      connection: this.#connection,
      concurrency: Math.min(jobs, WORKERS),
      lockDuration: 120_000,
    }
    const worker = new this.#bullmq.Worker('backlog', async () => {}, options)
    let left = jobs
    try {
      await new Promise<void>((resolve, reject) => {
        worker.on('completed', () => --left === 0 && resolve()).on('error', reject)
      })
    } finally {
      await worker.close()
    }
  }

  drain(): Promise<void> {
    return this.#queue.drain()
  }

  obliterate(): Promise<void> {
    return this.#queue.obliterate()
  }

  count(): Promise<number> {
    return this.#queue.getJobCountByTypes('waiting', 'completed')
  }

  close(): void {
    this.#connection.disconnect()
  }
}
