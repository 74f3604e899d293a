// The events of keyspace notifications, with the names and classes that they have in Redis.
import { type KeyspaceEventClass, keyspaceEvents } from '@quorate/protocol'

const namesByClass = {
  generic: ['del', 'expire', 'persist', 'rename_from', 'rename_to', 'copy_to'],
  string: ['set', 'setrange', 'append', 'incrby', 'incrbyfloat', 'setbit', 'pfadd'],
  list: ['lpush', 'rpush', 'lpop', 'rpop', 'linsert', 'lset', 'lrem', 'ltrim', 'sortstore'],
  set: ['sadd', 'srem', 'spop', 'sinterstore', 'sunionstore', 'sdiffstore'],
  hash: ['hset', 'hincrby', 'hincrbyfloat', 'hdel', 'hexpire', 'hpersist', 'hexpired'],
  zset: [
    'zadd',
    'zincr',
    'zrem',
    'zpopmin',
    'zpopmax',
    'zremrangebyrank',
    'zremrangebyscore',
    'zremrangebylex',
    'zrangestore',
    'zinterstore',
    'zunionstore',
    'zdiffstore',
  ],
  stream: [
    'xadd',
    'xtrim',
    'xdel',
    'xsetid',
    'xgroup-create',
    'xgroup-setid',
    'xgroup-destroy',
    'xgroup-createconsumer',
    'xgroup-delconsumer',
  ],
  expired: ['expired'],
  evicted: ['evicted'],
  new: ['new'],
} as const

export type EventName = (typeof namesByClass)[KeyspaceEventClass][number]

const bits: ReadonlyMap<string, number> = new Map(
  Object.entries(namesByClass).flatMap(([eventClass, names]) =>
    names.map((name) => [name, keyspaceEvents[eventClass as KeyspaceEventClass]] as const),
  ),
)

/** `enabled` is a mask of `keyspaceEvents`. */
export const isEventEnabled = (event: EventName, enabled: number): boolean =>
  (enabled & (bits.get(event) ?? 0)) !== 0
