// The commands that hand a job to a worker, and those with which a worker takes it (docs/internals/redis-port.md).
import type { Command } from '../context.ts'

type QueueRole = Pick<Command, 'pushRank' | 'isPop' | 'polls'>

// Sorted sets rank lower than lists and streams, because a producer often adds a job to an index before it pushes the id.
const sortedPush = { pushRank: 1 } as const
const push = { pushRank: 2 } as const
const pop = { isPop: true } as const
const move = { ...push, ...pop }

export const queueRoles: Readonly<Record<string, QueueRole>> = {
  zadd: sortedPush,
  zincrby: sortedPush,
  lpush: push,
  rpush: push,
  lpushx: push,
  rpushx: push,
  linsert: push,
  xadd: push,
  lmove: move,
  rpoplpush: move,
  blmove: move,
  brpoplpush: move,
  lpop: pop,
  rpop: pop,
  lmpop: pop,
  blpop: pop,
  brpop: pop,
  blmpop: pop,
  spop: pop,
  zpopmin: pop,
  zpopmax: pop,
  zmpop: pop,
  bzpopmin: pop,
  bzpopmax: pop,
  bzmpop: pop,
  xreadgroup: { ...pop, polls: true },
  xautoclaim: { polls: true },
}
