// `quorate get KEY`
import { Option } from 'commander'
import { escapeText, formatValue } from '@quorate/inspection'
import { choiceOption, parseDurationOrZero } from '../usage/arguments.ts'
import type { AddCommand } from '../context.ts'
import { addClientOptions, tagScopeOption, withCache } from '../connection/client-options.ts'
import { type DatabaseFlags, databaseOption, keyNamesOf, hintAtDatabases } from '../keys/database-option.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne, reportMiss } from '../terminal/output.ts'

const levels = ['linearizable', 'lease', 'stale'] as const

interface GetFlags extends DatabaseFlags {
  readonly consistency?: (typeof levels)[number]
  /** The maximum staleness, in ms. */
  readonly maxAge?: number
}

export const addGet: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('get <key>'))
    .description(
      'print the value of a key (strings as is, other values as JSON); exits 3 if the key is missing',
    )
    .addOption(
      choiceOption(
        '--consistency <level>',
        'read consistency; stale allows reading from any replica',
        levels,
      ),
    )
    .addOption(
      new Option('--max-age <duration>', 'allow a stale answer up to this age')
        .argParser(parseDurationOrZero)
        .implies({ consistency: 'stale' }),
    )
    .addOption(databaseOption())
    .addOption(tagScopeOption())
    .addHelpText(
      'after',
      examples(
        ['quorate get user:1', 'print the value; strings are not quoted'],
        ['quorate get user:1 -o json', 'include the version and expiry time'],
        ['quorate get user:1 --max-age 1s', 'read from any replica that is at most one second behind'],
      ),
    )
    .action(async (key: string, options: GetFlags) => {
      const { consistency, maxAge } = options
      finish(
        await withCache(context, options, async (cache, call) => {
          const { storedKey } = keyNamesOf(options)
          const entry = await cache.getEntry(storedKey(key), { ...call, consistency, maxAge })
          if (entry === undefined) {
            reportMiss(context, options, key)
            if (context.screen.errIsTerminal) await hintAtDatabases(context, cache, options, call)
            return exitCodes.notFound
          }
          const { value, version, expiresAt, age, tags } = entry
          const record = {
            key,
            value,
            version,
            /** When the entry expires, in ms on its shard's log clock. */
            expiresAt,
            /** Stale reads only: an upper bound on the value's staleness, in ms. */
            age,
            /** Only for a tagged entry. */
            tags,
          }
          const text = formatValue(value)
          // Pipes and files get the exact value. Escape it for a terminal, which would otherwise interpret escape sequences.
          const shown = context.screen.outIsTerminal ? escapeText(text) : text
          await printOne(context, options, { record, table: `${shown}\n`, name: key })
          return exitCodes.done
        }),
      )
    })
}
