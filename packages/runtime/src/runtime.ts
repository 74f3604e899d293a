import type { Clock } from './clock.ts'
import type { Disk } from './disk.ts'
import type { CpuLoad } from './cpu-load.ts'
import type { Network } from './network.ts'
import type { ProcessMemory } from './process-memory.ts'
import type { Random } from './random.ts'
import type { Timers } from './timers.ts'

/** Everything outside the process's own memory. Production code accesses the outside world only through this interface. */
export interface Runtime {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly network: Network
  /** If omitted, the CPU load is unknown. */
  readonly effort?: CpuLoad
  /** If omitted, memory usage is unknown and treated as unlimited. */
  readonly memory?: ProcessMemory
  /** Returns an id that all processes under one running kernel share; null if the system has none. */
  readonly machineBoot?: () => string | null
  /**
   * The number after which a process counts its requests, writes, heartbeats and read rounds. Default: 0. The simulator sets it to imitate
   * a process that has run for years.
   * @internal
   */
  readonly counterStart?: number | undefined
  /**
   * Lets work for clients wait while the thread accepts new connections. If omitted, no work waits for them.
   * @internal
   */
  readonly acceptPriority?: { readonly isDeferring: boolean; defer(resume: () => void): void } | undefined
}
