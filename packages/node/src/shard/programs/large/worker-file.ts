// In the published package, scripts/package.mjs replaces this module with one that contains the worker's code, because a user's bundler
// would leave a separate file behind.
import { Worker, type WorkerOptions } from 'node:worker_threads'

const file = new URL('main-worker.ts', import.meta.url)

export const startWorker = (options: WorkerOptions): Worker => new Worker(file, options)
