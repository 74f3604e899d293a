// Compares a node with redis-server on generated commands of the five types of collections, of the expiry of fields, and of HyperLogLogs.
//
// Some commands are malformed. The rounds cover pipelines, MULTI, scripts, RESP2, RESP3, prefix tokens, both ports, all databases, and the stored bytes
// of HyperLogLogs.
import { DATABASES } from '@quorate/protocol'
import { compareRounds } from '../redis-comparison/compare-rounds.ts'
import { requireReferenceRedis } from '../redis-comparison/reference-redis.ts'
import { checkRun } from '../command-line/check-run.ts'
import { count, installFlag, optional, parseSwitch, text } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { printLine } from '../../shared/command-line/output.ts'

export const redisCompare: NamedRun = checkRun({
  name: 'redis-compare',
  about:
    'compare the replies, hits, misses and events of a node and of Redis 8 for generated commands on collections, expiring fields and HyperLogLogs',
  flags: {
    seed: count('the seed of the first round', 1),
    rounds: count('rounds, each with a seed of its own', 50),
    prefixToken: optional(
      text('on or off: use a token for the prefix of the keys (default: half of the rounds)'),
    ),
    database: optional(
      count(
        'the stored database: 0 to 15 at the cluster port, 16 to 31 at the plain port (default: each round draws one)',
        0,
        0,
        DATABASES - 1,
      ),
    ),
    install: installFlag,
  },
  check: async ({ seed, rounds, prefixToken, database, install }, directory) => {
    await requireReferenceRedis(install)
    const overrides = {
      hasPrefixToken: parseSwitch('--prefix-token', prefixToken),
      database,
    }
    const planned = Array.from({ length: rounds }, (_, round) => ({ seed: seed + round, ...overrides }))
    const differences = await compareRounds(directory, planned, printLine)
    printLine(`${rounds - differences.length} of ${rounds} rounds had no difference`)
    return differences
  },
})
