// `quorate lock NAME -- COMMAND`
import process from 'node:process'
import { isLockTtl } from '@quorate/protocol'
import { InvalidArgumentError } from 'commander'
import { parseTtl } from '../arguments.ts'
import { addClientOptions, type ClientOptions, withCache } from '../client-options.ts'
import type { AddCommand, Cache, CallOptions, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../help.ts'
import { claimPeriod } from '../lock/claim-period.ts'
import { runGuarded } from '../lock/run-guarded.ts'
import { formatError } from '../output.ts'

interface LockFlags extends ClientOptions {
  /** Milliseconds, as are the others. */
  readonly ttl?: number
  readonly wait?: number
  readonly once?: number
}

export const addLock: AddCommand = (program, context, finish) => {
  addClientOptions(
    program
      .command('lock <name> <command...>')
      .usage('[options] <name> -- <command...>')
      .option(
        '--ttl <duration>',
        'how long the lock outlives a holder that has died, 1s to 1d (default: 15s)',
        parseLockTtl,
      )
      .option(
        '--wait <duration>',
        'give up after this time; 0: at once (default: no limit, or 0 with --once)',
        parseWait,
      )
      .option(
        '--once <period>',
        'exit 0 at once if any host has started the command in this period',
        parseTtl,
      ),
  )
    .description('run a command while holding a lock; QUORATE_LOCK_TOKEN has the fencing token')
    .addHelpText(
      'after',
      examples(
        ['quorate lock migrate -- ./migrate.sh', 'wait for the lock, and exit as the script does'],
        [
          'quorate lock report --once 1h -- ./report.sh',
          'in the hourly crontab of several hosts: one of them runs it',
        ],
      ),
    )
    .action(async (name: string, command: string[], flags: LockFlags) => {
      finish(
        await withCache(context, flags, (cache, call) =>
          runLocked(context, cache, call, { name, command, flags }),
        ),
      )
    })
}

function parseLockTtl(text: string): number {
  const ttl = parseTtl(text)
  if (!isLockTtl(ttl)) throw new InvalidArgumentError('Write 1s to 1d.')
  return ttl
}

const parseWait = (text: string): number => (/^0(?:ms|s|m|h|d)?$/.test(text) ? 0 : parseTtl(text))

async function runLocked(
  context: CliContext,
  cache: Cache,
  call: CallOptions,
  {
    name,
    command,
    flags,
  }: { readonly name: string; readonly command: readonly string[]; readonly flags: LockFlags },
): Promise<ExitCode> {
  const { ttl, once, wait = once === undefined ? Infinity : 0 } = flags
  if (once !== undefined && !(await claimPeriod(cache, call, { name, periodMs: once, wallMs: Date.now() }))) {
    // Cron mails whatever a job prints.
    if (context.screen.errIsTerminal) context.err('not run: the command has been started in this period\n')
    return exitCodes.done
  }
  const lock = await cache.lock(name, { ttl, timeout: wait, signal: call.signal })
  const tellLoss = (): void => context.err(formatError(lock.signal.reason, flags.output))
  try {
    if (call.signal.aborted) return exitCodes.interrupted
    lock.signal.throwIfAborted()
    lock.signal.addEventListener('abort', tellLoss)
    const environment: NodeJS.ProcessEnv = { ...process.env, QUORATE_LOCK_TOKEN: String(lock.token) }
    // The launcher has set it for this process alone.
    if (context.launch.threadsBefore !== null) delete environment['UV_THREADPOOL_SIZE']
    const end = await runGuarded(command, environment, lock.signal)
    if (lock.signal.aborted) return exitCodes.lockLost
    // The only exit code that is not one of ours.
    if (typeof end === 'number') return end as ExitCode
    const isMissing = end.code === 'ENOENT'
    context.err(
      formatError(
        new Error(`cannot run ${command[0]}: ${isMissing ? 'not found' : end.message}`),
        flags.output,
      ),
    )
    return isMissing ? exitCodes.commandNotFound : exitCodes.commandUnusable
  } finally {
    lock.signal.removeEventListener('abort', tellLoss)
    await lock.release()
  }
}
