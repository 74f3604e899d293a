// Measures the memory that this process really holds. Without a collection, garbage would hide a slow leak.
import { createRealProcessMemory } from '@quorate/runtime'

export interface LiveMemory {
  readonly heapBytes: number
  readonly bufferBytes: number
}

/** A node answers this signal, which Quorate does not use, by writing its `LiveMemory` to this file in its working directory. */
export const PROBE_SIGNAL = 'SIGWINCH'
export const PROBE_FILE = 'live-memory.json'

export function measureLiveMemory(): LiveMemory {
  createRealProcessMemory().collectNow?.()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return { heapBytes: heapUsed, bufferBytes: arrayBuffers }
}
