// The calls that exceed one limit each (docs/operations/limits.md, "Limits of Redis commands"), and the refusals that they must get.
import type { Redis } from 'ioredis'
import type { CacheClient } from '../../load/cache-client.ts'
import { MIB } from '../../systems/system.ts'

export interface CallContext {
  readonly redis: Redis
  readonly native: CacheClient
  /** The fraction of the highest limits that the nodes' memory allows. */
  readonly share: number
}

export interface CallBeyondLimit {
  /** The limit that the error must name, or its code for a call of the native client. */
  readonly limit: string
  /** What the error must advise. If missing, no setting raises the limit. */
  readonly setting?: 'memory' | 'max-bytes'
  /** The size of the call's arguments, if a node with little memory may refuse it for that before it reaches `limit`. */
  readonly argumentBytes?: number
  /** The call runs at the cluster port of a cluster whose shards have the smallest size limit. */
  readonly isEvictable?: boolean
  /** Must neither delete nor overwrite a collection, because the collector would then change the shard during the call. */
  readonly prepare?: (context: CallContext) => Promise<unknown>
  readonly call: (context: CallContext) => Promise<unknown>
}

// The documented limits are repeated here, so that the run notices if the product departs from them.
export const ARGUMENT_BYTES: number = 24 * MIB
const VALUE_BYTES = 16 * MIB
const MEMBER_BYTES = 8 * MIB
/** The allowance for field names, or for the encoding and tags of a native value. */
const SLACK_BYTES = 65_536
const ARGUMENTS = 1_048_576
const KEYS = 262_144
const READ_BYTES = 256 * MIB
const WRITTEN_BYTES = 56 * MIB
const REPLY_BYTES = 72 * MIB
const VALUES = { most: 3_145_728, least: 1_048_576 }
const SCRIPT_MEMORY_BYTES = 256 * MIB

/** Small enough for an ordinary program. */
const CHUNK_BYTES = 1_000_000
const MEMBERS_PER_PUSH = 50_000

const chunksBeyond = (bytes: number): number => Math.floor(bytes / CHUNK_BYTES) + 1
const valuesBeyond = (share: number): number => Math.max(VALUES.least, Math.floor(share * VALUES.most)) + 1
const copies = <Value>(count: number, value: Value): Value[] => Array.from({ length: count }, () => value)

/** Extends the list to `length`, so that several calls can share it. */
async function growList(redis: Redis, key: string, length: number, batch: readonly Buffer[]): Promise<void> {
  for (let now = await redis.llen(key); now < length;)
    now = Number(await redis.call('RPUSH', [key, ...batch.slice(0, length - now)]))
}

const growChunks = (redis: Redis, bytes: number): Promise<void> =>
  growList(redis, 'chunks', chunksBeyond(bytes), [Buffer.alloc(CHUNK_BYTES, 'x')])

const growMembers = (redis: Redis, length: number): Promise<void> =>
  growList(redis, 'members', length, copies(MEMBERS_PER_PUSH, Buffer.from('x')))

/** The script writes first, so that a refusal has something to undo. */
const script = (redis: Redis, text: string, ...argv: number[]): Promise<unknown> =>
  redis.eval(`redis.call('SET', KEYS[1], 'written') ${text}`, 1, 'marker', ...argv)

export const callsBeyondLimits: Readonly<Record<string, CallBeyondLimit>> = {
  'beyond-value': {
    limit: 'value_bytes',
    argumentBytes: VALUE_BYTES,
    call: ({ redis }) => redis.set('value', Buffer.alloc(VALUE_BYTES + 1)),
  },
  'beyond-value-by-offset': {
    limit: 'value_bytes',
    call: ({ redis }) => redis.setrange('value', VALUE_BYTES, 'x'),
  },
  'beyond-native-value': {
    limit: 'VALUE_TOO_LARGE',
    call: ({ native }) => native.write('value', Buffer.alloc(VALUE_BYTES + SLACK_BYTES + 1)),
  },
  'beyond-member': {
    limit: 'member_bytes',
    argumentBytes: MEMBER_BYTES,
    call: ({ redis }) => redis.hset('hash', 'field', Buffer.alloc(MEMBER_BYTES + SLACK_BYTES + 1)),
  },
  'beyond-member-in-script': {
    limit: 'member_bytes',
    call: ({ redis }) =>
      script(redis, `redis.call('RPUSH', 'list', ('x'):rep(ARGV[1]))`, MEMBER_BYTES + SLACK_BYTES + 1),
  },
  'beyond-argument-bytes': {
    limit: 'argument_bytes',
    setting: 'memory',
    call: ({ redis, share }) =>
      redis.rpush('list', ...copies(chunksBeyond(share * ARGUMENT_BYTES), Buffer.alloc(CHUNK_BYTES))),
  },
  'beyond-argument-count': {
    limit: 'argument_bytes',
    call: ({ redis }) => redis.call('RPUSH', ['list', ...copies(ARGUMENTS - 1, '')]),
  },
  'beyond-keys': {
    limit: 'keys',
    setting: 'memory',
    call: ({ redis, share }) =>
      redis.call('MSET', Array.from({ length: share * KEYS + 1 }, (_, at) => [`k${at}`, 'x']).flat()),
  },
  'beyond-written-bytes': {
    limit: 'written_bytes',
    setting: 'memory',
    call: ({ redis, share }) =>
      script(
        redis,
        `local chunk = ('x'):rep(ARGV[1]) for at = 1, ARGV[2] do redis.call('SET', 'k' .. at, chunk) end`,
        CHUNK_BYTES,
        chunksBeyond(share * WRITTEN_BYTES),
      ),
  },
  'beyond-reply-bytes': {
    limit: 'reply_bytes',
    setting: 'memory',
    prepare: ({ redis, share }) => growChunks(redis, share * REPLY_BYTES),
    call: ({ redis, share }) => redis.lrangeBuffer('chunks', 0, chunksBeyond(share * REPLY_BYTES) - 1),
  },
  'beyond-read-bytes': {
    limit: 'read_bytes',
    setting: 'memory',
    prepare: ({ redis, share }) => growChunks(redis, share * READ_BYTES),
    call: ({ redis }) => redis.lrem('chunks', 0, 'absent'),
  },
  'beyond-reply-values': {
    limit: 'reply_bytes',
    setting: 'memory',
    prepare: ({ redis }) => growMembers(redis, MEMBERS_PER_PUSH),
    call: async ({ redis, share }) => {
      const transaction = redis.multi().set('marker', 'written')
      for (let values = 0; values < valuesBeyond(share); values += MEMBERS_PER_PUSH)
        transaction.lrangeBuffer('members', 0, MEMBERS_PER_PUSH - 1)
      const error = (await transaction.exec())?.find(([failure]) => failure !== null)?.[0]
      if (error) throw error
    },
  },
  'beyond-reply-values-in-script': {
    limit: 'reply_bytes',
    setting: 'memory',
    prepare: ({ redis }) => growMembers(redis, MEMBERS_PER_PUSH),
    call: ({ redis, share }) =>
      script(
        redis,
        `local row, rows = redis.call('LRANGE', 'members', 1, ARGV[1]), {} for at = 1, ARGV[2] do rows[at] = row end return rows`,
        MEMBERS_PER_PUSH,
        Math.ceil(valuesBeyond(share) / (MEMBERS_PER_PUSH - 1)),
      ),
  },
  'beyond-command-work': {
    limit: 'command_work',
    setting: 'memory',
    prepare: ({ redis, share }) => growMembers(redis, valuesBeyond(share)),
    call: ({ redis }) => redis.lrangeBuffer('members', 0, -1),
  },
  'beyond-script-memory': {
    limit: 'script_memory',
    prepare: ({ redis }) => growChunks(redis, 8 * MIB),
    // The script reads data, because it would otherwise reach its limit of work first.
    call: ({ redis }) =>
      script(
        redis,
        `local kept = redis.call('LRANGE', 'chunks', 0, 7) for at = 1, ARGV[1] do kept[#kept + 1] = kept[1] .. at end`,
        chunksBeyond(2 * SCRIPT_MEMORY_BYTES),
      ),
  },
  // The cluster port runs a script without keys itself.
  'beyond-script-memory-at-port': {
    limit: 'script_memory',
    isEvictable: true,
    call: ({ redis }) =>
      redis.eval(
        `local kept = {ARGV[1]} for at = 1, ARGV[2] do kept[#kept + 1] = kept[1] .. at end`,
        0,
        Buffer.alloc(CHUNK_BYTES),
        chunksBeyond(2 * SCRIPT_MEMORY_BYTES),
      ),
  },
  'beyond-collection': {
    limit: 'collection_bytes',
    setting: 'max-bytes',
    isEvictable: true,
    prepare: ({ redis }) => growChunks(redis, 4 * MIB),
    call: ({ redis }) => redis.rpush('chunks', Buffer.alloc(2 * MIB)),
  },
  'beyond-collection-as-string': {
    limit: 'collection_bytes',
    setting: 'max-bytes',
    isEvictable: true,
    call: ({ redis }) => redis.setrange('value', 6 * MIB, 'x'),
  },
  'beyond-native-shard': {
    limit: 'VALUE_TOO_LARGE',
    setting: 'max-bytes',
    argumentBytes: 6 * MIB,
    isEvictable: true,
    call: ({ native }) => native.write('value', Buffer.alloc(6 * MIB + 1)),
  },
}
