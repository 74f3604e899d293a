// `quorate copy FROM TO`
import { InvalidArgumentError, Option } from 'commander'
import { parseDirectory, parseDuration } from '../usage/arguments.ts'
import { addSelection } from '../backup/selection-options.ts'
import { addOutputOption, reportFailure } from '../connection/client-options.ts'
import type { AddCommand } from '../context.ts'
import type { Mapping } from '../copy/copy-databases.ts'
import type { CopyFlags } from '../copy/run-copy.ts'
import { examples } from '../usage/help.ts'

const TIMEOUT_MS = 120_000

export const addCopy: AddCommand = (program, context, finish) => {
  const command = program
    .command('copy <from> <to>')
    .description(
      'copy keys between Redis or Valkey and the Redis port of Quorate, then compare them; exits 1 if a key was skipped or differs',
    )
    .option(
      '--check',
      'write nothing; list the keys that would not fit, and the commands that the target lacks',
    )
    .option('--replace', 'overwrite keys that the target already has')
    .option(
      '--mirror',
      "overwrite the keys that differ, then delete the selected keys that only the target has, including entries of Quorate's client in database 0; after the switch, this destroys new data",
    )
    .addOption(
      new Option(
        '--follow',
        'mirror, and go on copying the keys that change; stop the writers, then end it with Ctrl-C or SIGTERM, and it exits 0 once the target equals the source',
      ).conflicts('check'),
    )
    .option(
      '--db <from:to>',
      'copy this database into that one; repeatable (default: all, same numbers)',
      addMapping,
    )
  addSelection(command)
  for (const end of ['from', 'to']) {
    const name = end.toUpperCase()
    const password = `read the password or token for ${name} from this file instead of QUORATE_${name}_PASSWORD`
    command
      .option(`--${end}-password-file <file>`, password, parseDirectory)
      .option(`--${end}-ca <file>`, `trust this certificate authority for ${name}`, parseDirectory)
      .option(`--${end}-cert <file>`, `present this client certificate to ${name}`, parseDirectory)
      .option(`--${end}-key <file>`, 'the private key of that certificate', parseDirectory)
  }
  addOutputOption(command)
    .addOption(
      new Option(
        '--timeout <duration>',
        'give up if a server is silent, unreachable or failing for this long',
      )
        .default(TIMEOUT_MS, '2m')
        .argParser(parseDuration),
    )
    .addHelpText(
      'after',
      examples(
        ['quorate copy --check redis://old:6379 redis://cache1:7450', 'list what would not fit or work'],
        [
          'quorate copy redis://old:6379 redis://cache1:7450',
          'copy all databases; run it again after an interruption',
        ],
        ['quorate copy --follow redis://old:6379 redis://cache1:7450', 'copy, and keep up until Ctrl-C'],
        [
          'quorate copy redis://old:6379/0 redis://cache1:7450/1 --prefix bull:',
          'copy queues into database 1',
        ],
        ['quorate copy rediss://cache1:7450 redis://old:6379 --db 1:0 --mirror', 'copy them back'],
      ),
    )
    .action(async (from: string, to: string, flags: CopyFlags) => {
      // Only this command needs the Redis commands and Lua, which would slow down the start of all others.
      const { runCopy } = await import('../copy/run-copy.ts')
      finish(await reportFailure(context, flags, () => runCopy(context, from, to, flags)))
    })
}

function addMapping(text: string, before: readonly Mapping[] = []): Mapping[] {
  const [, from, to = from] = /^(\d{1,9})(?::(\d{1,9}))?$/.exec(text) ?? []
  if (from === undefined) throw new InvalidArgumentError('Expected two numbers such as 0:1, or one number.')
  return [...before, { from: Number(from), to: Number(to) }]
}
