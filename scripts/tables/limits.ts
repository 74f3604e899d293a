// The tables of docs/operations/limits.md. A figure that `size` or `count` reads follows its constant in the sources.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { type Row, table } from './markdown.ts'
import { root } from './sources.ts'

export const limitTables = (): Record<string, string> => ({
  'sizes and counts': table(['what', 'at most', 'beyond it'], sizesAndCounts),
  'limits of Redis commands': table(['name', 'limit', 'what to do'], redisLimits),
})

/** Reads a constant from the text of its file, because most limits are not exported. `source` is the package and the path below `src`. */
function constant(source: string, name: string): number {
  const file = readFileSync(path.join(root, 'packages', `${source.replace('/', '/src/')}.ts`), 'utf8')
  // The tables state the limits of large programs, which follow those of ordinary ones under the same names.
  const code = file.slice(Math.max(0, file.indexOf('const largeProgramLimits')))
  const [, literal] = new RegExp(`\\b${name}(?::| =) (\\d[\\d_]*)(?![\\d_.]| [*/+<-])`).exec(code) ?? []
  if (literal === undefined)
    throw new Error(`${source} has no constant ${name} that is written as one number`)
  return Number(literal.replaceAll('_', ''))
}

const count = (source: string, name: string): string => constant(source, name).toLocaleString('en-US')

function size(source: string, name: string): string {
  const bytes = constant(source, name)
  if (bytes % 2 ** 20 === 0) return `${bytes / 2 ** 20} MiB`
  return bytes % 2 ** 10 === 0 ? `${bytes / 2 ** 10} KiB` : `${count(source, name)} bytes`
}

const sizesAndCounts: readonly Row[] = [
  ['**Entries and operations**', '', ''],
  [
    'key',
    `${size('protocol/limits', 'keyBytes')}, and never empty; the prefix of a Redis database does not count`,
    '`KEY_INVALID`',
  ],
  [
    'encoded value',
    `${size('protocol/limits', 'largeValueBytes')}, [or less](docs/guide/values.md#large-values); ${size('protocol/limits', 'valueBytes')} in a transaction`,
    '`VALUE_TOO_LARGE`',
  ],
  ['nesting of a value', `${count('client/values/plain-data', 'DEPTH_MAX')} levels`, '`VALUE_INVALID`'],
  [
    'time to live, or one `advanceTime` of a test cache',
    'ten years',
    '`ARGUMENT_INVALID`; the Redis port uses ten years instead',
  ],
  ['counter', '2^53 - 1, in both directions', '`OVERFLOW`'],
  [
    '[rate limit](docs/guide/rate-limits.md)',
    'a `max` and `cost` of 2^53 - 1, and a `window` of ten years',
    '`ARGUMENT_INVALID`',
  ],
  ['`timeout` of an operation', '60 s', '`ARGUMENT_INVALID`'],
  [
    'keys of a `transaction` or `transact`',
    `${count('protocol/limits', 'sectionCommands')}, in one slot`,
    '`ARGUMENT_INVALID`',
  ],
  [
    'keys and values of a `transaction` or `transact`',
    `${count('client/api/transact', 'TRANSACTION_BYTES_MAX')} bytes`,
    '`VALUE_TOO_LARGE`',
  ],
  [
    'tags of an entry or a read',
    "1,000, each of 4,096 characters; they count towards the value's size",
    '`ARGUMENT_INVALID`',
  ],
  ['tags that `invalidate` ends atomically', '300', 'it takes several steps'],
  ['`tagScope`', '512 bytes', '`ARGUMENT_INVALID`'],
  ['`keepLoading`', 'one hour', '`ARGUMENT_INVALID`'],
  [
    'operations in flight in one client',
    `${count('client/limits', 'OUTSTANDING_OPERATIONS_MAX')}, and ${size('client/limits', 'OUTSTANDING_BYTES_MAX')} of keys and values`,
    '`OVERLOADED`',
  ],
  [
    'unanswered writes of one client to one shard (the *write window*)',
    `${size('client/limits', 'WRITE_WINDOW_BYTES_MAX')}, shrinking to ${size('client/limits', 'WRITE_WINDOW_BYTES_MIN')} while answers are slow`,
    'further writes wait in the client; one that is never sent fails with `TIMEOUT`',
  ],
  ['**Nodes and shards**', '', ''],
  [
    'shards',
    `1,024, and one for each ${size('protocol/limits', 'shardBytesMin')} of \`maxBytes\``,
    'the setting or the change is refused',
  ],
  [
    '[connections](docs/operations/settings.md#connection-limits) of one port',
    `${count('server/redis-port/redis-port', 'CONNECTIONS_MAX')}; all ports together 70 % of the limit of open files`,
    'the node closes the oldest silent connection, or else the new one',
  ],
  ['connections of the operator port', count('server/http/http-port', 'connectionsMax'), 'the same'],
  [
    'frame of the client protocol',
    size('protocol/limits', 'frameBytes'),
    "the node closes the connection; Quorate's client never sends more",
  ],
  [
    'requests of one connection',
    `${count('node/server/native/client-connection', 'requests')}, and ${size('node/server/native/client-connection', 'bytes')}`,
    '`OVERLOADED`',
  ],
  [
    'requests of one node',
    `${count('node/server/native/client-acceptor', 'requests')}, and ${size('node/server/native/client-acceptor', 'bytes')}`,
    '`OVERLOADED`',
  ],
  [
    'sessions of one shard (clients that wrote within ten minutes)',
    count('protocol/limits', 'sessionsPerShard'),
    '`SESSIONS_FULL`',
  ],
  ['**[Locks](docs/guide/locks.md)**', '', ''],
  ['name of a lock', size('protocol/limits', 'shortKeyBytes'), '`KEY_INVALID`'],
  ['locks held in one shard', count('node/shard/locks/lock-table', 'SHARD_LOCKS_MAX'), '`OVERLOADED`'],
  [
    'locks and `evict: false` entries',
    "a tenth of each shard's share of `maxBytes`, and a reserve of 35 locks per MiB of that share",
    '`OVERLOADED`',
  ],
  ['calls that wait for locks', '65,536 per connection, 262,144 per node', '`OVERLOADED`'],
  ['`ttl` of a lock', 'a day, and at least 1 s', '`ARGUMENT_INVALID`'],
  ['**[Near caches](docs/guide/near-cache.md)**', '', ''],
  ['entries in one client', '`nearCacheBytes`', 'the client forgets entries'],
  [
    'keys that leaders track',
    '128 MiB, divided evenly among the shards, with at least 1 MiB each',
    'a leader invalidates its oldest keys, and clients read them from the leader again',
  ],
  ['**[Watches](docs/guide/watch.md#limits)**', '', ''],
  [
    'recent changes of a node, of all keys in watched shards',
    'five minutes, and 64 MiB, including a few hundred bytes for each change',
    '`gap` for watches that are further behind',
  ],
  ['time without any watch of a shard', 'five minutes', 'the shard stops keeping changes; `gap`'],
  [
    'changes that wait in the client for one loop',
    'about 8 MiB; with over 64 shards, 128 KiB for each',
    "the rest waits in the nodes' recent changes",
  ],
  ['values that one `transact` touches', '4 MiB', '`gap`'],
  [
    'streams of a node: a prefix takes one for each shard, a key or a prefix with a `{hash tag}` only one',
    count('protocol/limits', 'watchStreams'),
    'a new watch fails with `OVERLOADED`',
  ],
  ['**[Pub/sub](docs/guide/pubsub.md)**', '', ''],
  ['message', '3 MiB', 'refused'],
  [
    'messages of one transaction or script',
    size('redis-commands/draft-limits', 'PUBLISHED_BYTES_MAX'),
    '`ERR`',
  ],
  [
    'channel or pattern',
    '2 KiB',
    'refused; a key that makes a longer channel has `__keyevent` notifications only',
  ],
  ['channels of one connection', count('node/pubsub/broker-client', 'NAMES_MAX'), '`OVERLOADED`'],
  ['subscriptions of one node to channels', '200,000, with 32 MiB of names', '`OVERLOADED`'],
  ['subscriptions of one node to patterns', '10,000, with 256 KiB of names', '`OVERLOADED`'],
  [
    'messages that wait in a node',
    size('node/pubsub/broker', 'WAITING_BYTES_MAX'),
    '`PUBLISH` fails with `OVERLOADED`, except in a script or `MULTI`; notifications are dropped from 32 MiB on',
  ],
  [
    'messages that wait for a node that is out of reach',
    size('node/pubsub/cluster-bus', 'SUSPENDED_BYTES_MAX'),
    'when it is back, that node disconnects all its subscribers, and logs `redis_subscribers_missed_messages`',
  ],
  [
    'messages that a subscriber has not read',
    size('redis/pubsub/pushes', 'UNREAD_BYTES_MAX'),
    'the node closes the connection, and logs `redis_subscriber_slow`',
  ],
  [
    'unread messages of all subscribers of a port',
    `${size('redis/pubsub/pushes', 'PORT_BYTES_MAX')}; a message counts once, plus 64 bytes for each subscriber`,
    'the node does the same to the subscribers that are furthest behind',
  ],
  ['**[The Redis port](docs/guide/from-redis.md)**', '', ''],
  [
    'command, script or `MULTI`',
    '[see below](docs/operations/limits.md#limits-of-redis-commands)',
    '`ERR`, and nothing is done',
  ],
  [
    'command before a required `AUTH`',
    `${count('redis/protocol/command-reader', 'arguments')} arguments of ${size('redis/protocol/command-reader', 'bytes')}`,
    'a protocol error, and the connection ends',
  ],
  [
    'inline command, as typed into `telnet`',
    size('redis/protocol/command-reader', 'LINE_BYTES_MAX'),
    'a protocol error, and the connection ends',
  ],
  [
    'integer',
    '64 bits, as in Redis',
    '`ERR`. In a pipeline, an `INCRBY` that takes a counter past 2^53 can also get `ERR` if a smaller or opposite one follows; send it again',
  ],
  [
    'number of `INCRBYFLOAT`',
    `${count('redis-commands/arithmetic', 'DIGITS_MAX')} digits before the point, and ${count('redis-commands/arithmetic', 'PLACES')} after it`,
    '`ERR`; further places are rounded',
  ],
  ['databases of each port', count('redis-commands/databases', 'DATABASES_PER_PORT'), '`ERR`'],
  [
    'size of a [database](docs/operations/settings.md#redis-databases)',
    'half of `maxBytes`',
    '`OOM`, or its policy evicts',
  ],
  [
    'reply of `MGET` or `EXEC`',
    `${size('redis-commands/reply-size', 'REPLY_BYTES_MAX')}; for \`EXEC\` also ${count('redis-commands/reply-size', 'REPLY_VALUES_MAX')} values`,
    '`ERR`',
  ],
  [
    'commands between `MULTI` and `EXEC`',
    '64 MiB; an argument counts 100 bytes extra',
    '`ERR`, and `EXEC` aborts',
  ],
  ['keys of a blocking command', '1,000', '`ERR`'],
  ['commands sent behind a blocked one', '16 MiB', '`ERR` for the blocked command'],
  [
    'waiting commands and unread replies of all clients that do not read',
    "3/16 of the node's memory, at most 384 MiB",
    'the node closes the connection that holds most, runs none of its waiting commands, and logs `redis_client_evicted`',
  ],
  [
    "values that one connection's large reads hold [at the port](docs/internals/redis-port.md#runs-at-the-port)",
    size('redis/state/transaction-memory', 'HELD_BYTES_MAX'),
    '`ERR` for the command that needs more',
  ],
  [
    '[tracked keys](docs/guide/client-tracking.md) of a node',
    '64 MiB; 256 prefixes for each connection',
    'the oldest keys are invalidated; `ERR`',
  ],
  [
    'keys that one connection watches',
    `${count('redis/commands/transactions', 'WATCHED_MAX')}, and 10 MiB`,
    '`ERR`',
  ],
  [
    'keys of a database for which `DBSIZE` omits expired keys',
    '10,000',
    'it includes them until they are swept',
  ],
  [
    'pattern of `KEYS` or `SCAN`',
    `${size('redis/keyspace/glob', 'PATTERN_BYTES_MAX')}, and about 17 million steps for one key`,
    '`ERR`',
  ],
  [
    '`SCAN` cursors within slots of very many keys',
    `the last ${count('redis/peers/scan-cursors', 'CURSORS_MAX')} of each node, and 10 MiB of their keys`,
    'an older cursor starts the scan over, which repeats keys',
  ],
  ['`CLIENT LIST`', '3 MiB from each other node, about 10,000 clients', 'further clients are left out'],
  ['sources of `BITOP`', size('redis-commands/strings/bit-counts', 'SOURCE_BYTES_MAX'), '`ERR`'],
  ['operations of one `BITFIELD`', count('redis-commands/strings/bit-fields', 'OPERATIONS_MAX'), '`ERR`'],
  [
    'names in `INFO` or `COMMAND INFO`',
    `${count('redis/commands/info', 'NAMES_MAX')} for \`INFO\`, and ${count('redis/introspection/command', 'NAMES_MAX')} for \`COMMAND INFO\``,
    '`ERR`',
  ],
  ['**[Lua scripts](docs/guide/scripts.md#limits)**', '', ''],
  ['text of a script', '1 MiB less 5 bytes; compiling it is a single operation', '`ERR` when it is loaded'],
  [
    'work of one run, with its commands',
    `${count('lua/limits', 'work')} estimated microseconds; up to 30 times as much for a script with much data`,
    '`ERR`, and nothing is done',
  ],
  [
    'work of a single operation, such as a pattern match',
    `${count('lua/limits', 'workWithoutYield')} estimated microseconds`,
    'the script runs again as a large program',
  ],
  [
    'memory of the scripts that a node runs at once',
    `${size('lua/limits', 'memoryBytes')}, beyond 12 MiB for each; less if the node's container is nearly full`,
    '`ERR`, and nothing is done',
  ],
  ['arguments of one `redis.call`', size('lua/limits', 'commandBytes'), '`ERR`, and nothing is done'],
  [
    'values that a script returns',
    `about 3 million, in tables ${count('lua/limits', 'replyDepth')} levels deep`,
    '`ERR`, and nothing is done',
  ],
  [
    'scripts that a node remembers',
    `${size('redis/state/script-cache', 'BYTES_MAX')} from \`SCRIPT LOAD\`, and the last ${count('redis/state/script-cache', 'EVALUATED_MAX')} from \`EVAL\``,
    '`NOSCRIPT` for the least recently used',
  ],
  [
    "loaded scripts on a node's disk",
    '32 MiB, each rounded up to 4 KiB',
    'the oldest do not survive a restart',
  ],
  ['**[Import](docs/operations/files.md) and [backup](docs/operations/backup.md)**', '', ''],
  [
    'line of JSON, or row of CSV',
    '32 Mi characters, or 32 MiB',
    "the file is refused, with the line's number",
  ],
  [
    'cells in a row of CSV',
    `${count('cli/files/csv-layout', 'CELLS_MAX')}; the header within the first 64 KiB`,
    'the file is refused',
  ],
  [
    'value in a file',
    `16 MiB, nested ${count('cli/files/json-lines', 'DEPTH_MAX')} levels deep; a million elements, unless it is written as base64; 16,384 members in a line of JSON`,
    'the line is refused',
  ],
  [
    'keys that a file has more than once',
    size('cli/files/last-lines', 'REPEATED_BYTES_MAX'),
    'the file is refused; import it in parts',
  ],
  [
    'record of a backup',
    `${size('cli/backup/format', 'PAYLOAD_BYTES_MAX')}; a million commas and opening brackets in a header or other JSON`,
    'the file is refused as damaged',
  ],
  [
    'Keyv namespaces in one restore or import',
    `${count('cli/backup/saved-generations', 'GENERATIONS_MAX')}, with ${size('cli/backup/saved-generations', 'KEY_BYTES_MAX')} of names`,
    'the command fails; select a part with `--prefix`',
  ],
  [
    'shards that one node copies for backups at a time',
    count('node/replication/checkpoint/shard-copies', 'COPIES_MAX'),
    'the node refuses a further copy as `OVERLOADED`',
  ],
]

const redisLimits: readonly Row[] = [
  [
    '`value_bytes`',
    `a string or other argument: ${size('protocol/limits', 'largeValueBytes')}, so the last bit is 134,217,727; 1 MiB less 5 bytes in commands without data, such as \`ECHO\``,
    'store large data elsewhere',
  ],
  [
    '`member_bytes`',
    `a member, a field with its value, or a stream entry: ${size('redis-commands/collections/limits', 'MEMBER_BYTES_MAX')}, and ${size('redis-commands/collections/limits', 'MEMBER_SLACK_BYTES')} for field names. Members of a sorted set with the same score must differ within their first ${size('redis-commands/collections/limits', 'COMMON_PREFIX_BYTES_MAX')}`,
    'store large values under keys of their own',
  ],
  [
    '`collection_bytes`',
    "a collection or string at the cluster port: half of its shard's size limit, then `OOM`",
    'raise `--max-bytes`, or use the Redis port',
  ],
  [
    '`argument_bytes`†',
    `${size('protocol/command/program', 'bodyBytes')} in one command or transaction, and ${count('redis/protocol/command-reader', 'ARGUMENTS_MAX')} arguments in one command`,
    'send smaller batches',
  ],
  [
    '`keys`†, `read_bytes`†',
    `${count('protocol/command/program', 'keys')} keys and pages that exist or are created, and ${size('protocol/command/program', 'readBytes')} read from them`,
    'work on fewer keys at a time',
  ],
  [
    '`written_bytes`†',
    `${size('protocol/command/program', 'entryBytes')} of changes, with the reply; less on a small disk. A sorted set stores each member twice`,
    'split the call; use `RENAME` instead of `COPY`',
  ],
  [
    '`reply_bytes`†',
    `${size('protocol/command/program', 'replyBytes')}, and about 3 million values`,
    'scan instead of `HGETALL` or `SMEMBERS`',
  ],
  [
    '`command_work`, `transaction_work`',
    'about 30 s, and about 3 million members in one command',
    'split the call',
  ],
  [
    '`script_work`, `script_operation_work`, `script_memory`',
    'see [Lua scripts](docs/operations/limits.md#sizes-and-counts)',
    '[keep scripts short](docs/guide/scripts.md#limits)',
  ],
  [
    '`pages`, `read_only_work`, `key_listing`, `consumer_groups`',
    'an ordinary call needs to run as a [large call](docs/operations/limits.md#large-calls), or at the port; the port does that by itself',
    'nothing',
  ],
  [
    '`pattern_work`',
    'the time that a node takes to match the messages of one script against subscribed patterns',
    'publish fewer messages in it',
  ],
  [
    '`fetches`',
    '64 restarts, or 2 s of work, for a script that reads keys from disk in a callback, a coroutine or `pcall(redis.call, ...)`; 32,768 waits for the disk, or 128 MiB read from it',
    'try again; use `redis.pcall`',
  ],
]
