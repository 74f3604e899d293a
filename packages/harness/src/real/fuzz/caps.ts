// Limits on the resources that one fuzz input may use.

export interface Usage {
  /** CPU time, which unlike elapsed time does not grow when the machine is busy. */
  readonly cpuMs: number
  /** The longest CPU time between two turns of the event loop. */
  readonly blockedMs: number
  /** The peak growth of resident memory, including uncollected garbage. */
  readonly memoryBytes: number
  /** Elapsed real time. Its cap only serves to detect an input that never gets an answer. */
  readonly elapsedMs: number
}

export const MIB = 1_048_576

export const defaultCaps: Usage = {
  cpuMs: 20_000,
  blockedMs: 1_000,
  memoryBytes: 768 * MIB,
  elapsedMs: 180_000,
}

/** A large input can hold millions of keys or lines, and each takes about 10 µs. Work that is not linear still exceeds the cap by far. */
const CPU_MS_PER_MIB = 3_000

/** Returns the caps for an input of this size. */
export const capsFor = (caps: Usage, inputBytes: number): Usage => ({
  ...caps,
  cpuMs: caps.cpuMs + CPU_MS_PER_MIB * Math.floor(inputBytes / MIB),
})

/** Returns a message that names the exceeded cap, or null if usage is within all caps. */
export function exceededCap(usage: Usage, caps: Usage): string | null {
  if (usage.memoryBytes > caps.memoryBytes) return `took more than ${caps.memoryBytes / MIB} MiB of memory`
  if (usage.cpuMs > caps.cpuMs) return `took more than ${caps.cpuMs} ms of CPU time`
  if (usage.blockedMs > caps.blockedMs) return `blocked the event loop for ${Math.round(usage.blockedMs)} ms`
  return usage.elapsedMs > caps.elapsedMs ? `got no answer within ${caps.elapsedMs} ms` : null
}
