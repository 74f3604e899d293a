// The process-wide dependencies of a node's components. Each component picks the fields that it uses (docs/internals/node.md,
// "Dependencies").
import type { DirId } from '@quorate/protocol'
import type { Clock, Disk, CpuLoad, Network, Random, Timers } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import type { NodeEvent } from '../event.ts'
import type { NodeSettings } from './settings.ts'
import type { Turn } from './turn.ts'

export interface NodeContext {
  /** The id of this node's data directory, which identifies the node to its peers. */
  readonly self: DirId
  /** The sequence number of this process start. */
  readonly boot: number
  readonly settings: NodeSettings
  readonly storage: Storage
  readonly turn: Turn
  readonly clock: Clock
  /** Returns monotonic time in ms. */
  readonly now: () => number
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly peerNetwork: Network
  /** Undefined if the process cannot measure its CPU load. */
  readonly effort: CpuLoad | undefined
  /** `graceMs` extends the timeouts that detect failures. It is 0 unless nodes stall (docs/internals/time.md, "Starved nodes"). */
  readonly starvation: { readonly graceMs: number }
  readonly event: (event: NodeEvent) => void
  /** Halts the node immediately. Used when the node can no longer uphold its guarantees. */
  readonly halt: (error: Error) => void
}
