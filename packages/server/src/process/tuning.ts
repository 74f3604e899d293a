// Tunes the thread pool size, heap growth and buffer pool of a process that handles heavy network traffic.
import {
  createRealProcessMemory,
  POOL_THREADS_DEFAULT,
  requestedPoolSize,
  threadPoolSize,
} from '@quorate/runtime'
import { PerformanceObserver } from 'node:perf_hooks'
import process from 'node:process'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/** Returns whether the thread pool started before the launcher could enlarge it, as it does with a tracing agent in NODE_OPTIONS. */
export async function isPoolSmall(): Promise<boolean> {
  return (await threadPoolSize()) <= POOL_THREADS_DEFAULT && requestedPoolSize() > POOL_THREADS_DEFAULT
}

/** 1 GiB. */
const SMALL_CONTAINER_BYTES = 1_073_741_824
const heapFlag = '--heap-growing-percent'

/**
 * Lets the heap grow further between garbage collections. V8 treats short-lived frame buffers as growth of the old generation, which is
 * small because the state is stored off-heap. With its defaults, V8 would run a full mark several times a second, costing a fifth of a busy
 * server's time.
 */
export function letHeapGrow(): void {
  // Keep the default in a small container, where uncollected garbage would take up too much of the memory.
  if ((createRealProcessMemory().containerBytes ?? Infinity) < SMALL_CONTAINER_BYTES) return
  if (!process.execArgv.some((flag) => flag.startsWith(heapFlag))) setFlagsFromString(`${heapFlag}=600`)
}

/** The slabs of the buffer pool (64 KiB). Those of Node 26.0 have 8 KiB, and those of 26.15 this size. */
const BUFFER_POOL_BYTES = 65_536

/** A command on a collection copies several pages. With slabs of 8 KiB, every fourth copy allocates a slab, which costs more than the copy. */
export function enlargeBufferPool(): void {
  Buffer.poolSize = Math.max(Buffer.poolSize, BUFFER_POOL_BYTES)
}

/** The largest semi-space (16 MiB) for which a node divides its memory. The young generation has two of them. */
const SEMI_SPACE_MIB = 16

/**
 * Limits the young generation in a container. It could otherwise grow to 128 MiB, and the dead buffers that wait for its collection
 * grow with it. V8 reads `--max-semi-space-size` only at its start, so this turns growth off and on instead.
 */
export function limitYoungGeneration(): void {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS'] ?? '']
  if (flags.some((flag) => /semi[-_]space/.test(flag))) return
  if (createRealProcessMemory().containerBytes === null) return
  // The growth factor holds for all threads, so a worker must begin with its full size.
  setFlagsFromString(`--min-semi-space-size=${SEMI_SPACE_MIB}`)
  let mayGrow = true
  new PerformanceObserver(() => {
    const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
    const bytes = (space?.space_used_size ?? 0) + (space?.space_available_size ?? 0)
    const mayDouble = 2 * bytes <= SEMI_SPACE_MIB * 2 ** 20
    if (mayDouble !== mayGrow) setFlagsFromString(`--semi-space-growth-factor=${mayDouble ? 2 : 1}`)
    mayGrow = mayDouble
  }).observe({ entryTypes: ['gc'] })
}

/**
 * Node can abort in a fast API call; packages/protocol/src/bytes/off-heap.ts says why. The client and the node guard their own calls, but
 * no check proves that a library or a new call does. A process that is ours therefore makes no such calls at all.
 */
export function avoidFastApiCalls(): void {
  if (!process.execArgv.includes('--turbo-fast-api-calls')) setFlagsFromString('--no-turbo-fast-api-calls')
}
