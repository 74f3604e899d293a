// The process-wide dependencies of a node. Each component picks the fields that it uses (docs/internals/node.md, "Dependencies").
import type { DirId } from '@quorate/protocol'
import type { Clock, Disk, CpuLoad, Network, Random, Timers } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import type { NodeEvent } from '../event.ts'
import type { NodeSettings } from './settings.ts'
import type { Turn } from './turn.ts'

export interface NodeContext {
  /** The data directory of this node, by which other nodes know it. */
  readonly self: DirId
  /** Number of this start of the process. */
  readonly boot: number
  readonly settings: NodeSettings
  readonly storage: Storage
  readonly turn: Turn
  readonly clock: Clock
  /** Monotonic ms. */
  readonly now: () => number
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly peerNetwork: Network
  /** Undefined if the process cannot tell how busy it is. */
  readonly effort: CpuLoad | undefined
  readonly event: (event: NodeEvent) => void
  /** Halts the node at once, as it can no longer keep a promise. */
  readonly halt: (error: Error) => void
}
