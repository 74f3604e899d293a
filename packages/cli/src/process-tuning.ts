// Tunes a process that moves many frames: enough threads beside the event loop, and a heap that may grow.
import { createRealProcessMemory } from '@quorate/runtime'
import { readdir, stat } from 'node:fs/promises'
import process from 'node:process'
import { setFlagsFromString } from 'node:v8'

/** What the launcher found at the start. */
export interface Launch {
  /** Threads of this process before the launcher sized the pool; null if the environment sets the size, or the number is unknown. */
  readonly threadsBefore: number | null
  /** The environment as the caller gave it, for a program that `quorate lock` starts. Default: the environment of this process. */
  readonly environment?: NodeJS.ProcessEnv
}

/**
 * Returns whether the thread pool started before the launcher could set its size, as with a tracing agent in NODE_OPTIONS. The
 * pool starts all its threads at its first use, so their number tells its size.
 */
export async function isPoolSmall({ threadsBefore }: Launch): Promise<boolean> {
  if (threadsBefore === null) return false
  await stat('/proc/self/task')
  const threads = await readdir('/proc/self/task')
  return threads.length - threadsBefore < Number(process.env['UV_THREADPOOL_SIZE'])
}

/** 1 GiB. */
const SMALL_CONTAINER_BYTES = 1_073_741_824
const heapFlag = '--heap-growing-percent'

/**
 * Lets the heap grow further between two garbage collections. V8 counts the bytes of passing frames as growth of the old
 * generation, which is small here, since the state lies outside of the heap. By default V8 would mark everything several times a
 * second: a fifth of a busy server's time.
 */
export function letHeapGrow(): void {
  // There the garbage would take a good part of the memory.
  if ((createRealProcessMemory().containerBytes ?? Infinity) < SMALL_CONTAINER_BYTES) return
  if (!process.execArgv.some((flag) => flag.startsWith(heapFlag))) setFlagsFromString(`${heapFlag}=600`)
}
