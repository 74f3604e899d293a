// In the published package, scripts/package.mjs replaces this module with one that contains the worker's code, because a user's bundler
// would leave a separate file behind.
import { Worker, type WorkerOptions } from 'node:worker_threads'

/** The compiled file, also if this module runs from its source. */
const file = new URL('../../../../dist/shard/programs/large/main-worker.js', import.meta.url)

export const startWorker = (options: WorkerOptions): Worker => new Worker(file, options)
