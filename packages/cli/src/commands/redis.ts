// `quorate redis`: shows and changes the settings of the Redis port that all nodes share.
import { escapeLine, featureLevelsOf, listNodes } from '@quorate/inspection'
import {
  defaultRedisSettings,
  isDefaultRedisSettings,
  LEVEL_MIN,
  type RedisSettings,
} from '@quorate/protocol'
import { Option } from 'commander'
import { choiceOption } from '../usage/arguments.ts'
import { addClientOptions, withCache } from '../connection/client-options.ts'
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
  requireEmptyDatabases,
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
    .addOption(
      choiceOption('--standalone <mode>', 'make the --redis port behave as a standalone Redis', [
        'on',
        'off',
      ]),
    )
    .option('--eviction-policy <policy>', policyDescription, parsePolicies)
    .option('--lock-prefixes <prefixes>', lockPrefixesDescription, parseLockPrefixes)
    .addOption(new Option('--guess-locks', 'unset the prefixes of locks').conflicts('lockPrefixes'))
    .option('--force', 'change --standalone although the databases hold keys')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addHelpText(
      'after',
      examples(
        ['quorate redis', 'show the settings'],
        [
          'quorate redis --standalone on --eviction-policy 1=allkeys-lru',
          'keep queues in database 0, and a cache in 1',
        ],
        ['quorate redis --lock-prefixes lock:,redlock:', 'never evict the keys under these prefixes'],
      ),
    )
    .action(async (options: RedisOptions) => {
      const flags = {
        standalone: options.standalone === undefined ? undefined : options.standalone === 'on',
        evictionPolicy: options.evictionPolicy,
        lockPrefixes: options.guessLocks ? null : options.lockPrefixes,
      }
      const isChange = Object.values(flags).some((value) => value !== undefined)
      finish(await (isChange ? change(context, options, flags) : show(context, options)))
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
  return changeCluster(context, options, async ({ view }, cache, call) => {
    const { redis: before = defaultRedisSettings } = view
    const redis = redisChangeOf(flags, before)
    if ((redis.standalone ?? before.standalone) !== before.standalone && !options.force)
      await requireEmptyDatabases(
        cache,
        call.timeout,
        'add --force if Redis clients may lose sight of these keys, or reach those of other programs',
      )
    const { current } = featureLevelsOf(listNodes(await cache.status(call)))
    return {
      change: { redis },
      explain: ({ view: { redis: after = defaultRedisSettings } }) => explain(before, after, current),
    }
  })
}

function explain(before: RedisSettings, after: RedisSettings, level: number): string[] {
  const sentences = describeRedisSettings(after)
  if (after.standalone !== before.standalone)
    sentences.push('all clients of the --redis ports will be disconnected, and no key will move')
  if (level < LEVEL_MIN && !isDefaultRedisSettings(after))
    sentences.push(
      `the cluster's level will rise from ${level} to ${LEVEL_MIN}; then no node can go back to an older version`,
    )
  return sentences
}
