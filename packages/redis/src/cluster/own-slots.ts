// In cluster mode each node answers for the slots that it is said to have: programs ask every node for its keys, and add up what they hear.
import { limits } from '@quorate/protocol'
import type { Context } from '../context.ts'
import { slotsIn } from './topology.ts'

/** Returns which part of all keys a client is told of by this node. */
export const ownSlotFraction = ({ server, topology }: Pick<Context, 'server' | 'topology'>): number =>
  server.isCluster ? slotsIn(topology().own?.ranges ?? []) / limits.slots : 1
