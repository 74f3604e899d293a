// All that can happen to data.
import type { Column } from '../column.ts'
import { copies } from './copies.ts'
import { evictionPolicy } from './eviction-policy.ts'
import { flushes } from './flushes.ts'
import { fullCluster } from './full-cluster.ts'
import { redisCopy } from './redis-copy.ts'
import { slotMove } from './slot-move.ts'
import { standalone } from './standalone.ts'
import { token } from './token.ts'
import { upgrade } from './upgrade.ts'

export const columns: readonly Column[] = [
  ...copies,
  redisCopy,
  ...flushes,
  standalone,
  token,
  fullCluster,
  evictionPolicy,
  slotMove,
  upgrade,
]
