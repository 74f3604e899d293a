// Reference policies for a cache of equally large entries. Each is called for the accesses of a trace in their order.
import { LRUCache } from 'lru-cache'
import TinyQueue from 'tinyqueue'
import type { Trace } from './trace-file.ts'

/** Returns whether the access at this position of the trace is a hit. */
export type Policy = (key: number, position: number) => boolean

const USES_MAX = 3

export function lru(capacity: number): Policy {
  const cache = new LRUCache<number, true>({ max: capacity })
  return (key) => {
    if (cache.get(key) === true) return true
    cache.set(key, true)
    return false
  }
}

/**
 * S3-FIFO (Yang et al., SOSP 2023). A new key enters a small queue, and moves to the main queue if it had `hitsToPromote` hits there.
 * Otherwise a ghost queue remembers it, and admits it to the main queue when it returns.
 */
export function s3Fifo(capacity: number, hitsToPromote: number): Policy {
  const smallMax = Math.ceil(capacity / 10)
  const [small, main] = [new Queue(), new Queue()]
  // Without reads, the order of an LRU cache is that of a queue.
  const ghosts = new LRUCache<number, true>({ max: Math.max(1, capacity - smallMax) })
  /** Has exactly the keys in `small` and `main`. */
  const uses = new Map<number, number>()
  const advanceSmall = (): void => {
    const key = small.shift()
    if ((uses.get(key) ?? 0) >= hitsToPromote) {
      uses.set(key, 0)
      main.push(key)
    } else {
      uses.delete(key)
      ghosts.set(key, true)
    }
  }
  const advanceMain = (): void => {
    const key = main.shift()
    const left = uses.get(key) ?? 0
    if (left > 0) {
      uses.set(key, left - 1)
      main.push(key)
    } else uses.delete(key)
  }
  return (key) => {
    const used = uses.get(key)
    if (used !== undefined) {
      uses.set(key, Math.min(USES_MAX, used + 1))
      return true
    }
    const queue = ghosts.delete(key) ? main : small
    while (uses.size >= capacity)
      if (small.length >= smallMax) advanceSmall()
      else advanceMain()
    queue.push(key)
    uses.set(key, 0)
    return false
  }
}

/** Belady's optimum: stores each missed key, and evicts the key whose next access is the farthest away. */
export function optimum(capacity: number, trace: Trace): Policy {
  const nextAccess = nextAccesses(trace)
  /** A stored key is represented by the position of its next access, which no other key shares. */
  const stored = new Set<number>()
  /** Also keeps the positions that have passed. They are below every stored position, so they never come to the top. */
  const positions = new TinyQueue<number>([], (left, right) => right - left)
  return (_, position) => {
    const isHit = stored.delete(position)
    if (stored.size >= capacity) stored.delete(positions.pop() ?? 0)
    const next = nextAccess[position] ?? 0
    stored.add(next)
    positions.push(next)
    return isHit
  }
}

/** Returns the position of the same key's next access, for each position. The last access of a key gets its own position past the end. */
function nextAccesses(trace: Trace): Float64Array {
  const later = new Map<number, number>()
  const next = new Float64Array(trace.length)
  for (let position = trace.length - 1; position >= 0; position -= 1) {
    const key = trace[position] ?? 0
    next[position] = later.get(key) ?? trace.length + position
    later.set(key, position)
  }
  return next
}

/** A queue of two stacks, because `Array.shift` copies a large array. */
class Queue {
  #newer: number[] = []
  #older: number[] = []

  get length(): number {
    return this.#newer.length + this.#older.length
  }

  push(key: number): void {
    this.#newer.push(key)
  }

  shift(): number {
    if (this.#older.length === 0) [this.#older, this.#newer] = [this.#newer.toReversed(), []]
    const key = this.#older.pop()
    if (key === undefined) throw new RangeError('the queue is empty')
    return key
  }
}
