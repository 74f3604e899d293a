// In cluster mode, each node reports only on its advertised slots, because clients query every node and add up the results.
import { limits } from '@quorate/protocol'
import type { Context } from '../context.ts'
import { slotsIn } from '../cluster/topology.ts'

/** Returns the fraction of all keys that this node reports to clients. */
export const ownSlotFraction = ({ server, topology }: Pick<Context, 'server' | 'topology'>): number =>
  server.isCluster ? slotsIn(topology().own?.ranges ?? []) / limits.slots : 1
