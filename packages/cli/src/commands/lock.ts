// `quorate lock NAME -- COMMAND`
import { isLockTtl } from '@quorate/protocol'
import { InvalidArgumentError } from 'commander'
import { parseTtl, parseTtlOrZero } from '../usage/arguments.ts'
import { addClientOptions, reportFailure } from '../connection/client-options.ts'
import type { AddCommand } from '../context.ts'
import { examples } from '../usage/help.ts'
import type { LockFlags } from '../lock/messages.ts'
import { runWrapper } from '../lock/wrapper.ts'

const FROM_FLOCK = `
Coming from flock:
  Write --wait 0 for -n, --wait 5s for -w 5, and --close for -o.
  A wait that runs out exits 75.
  A daemon keeps the lock, even if it closes its descriptors.

Signals:
  A signal to this process is passed on to the command.
  After kill -9 of this process, the command and its children are stopped.
  If no standard stream is a terminal, the command runs as under nohup:
  it ignores a hang-up and Ctrl-Z, and cannot open /dev/tty.`

export const addLock: AddCommand = (program, context, finish) => {
  addClientOptions(
    program
      .command('lock <name> <command...>')
      .usage('[options] <name> -- <command...>')
      .option(
        '--ttl <duration>',
        'how long the lock stays held after its holder dies, 1s to 1d (default: 15s)',
        parseLockTtl,
      )
      .option(
        '--wait <duration>',
        'give up after this time; 0: do not wait (default: no limit, or 0 with --once)',
        parseTtlOrZero,
      )
      .option(
        '--once <period>',
        'skip the command and exit 0 if any host has already started it in this period',
        parseTtl,
      )
      .option(
        '--close',
        'release the lock when the command exits, even if its child processes are still running',
      ),
  )
    .description('run a command while holding a lock; the fencing token is passed in QUORATE_LOCK_TOKEN')
    .addHelpText('after', FROM_FLOCK)
    .addHelpText(
      'after',
      examples(
        [
          'quorate lock migrate -- ./migrate.sh',
          'wait for the lock, run the script and return its exit code',
        ],
        [
          'quorate lock report --once 1h -- ./report.sh',
          'run an hourly cron job on only one of several hosts',
        ],
      ),
    )
    .action(async (name: string, command: string[], flags: LockFlags) => {
      finish(await reportFailure(context, flags, () => runWrapper(context, name, command, flags)))
    })
}

function parseLockTtl(text: string): number {
  const ttl = parseTtl(text)
  if (!isLockTtl(ttl)) throw new InvalidArgumentError('Expected a duration from 1s to 1d.')
  return ttl
}
