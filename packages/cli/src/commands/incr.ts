// `quorate incr KEY [BY]`
import { integerBetween, parseTtl } from '../usage/arguments.ts'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne } from '../terminal/output.ts'

interface IncrFlags extends ClientOptions {
  /** The TTL in ms. */
  readonly ttl?: number
}

export const addIncr: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('incr <key>'))
    .argument(
      '[by]',
      'amount to add (a safe integer)',
      integerBetween(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
      1,
    )
    .description('add to an integer and print the sum; a missing key counts as 0')
    .addHelpText(
      'after',
      examples(
        ['quorate incr hits', 'add 1'],
        ['quorate incr stock:7 -5', 'subtract 5'],
        ['quorate incr visits:ada --ttl 60s', 'count visits within a minute of the first one'],
      ),
    )
    .option('--ttl <duration>', 'time to live if this creates the counter, for example 60s', parseTtl)
    .action(async (key: string, by: number, options: IncrFlags) => {
      const { ttl } = options
      finish(
        await withCache(context, options, async (cache, call) => {
          const value = await cache.incr(key, by, { ...call, ttl })
          await printOne(context, options, { record: { value }, table: `${value}\n`, name: key })
          return exitCodes.done
        }),
      )
    })
}
