// `quorate set KEY VALUE`
//
// Values such as `007`, `1e3` and unsafe integers stay strings. Standard input is stored as text without its last newline if it is UTF-8
// without a NUL byte, or UTF-16 with a byte-order mark. Any other input is stored as bytes, or refused with `--json`. `set` refuses empty
// input, because a pipe is empty when its first command fails. To store `-` itself, write `--json '"-"'`.
import { messageOf } from '@quorate/runtime'
import type { ConditionalResult } from '@quorate/client'
import { Option } from 'commander'
import { integerBetween, parseTtl, parseValue } from '../usage/arguments.ts'
import {
  addClientOptions,
  type ClientOptions,
  reportFailure,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { quoted } from '../files/entry.ts'
import { roundedNumbersIn } from '../files/json-tokens.ts'
import { examples } from '../usage/help.ts'
import { readInputValue } from '../keys/input-value.ts'
import { printOne } from '../terminal/output.ts'

interface SetFlags extends ClientOptions {
  readonly json?: true
  readonly ifVersion?: number
  readonly ifAbsent?: true
  readonly ifPresent?: true
  /** The TTL in ms. */
  readonly ttl?: number
  /** False if `--no-evict` was given. */
  readonly evict: boolean
}

export const addSet: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('set <key> <value>'))
    .description('store an integer or a string; - reads standard input')
    .addHelpText(
      'after',
      examples(
        ['quorate set user:1 Ada --ttl 60s', 'store a string that expires after a minute'],
        [`quorate set user:1 '{"name":"Ada"}' --json`, 'store an object'],
        [
          'quorate set lock:job me --if-absent --ttl 30s',
          'set the key only if it does not exist; exits 3 otherwise',
        ],
        ['quorate set config - < config.json', 'read the value from standard input'],
      ),
    )
    .option('--json', 'parse the value as JSON')
    .option(
      '--ttl <duration>',
      'time to live, for example 60s; if omitted, any existing expiry is removed',
      parseTtl,
    )
    .option('--no-evict', 'never evict the entry')
    .addOption(
      new Option('--if-version <version>', 'only if the key has this version')
        .argParser(integerBetween(1, Number.MAX_SAFE_INTEGER))
        .conflicts(['ifAbsent', 'ifPresent']),
    )
    .addOption(new Option('--if-absent', 'only if the key does not exist').conflicts(['ifPresent']))
    .addOption(new Option('--if-present', 'only if the key exists'))
    .action(async (key: string, text: string, options: SetFlags) => {
      const { ifVersion, ifAbsent, ifPresent, ttl, evict } = options
      const writeOptions = {
        ...(evict ? {} : { evict: false as const }),
        ...(ttl === undefined ? {} : { ttl }),
        ...(ifVersion === undefined ? {} : { ifVersion }),
        ...(ifAbsent ? { ifAbsent } : {}),
        ...(ifPresent ? { ifPresent } : {}),
      }
      finish(
        await reportFailure(context, options, async () => {
          const given = text === '-' ? await readInputValue(context) : text
          const value = valueOf(context, given, options)
          return withCache(context, options, async (cache, call) =>
            report(context, options, key, await cache.set(key, value, { ...call, ...writeOptions })),
          )
        }),
      )
    })
}

function valueOf({ err }: CliContext, given: string | Uint8Array, { json }: SetFlags): unknown {
  if (!json) return typeof given === 'string' ? parseValue(given) : given
  if (typeof given !== 'string')
    throw new UsageError(
      'standard input is not JSON: it is neither UTF-8 text nor UTF-16 with a byte-order mark',
      'save it as UTF-8, or omit --json to store the bytes',
    )
  const value = parseJson(given)
  const [rounded] = roundedNumbersIn(given)
  if (rounded !== undefined)
    err(
      `warning: the number ${quoted(rounded)} is rounded to ${Number(rounded)}; write it as a string to keep its digits\n`,
    )
  return value
}

async function report(
  context: CliContext,
  options: ClientOptions,
  key: string,
  result: ConditionalResult,
): Promise<ExitCode> {
  const table = result.applied ? `version ${result.version}\n` : ''
  await printOne(context, options, { record: { ...result }, table, name: result.applied ? key : null })
  if (!result.applied && options.output === 'table')
    context.err(`condition false: ${result.version === 0 ? 'no such key' : `version ${result.version}`}\n`)
  return result.applied ? exitCodes.done : exitCodes.notFound
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new UsageError(
      `VALUE is not JSON: ${messageOf(error)}`,
      /[{[]/.test(text) && !text.includes('"')
        ? `the shell strips double quotes, so wrap the JSON in single quotes: '{"name":"Ada"}'`
        : `a JSON string needs double quotes: '"text"'; without --json VALUE is stored as is`,
    )
  }
}
