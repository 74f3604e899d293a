// `quorate redis`: shows and changes the settings of the Redis port that all nodes share.
import { escapeLine, listDatabases } from '@quorate/inspection'
import { defaultRedisSettings, STANDALONE_COMMAND } from '@quorate/protocol'
import { Option } from 'commander'
import { choiceOption } from '../usage/arguments.ts'
import { addClientOptions, reportFailure, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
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
import { addSelection } from '../backup/selection-options.ts'
import type { SelectionFlags } from '../backup/selection.ts'
import { aliasWarning, KeyCopy } from '../standalone/copy-keys.ts'
import { printOne } from '../terminal/output.ts'

interface RedisOptions extends ChangeOptions, SelectionFlags, Omit<RedisFlags, 'standalone'> {
  readonly standalone?: 'on' | 'off'
  readonly guessLocks?: true
  readonly copyKeys?: true
  readonly force?: true
}

export const addRedis: AddCommand = (program, context, finish) => {
  const command = addYes(addClientOptions(program.command('redis')))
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
    .addOption(
      new Option(
        '--copy-keys',
        'with --standalone on: first copy the old keys of the databases 0 to 15',
      ).conflicts('force'),
    )
  addSelection(command)
    .option('--force', 'with --standalone on: copy nothing, although the databases hold keys')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addHelpText(
      'after',
      examples(
        ['quorate redis', 'show the settings'],
        ['quorate redis --eviction-policy 1=allkeys-lru', 'keep queues in database 0, and a cache in 1'],
        ['quorate redis --lock-prefixes lock:,redlock:', 'never evict the keys under these prefixes'],
        [STANDALONE_COMMAND, 'copy the Redis keys of an older cluster to where the --redis port finds them'],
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
        await reportFailure(context, options, async () => {
          checkCopyFlags(options)
          return isChange ? change(context, options, flags) : show(context, options)
        }),
      )
    })
}

function checkCopyFlags({ standalone, copyKeys, prefix, except }: RedisOptions): void {
  if (copyKeys && standalone !== 'on')
    throw new UsageError('--copy-keys needs --standalone on', `run: ${STANDALONE_COMMAND}`)
  if (!copyKeys && (prefix ?? except) !== undefined)
    throw new UsageError('--prefix and --except need --copy-keys', `add them to: ${STANDALONE_COMMAND}`)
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

async function change(context: CliContext, options: RedisOptions, flags: RedisFlags): Promise<ExitCode> {
  const copy = options.copyKeys ? new KeyCopy(context, options) : null
  const buildRequest: Parameters<typeof changeCluster>[2] = async ({ view, nodes }, cache, call) => {
    const { redis: before = defaultRedisSettings } = view
    const copied = (await copy?.explain(cache, call, nodes)) ?? []
    return {
      change: { redis: redisChangeOf(flags) },
      force: options.force ?? copy !== null,
      ...(copy !== null && { run: (apply) => copy.run(cache, call, apply) }),
      explain: ({ view: { redis: after = defaultRedisSettings } }) => [
        ...describeRedisSettings(after),
        ...copied,
        ...(copy === null && after.standalone !== before.standalone
          ? [NO_COPY, ...listDatabases(nodes).map(({ database }) => aliasWarning(database))]
          : []),
      ],
    }
  }
  try {
    return await changeCluster(context, options, buildRequest, { codec: 'raw' })
  } finally {
    await copy?.close()
  }
}

const NO_COPY = 'no key will move, so the --redis port will no longer show the keys of the databases 0 to 15'
