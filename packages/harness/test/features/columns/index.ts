// All that can happen to data.
import type { Column } from '../column.ts'
import { otherCopies, restore } from './copies.ts'
import { evictionPolicy } from './eviction-policy.ts'
import { flushes } from './flushes.ts'
import { fullCluster } from './full-cluster.ts'
import { redisCopy } from './redis-copy.ts'
import { slotMove } from './slot-move.ts'
import { standalone } from './standalone.ts'
import { token } from './token.ts'
import { upgrade } from './upgrade.ts'

export const mainColumns: readonly Column[] = [restore, standalone, token, fullCluster, slotMove, upgrade]

/** Each column takes several seconds, so these run in the long tier. */
export const moreColumns: readonly Column[] = [...otherCopies, redisCopy, ...flushes, evictionPolicy]
