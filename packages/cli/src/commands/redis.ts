// `quorate redis`: shows and changes the settings of the Redis port that all nodes share.
import { escapeLine, listDatabases, selectedNumber } from '@quorate/inspection'
import { defaultRedisSettings, STANDALONE_COMMAND, STANDALONE_STEPS } from '@quorate/protocol'
import { Option } from 'commander'
import { choiceOption } from '../usage/arguments.ts'
import { addClientOptions, reportFailure, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { changeCluster, type ChangeOptions } from '../operator/change.ts'
import { addYes } from '../operator/confirm.ts'
import {
  describeRedisSettings,
  lockPrefixesDescription,
  parseLockPrefixes,
  parsePolicies,
  policyDescription,
  redisChangeOf,
  type RedisFlags,
} from '../operator/redis-settings.ts'
import { printOne } from '../terminal/output.ts'

interface RedisOptions extends ChangeOptions, Omit<RedisFlags, 'standalone'> {
  readonly standalone?: 'on' | 'off'
  readonly guessLocks?: true
  readonly force?: true
}

export const addRedis: AddCommand = (program, context, finish) => {
  addYes(addClientOptions(program.command('redis')))
    .description('show or change how the Redis port behaves')
    .option('--eviction-policy <policy>', policyDescription, parsePolicies)
    .option('--lock-prefixes <prefixes>', lockPrefixesDescription, parseLockPrefixes)
    .addOption(new Option('--guess-locks', 'unset the prefixes of locks').conflicts('lockPrefixes'))
    .addOption(
      choiceOption('--standalone <mode>', 'on opens the --redis port of an older cluster; off is refused', [
        'on',
        'off',
      ]),
    )
    .option('--force', 'with --standalone on: open the port although the cluster holds keys; no key moves')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addHelpText(
      'after',
      examples(
        ['quorate redis', 'show the settings'],
        ['quorate redis --eviction-policy 1=allkeys-lru', 'keep queues in database 0, and a cache in 1'],
        ['quorate redis --eviction-policy cache=noeviction', 'keep queues at the cluster port'],
        ['quorate redis --lock-prefixes lock:,redlock:', 'never evict the keys under these prefixes'],
        [STANDALONE_COMMAND, 'open the --redis port of an older cluster'],
      ),
    )
    .action(async (options: RedisOptions) => {
      const flags = {
        standalone: options.standalone === undefined ? undefined : options.standalone === 'on',
        evictionPolicy: options.evictionPolicy,
        lockPrefixes: options.guessLocks ? null : options.lockPrefixes,
      }
      const isChange = Object.values(flags).some((value) => value !== undefined)
      finish(
        await reportFailure(context, options, () =>
          isChange ? change(context, options, flags) : show(context, options),
        ),
      )
    })
}

function show(context: CliContext, options: RedisOptions): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    const { redis = defaultRedisSettings } = await cache.admin.view(call)
    await printOne(context, options, {
      record: {
        /** The settings of the Redis port. A change prints the whole state of the cluster, as `rebalance` does. */
        redis,
      },
      table: describeRedisSettings(redis)
        .map((line) => `${escapeLine(line)}\n`)
        .join(''),
      name: null,
    })
    return exitCodes.done
  })
}

function change(context: CliContext, options: RedisOptions, flags: RedisFlags): Promise<ExitCode> {
  return changeCluster(context, options, ({ view: { redis: before = defaultRedisSettings }, nodes }) => ({
    change: { redis: redisChangeOf(flags) },
    force: options.force === true,
    explain: ({ view: { redis: after = defaultRedisSettings } }) => [
      ...describeRedisSettings(after),
      ...(before.cachePolicy === 'noeviction' && after.cachePolicy !== 'noeviction' ? [EVICTS_AGAIN] : []),
      ...(after.standalone === before.standalone
        ? []
        : [NO_KEY_MOVES, ...listDatabases(nodes).map(({ database }) => renumbered(database))]),
    ],
  }))
}

const EVICTS_AGAIN = 'a full shard will evict any key of the cache, including jobs'
const NO_KEY_MOVES = `no key will move, so the --redis port will not show the old keys of the databases 0 to 15; to copy them, see ${STANDALONE_STEPS}`

const renumbered = (stored: number): string =>
  `database ${stored} is in use, and becomes database ${selectedNumber(stored)}, whose FLUSHDB and eviction policy then reach its keys`
