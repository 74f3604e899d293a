// The settings of one machine of a simulated cluster.
import type { NodeOptions, NodeSettings } from '@quorate/node'
import type { ValueFileSizes } from '@quorate/storage'

export interface MachineOptions {
  /** Names of the nodes that form the cluster. */
  readonly bootstrap: readonly string[]
  /** Returns the current host of the named machine. */
  readonly hostOf: (name: string) => string
  readonly shards: number
  readonly settings: Partial<NodeSettings>
  readonly allowAdmin?: boolean | undefined
  readonly maxBytes: number
  readonly memory?: number
  readonly turnMs?: number
  readonly valueFiles?: ValueFileSizes
  /** The shortest time of a sync on a slow disk, in ms. Absent if the disk is quick. */
  readonly syncMs?: number | undefined
  readonly requiresTokens?: boolean
  readonly removed: NonNullable<NodeOptions['removed']>
}
