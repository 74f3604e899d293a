// All that can happen to data.
import type { Column } from '../column.ts'
import { filteredCopies, imported, restore } from './copies.ts'
import { evictionPolicy } from './eviction-policy.ts'
import { flushDatabase, otherFlushes } from './flushes.ts'
import { fullCluster } from './full-cluster.ts'
import { redisCopy } from './redis-copy.ts'
import { slotMove } from './slot-move.ts'
import { token } from './token.ts'
import { upgrade } from './upgrade.ts'

export const mainColumns: readonly Column[] = [
  restore,
  imported,
  flushDatabase,
  token,
  fullCluster,
  slotMove,
  upgrade,
]

/** Each column takes several seconds. These run in the long tier, because a main column or another test of CI covers the same command. */
export const moreColumns: readonly Column[] = [...filteredCopies, redisCopy, ...otherFlushes, evictionPolicy]
