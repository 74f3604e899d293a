// `quorate lock NAME -- COMMAND`
import { isLockTtl } from '@quorate/protocol'
import { InvalidArgumentError } from 'commander'
import { parseTtl } from '../arguments.ts'
import { addClientOptions, reportFailure } from '../client-options.ts'
import type { AddCommand } from '../context.ts'
import { examples } from '../help.ts'
import type { LockFlags } from '../lock/messages.ts'
import { runWrapper } from '../lock/wrapper.ts'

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
      )
      .option('--close', 'release the lock when the command exits, even if processes of it still run'),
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
      finish(await reportFailure(context, flags, () => runWrapper(context, name, command, flags)))
    })
}

function parseLockTtl(text: string): number {
  const ttl = parseTtl(text)
  if (!isLockTtl(ttl)) throw new InvalidArgumentError('Write 1s to 1d.')
  return ttl
}

const parseWait = (text: string): number => (/^0(?:ms|s|m|h|d)?$/.test(text) ? 0 : parseTtl(text))
