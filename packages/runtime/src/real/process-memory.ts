import { readFileSync } from 'node:fs'
import { freemem, totalmem } from 'node:os'
import process from 'node:process'
import type { ProcessMemory } from '../process-memory.ts'
import { findCgroupLimit } from './cgroup-limit.ts'
import { createGarbageCollection } from './collect-garbage.ts'

/** A running container can be resized, but each status asks for its limit, and reading the limit opens several files. */
const LIMIT_REUSED_MS = 1_000

/** Queries the operating system lazily, because clients create this runtime too and do not need the memory statistics. */
export function createRealProcessMemory(): ProcessMemory {
  let cgroupLimit: (() => number) | undefined
  let last: { readonly at: number; readonly bytes: number | null } | undefined
  return {
    get containerBytes() {
      const at = performance.now()
      if (last !== undefined && at - last.at < LIMIT_REUSED_MS) return last.bytes
      // If there is no limit, Node returns 0 or a number larger than the machine's memory.
      const own = process.constrainedMemory() || Infinity
      cgroupLimit ??= findCgroupLimit()
      const limit = Math.min(own, cgroupLimit())
      last = { at, bytes: limit < totalmem() ? limit : null }
      return last.bytes
    },
    get machineBytes() {
      return totalmem()
    },
    isShared: process.platform !== 'linux' || process.env['MALLOC_ARENA_MAX'] !== undefined,
    usedBytes: () => anonymousBytes() ?? process.memoryUsage.rss(),
    // On Linux this is `MemAvailable`, which includes the page cache. Elsewhere it may count only unused pages.
    availableBytes: freemem,
    collect,
    collectNow: createGarbageCollection(),
  }
}

/** 65 MiB. V8 starts a major garbage collection when the memory outside its heap has grown by more than 64 MiB. */
const COLLECTED_AFTER_BYTES = 68_157_440
/**
 * A garbage collection is forced only while the heap is at most 32 MiB, because the pause grows with the heap:
 * - 20 ms for 16 MiB, the heap of a node that is idle after handling large values;
 * - 60 ms for 64 MiB of small objects, on a busy machine;
 * - up to half a second for the heap of an application that embeds the node.
 */
const COLLECTED_HEAP_BYTES = 33_554_432

/**
 * Starts an incremental garbage collection, whose pauses are short, by allocating and dropping a large buffer. The buffer is
 * never touched, so it uses no physical memory.
 */
function collect(isNeeded = false): void {
  if (!isNeeded && process.memoryUsage().heapUsed > COLLECTED_HEAP_BYTES) return
  try {
    // Use `Buffer.alloc`, because bundlers remove a `new ArrayBuffer` whose result is unused.
    Buffer.alloc(COLLECTED_AFTER_BYTES)
  } catch {
    // The allocation failed, but V8 ran a garbage collection before giving up.
  }
}

/** Returns the resident anonymous memory, or null if the system does not report it separately from file-backed pages. */
function anonymousBytes(): number | null {
  try {
    const [, kibibytes] = /^RssAnon:\s*(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? []
    return kibibytes === undefined ? null : Number(kibibytes) * 1024
  } catch {
    return null
  }
}
