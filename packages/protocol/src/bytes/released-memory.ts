// Lets tests find a view that outlives its buffer (docs/contributing/testing.md, "Released buffers").

export interface ReleasedMemory {
  /**
   * Overwrites `bytes`, or the part from `start` to `end`. Null except in tests. An owner calls `releasedMemory.poison?.(...)` as soon as
   * it may reuse the memory, so that a remaining view is wrong at once, and not only after a rare reuse.
   */
  poison: ((bytes: Uint8Array, start?: number, end?: number) => void) | null
}

export const releasedMemory: ReleasedMemory = { poison: null }
