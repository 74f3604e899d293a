// What one input may cost.

export interface Usage {
  /** CPU time, because a busy machine stretches the time on the clock. */
  readonly cpuMs: number
  /** The most CPU time between two turns of the event loop. */
  readonly blockedMs: number
  /** The growth of the resident memory at its peak, garbage included. */
  readonly memoryBytes: number
  /** Time on the clock. Its cap only finds an input that is never answered. */
  readonly elapsedMs: number
}

export const MIB = 1_048_576

export const defaultCaps: Usage = {
  cpuMs: 20_000,
  blockedMs: 1_000,
  memoryBytes: 768 * MIB,
  elapsedMs: 180_000,
}

/** Returns which cap is exceeded; null if none is. */
export function exceededCap(usage: Usage, caps: Usage): string | null {
  if (usage.memoryBytes > caps.memoryBytes) return `took more than ${caps.memoryBytes / MIB} MiB of memory`
  if (usage.cpuMs > caps.cpuMs) return `took more than ${caps.cpuMs} ms of CPU time`
  if (usage.blockedMs > caps.blockedMs) return `blocked the event loop for ${Math.round(usage.blockedMs)} ms`
  return usage.elapsedMs > caps.elapsedMs ? `got no answer within ${caps.elapsedMs} ms` : null
}
