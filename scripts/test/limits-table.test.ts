// Keeps the figures in the table of limits (docs/operations/limits.md) equal to the constants in the sources.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { limitNames } from '../../packages/commands/src/limit-errors.ts'
import { packages } from './imports-of.ts'

const read = (file: string): string => readFileSync(path.join(packages, file), 'utf8')
const page = read('../docs/operations/limits.md')

/** The beginning of a row, the source file below `src` of its package, and the constants there that the row has to state. */
const rows = [
  ['key |', 'protocol/limits', 'keyBytes'],
  ['name of a lock', 'protocol/limits', 'shortKeyBytes'],
  ['encoded value', 'protocol/limits', 'largeValueBytes valueBytes'],
  ['nesting of a value', 'client/values/plain-data', 'DEPTH_MAX'],
  ['changes of a `transact`', 'protocol/limits', 'sectionCommands'],
  ['keys and values of a `transact`', 'client/api/transaction', 'BYTES_MAX'],
  ['operations in flight', 'client/limits', 'OUTSTANDING_OPERATIONS_MAX OUTSTANDING_BYTES_MAX'],
  ['shards |', 'protocol/limits', 'shardBytesMin'],
  ['[connections]', 'cli/serve/redis-port', 'CONNECTIONS_MAX'],
  ['connections of the operator', 'cli/serve/http-port', 'connectionsMax'],
  ['frame of', 'protocol/limits', 'frameBytes'],
  ['requests of one connection', 'node/server/native/client-connection', 'requests bytes'],
  ['requests of one node', 'node/server/native/client-acceptor', 'requests bytes'],
  ['sessions of', 'protocol/limits', 'sessionsPerShard'],
  ['locks held', 'node/shard/locks/lock-table', 'SHARD_LOCKS_MAX'],
  ['streams of', 'protocol/limits', 'watchStreams'],
  ['messages of one transaction', 'commands/draft', 'PUBLISHED_BYTES_MAX'],
  ['channels of one', 'node/pubsub/broker-client', 'NAMES_MAX'],
  ['messages that wait', 'node/pubsub/broker', 'WAITING_BYTES_MAX'],
  ['messages that a subscriber', 'redis/pubsub/pushes', 'UNREAD_BYTES_MAX'],
  ['unread messages', 'redis/pubsub/pushes', 'PORT_BYTES_MAX'],
  ['command before', 'redis/protocol/command-reader', 'arguments bytes'],
  ['inline command', 'redis/protocol/command-reader', 'LINE_BYTES_MAX'],
  ['number of `INCRBYFLOAT`', 'commands/arithmetic', 'DIGITS_MAX PLACES'],
  ['databases', 'commands/databases', 'DATABASES'],
  ['reply of', 'commands/reply', 'REPLY_BYTES_MAX REPLY_VALUES_MAX'],
  ['values that one connection', 'redis/state/transaction-memory', 'HELD_BYTES_MAX'],
  ['`KEYS`, `DBSIZE`', 'redis/multi/plan', 'SPANNED_MAX'],
  ['keys that one connection', 'redis/commands/transactions', 'WATCHED_MAX'],
  ['pattern of', 'redis/keyspace/glob', 'PATTERN_BYTES_MAX'],
  ['`SCAN` cursors', 'redis/peers/scan-cursors', 'CURSORS_MAX'],
  ['sources of', 'commands/strings/bit-counts', 'SOURCE_BYTES_MAX'],
  ['operations of one `BITFIELD`', 'commands/strings/bit-fields', 'OPERATIONS_MAX'],
  ['names in', 'redis/commands/info', 'NAMES_MAX'],
  ['names in', 'redis/introspection/command', 'NAMES_MAX'],
  ['work of one run', 'lua/limits', 'work'],
  ['work of a single', 'lua/limits', 'workWithoutYield'],
  ['memory of the scripts', 'lua/limits', 'memoryBytes'],
  ['arguments of one `redis.call`', 'lua/limits', 'commandBytes'],
  ['values that a script', 'lua/limits', 'replyDepth'],
  ['scripts that', 'redis/state/script-cache', 'BYTES_MAX EVALUATED_MAX'],
  [
    '`member_bytes`',
    'commands/collections/limits',
    'MEMBER_BYTES_MAX MEMBER_SLACK_BYTES COMMON_PREFIX_BYTES_MAX',
  ],
  ['`value_bytes`', 'protocol/limits', 'largeValueBytes'],
  ['`argument_bytes`', 'redis/protocol/command-reader', 'ARGUMENTS_MAX'],
  ['`argument_bytes`', 'protocol/program', 'bodyBytes'],
  ['`keys`', 'protocol/program', 'keys readBytes'],
  ['`written_bytes`', 'protocol/program', 'entryBytes'],
  ['`reply_bytes`', 'protocol/program', 'replyBytes'],
  ['cells in', 'cli/files/csv-layout', 'CELLS_MAX'],
  ['value in a file', 'cli/files/json-lines', 'DEPTH_MAX'],
  ['keys that a file', 'cli/files/last-lines', 'REPEATED_BYTES_MAX'],
  ['record of', 'cli/backup/format', 'PAYLOAD_BYTES_MAX'],
  ['Keyv namespaces', 'cli/backup/saved-generations', 'GENERATIONS_MAX KEY_BYTES_MAX'],
  ['shards that one node', 'node/replication/checkpoint/shard-copies', 'COPIES_MAX'],
] as const

const UNITS: Readonly<Record<string, number>> = { KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 }

test.each(rows)('the row "%s" of the limits table matches the constants in %s', (start, source, names) => {
  const [, , maximum = ''] = (page.split('\n').find((line) => line.startsWith(`| ${start}`)) ?? '').split('|')
  const stated = [...maximum.matchAll(/(\d[\d,]*)(?: ([KMG]iB))?/g)].map(
    ([, digits = '', unit = '']) => Number(digits.replaceAll(',', '')) * (UNITS[unit] ?? 1),
  )
  const file = read(`${source.replace('/', '/src/')}.ts`)
  // The table states the limits of large programs, which follow those of ordinary ones under the same names.
  const code = file.slice(Math.max(0, file.indexOf('const largeProgramLimits')))
  for (const name of names.split(' ')) {
    const [, literal = `no ${name}`] = new RegExp(`\\b${name}(?::| =) (\\d[\\d_]*)`).exec(code) ?? []
    expect(stated).toContain(Number(literal.replaceAll('_', '')))
  }
})

test('the limits page explains every name that the error of a limit can carry', () => {
  expect(limitNames.filter((name) => !page.includes(`\`${name}\``))).toEqual([])
})
