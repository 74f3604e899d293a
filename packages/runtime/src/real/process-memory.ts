import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import process from 'node:process'
import type { ProcessMemory } from '../process-memory.ts'
import { findCgroupLimit } from './cgroup-limit.ts'

/** Asks the system only when somebody wants to know: clients have this runtime, too. */
export function createRealProcessMemory(): ProcessMemory {
  let cgroupLimit: (() => number) | undefined
  return {
    get containerBytes() {
      // Without a limit Node says 0, or a number beyond all memory.
      const own = process.constrainedMemory() || Infinity
      cgroupLimit ??= findCgroupLimit()
      const limit = Math.min(own, cgroupLimit())
      return limit < totalmem() ? limit : null
    },
    get machineBytes() {
      return totalmem()
    },
    isShared: process.platform !== 'linux' || process.env['MALLOC_ARENA_MAX'] !== undefined,
    usedBytes: () => anonymousBytes() ?? process.memoryUsage.rss(),
    collect,
  }
}

/** 64 MiB: as much new memory outside of its heap makes V8 collect. */
const COLLECTED_AFTER_BYTES = 67_108_864
/**
 * 32 MiB. A node that rests after large values has half of that, and stands still for 20 ms. With 64 MiB of small objects it would be 60 ms on a busy
 * machine, and half a second with what a program around the node may have.
 */
const COLLECTED_HEAP_BYTES = 33_554_432

/** Asks for memory that nobody touches, so that the system provides none, and drops it. Only a flag of V8 would offer a call for this. */
function collect(): void {
  if (process.memoryUsage().heapUsed > COLLECTED_HEAP_BYTES) return
  try {
    // Bundlers drop `new ArrayBuffer`, as nobody uses the result.
    Buffer.alloc(COLLECTED_AFTER_BYTES)
  } catch {
    // There is no room even for that. V8 has collected before it said so.
  }
}

/** Returns null where the system does not tell pages of files from others. */
function anonymousBytes(): number | null {
  try {
    const [, kibibytes] = /^RssAnon:\s*(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? []
    return kibibytes === undefined ? null : Number(kibibytes) * 1024
  } catch {
    return null
  }
}
