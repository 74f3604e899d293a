import type { Network } from '../network.ts'
import type { Runtime } from '../runtime.ts'
import { acceptPriority } from './accept-priority.ts'
import { createRealClock } from './clock.ts'
import { createRealDisk } from './disk.ts'
import { createRealCpuLoad } from './cpu-load.ts'
import { machineBoot } from './machine-boot.ts'
import { createRealProcessMemory } from './process-memory.ts'
import { createRealRandom } from './random.ts'
import { createRealTimers } from './timers.ts'

export interface RealRuntimeOptions {
  /** This package contains no transport, so the caller provides the network. */
  readonly network: Network
}

/** Returns a runtime with this machine's real clock, timers, randomness and disk, and the given network. */
export function createRealRuntime(options: RealRuntimeOptions): Runtime {
  return {
    clock: createRealClock(),
    timers: createRealTimers(),
    random: createRealRandom(),
    disk: createRealDisk(),
    network: options.network,
    effort: createRealCpuLoad(),
    memory: createRealProcessMemory(),
    machineBoot,
    acceptPriority,
  }
}
