// Finds the size of libuv's thread pool.
//
// `UV_THREADPOOL_SIZE` does not tell it. libuv reads the variable once, when the pool starts, and a program may set it later. A worker
// thread even has an environment of its own. Node offers no other source, so this file counts the threads.
import { readFile, readlink } from 'node:fs/promises'
import process from 'node:process'

export const POOL_THREADS_DEFAULT = 4
const POOL_THREADS_MAX = 1_024
/** Idle threads take calls in turn, so one call for each usually finds them all. On a busy machine, a thread sometimes takes two in a row. */
const CALLS_PER_THREAD = 10

/** False on Deno and Bun, which imitate Node's modules without libuv, and have pools and tables of descriptors of their own. */
export const usesLibuv: boolean =
  process.versions['deno'] === undefined && process.versions['bun'] === undefined

/** Returns the size that libuv gives its pool for this value of `UV_THREADPOOL_SIZE`. */
export function requestedPoolSize(value: string | undefined = process.env['UV_THREADPOOL_SIZE']): number {
  if (value === undefined) return POOL_THREADS_DEFAULT
  const size = Number.parseInt(value, 10) || 1
  return size < 0 ? POOL_THREADS_MAX : Math.min(size, POOL_THREADS_MAX)
}

let counted: Promise<number> | undefined

/** Resolves with the number of the pool's threads, up to the requested size. Without access to Linux's /proc, it resolves with that size. */
export function threadPoolSize(): Promise<number> {
  const requested = requestedPoolSize()
  counted ??= usesLibuv ? findPoolSize(requested).catch(() => requested) : Promise.resolve(requested)
  return counted
}

/** A count misses the threads that the application keeps busy, so it decides only if the program has raised the variable. */
async function findPoolSize(requested: number): Promise<number> {
  const initial = await initialPoolSize()
  return requested <= initial ? requested : Math.max(initial, await countThreads(requested))
}

/** Returns the size that the environment requested when the process began. */
async function initialPoolSize(): Promise<number> {
  // A process that has gained capabilities may not read this file.
  const variables = await readFile('/proc/self/environ', 'latin1').catch(() => '')
  const value = /(?:^|\0)UV_THREADPOOL_SIZE=([^\0]*)/.exec(variables)?.[1]
  return value === undefined ? POOL_THREADS_DEFAULT : requestedPoolSize(value)
}

async function countThreads(max: number): Promise<number> {
  const threads = new Set<string>()
  // The link names the thread that reads it.
  for (let call = 0; call < CALLS_PER_THREAD * max && threads.size < max; call += 1)
    threads.add(await readlink('/proc/thread-self'))
  return threads.size
}
