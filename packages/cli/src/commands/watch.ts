// `quorate watch [PREFIX]`
import { isUtf8 } from 'node:buffer'
import { QuorateError, type Watch, type WatchEvent } from '@quorate/client'
import { displayKey, escapeLine, formatValue, toJson } from '@quorate/inspection'
import { integerBetween } from '../usage/arguments.ts'
import { addClientOptions, tagScopeOption, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import {
  type DatabaseFlags,
  databaseOption,
  keyNamesOf,
  hintAtDatabases,
  type KeyNames,
} from '../keys/database-option.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { nameLine, toYaml } from '../terminal/output.ts'

interface WatchFlags extends DatabaseFlags {
  readonly key?: true
  readonly current?: true
  readonly cursor?: string
  readonly renewals?: true
  readonly limit?: number
}

type RawWatchEvent = WatchEvent<unknown, Uint8Array>

export const addWatch: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('watch [prefix]'))
    .description(
      'print changes to keys with a prefix until Ctrl-C; --timeout applies only to starting the watch',
    )
    .option('--key', 'treat the argument as an exact key, not a prefix')
    .option('--current', 'print all entries first, and again after a gap')
    .option('--cursor <text>', 'resume after this cursor, taken from earlier JSON output')
    .option('--renewals', 'also print changes that only extend a time to live')
    .option(
      '--limit <n>',
      'stop after this many entries and changes',
      integerBetween(1, Number.MAX_SAFE_INTEGER),
    )
    .addOption(databaseOption())
    .addOption(tagScopeOption())
    .addHelpText(
      'after',
      examples(
        ['quorate watch user:', 'print one line per change'],
        ['quorate watch user: --current -o jsonl', 'print all entries, then their changes, with cursors'],
        ['quorate watch --key settings --limit 1', 'wait for the next change of one key'],
      ),
    )
    .action(async (prefix: string | undefined, options: WatchFlags) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const { timeout, signal } = call
          const { current, cursor, renewals } = options
          const names = keyNamesOf(options)
          const name = new TextEncoder().encode(names.storedKey(prefix ?? ''))
          const watch = cache.watch(options.key ? { key: name } : { prefix: name }, {
            current,
            cursor,
            renewals,
            signal,
          })
          await readyWithin(watch, timeout)
          if (!options.key && prefix?.includes('*'))
            context.err('hint: watch takes a literal prefix, not a pattern\n')
          // A watch has no empty result to wait for. Without a prefix, it shows the keys of all databases.
          if (context.screen.errIsTerminal && name.length > 0)
            await hintAtDatabases(context, cache, options, call)
          if (context.screen.errIsTerminal) context.err('watching; press Ctrl-C to stop\n')
          await printEvents(context, options, named(watch, names))
          return exitCodes.done
        }),
      )
    })
}

/** Adds a timeout to the start of a watch, which would otherwise wait forever. A script should get an error if the cluster is down. */
function readyWithin({ ready }: Pick<Watch, 'ready'>, timeoutMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const hint = '"quorate health" shows whether every shard has a leader'
    const timer = setTimeout(
      () =>
        reject(new QuorateError('TIMEOUT', 'not-done', 'timed out waiting for the watch to start', { hint })),
      timeoutMs,
    )
    void ready.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

/** Yields the events with the names of their keys. */
async function* named(
  events: AsyncIterable<RawWatchEvent>,
  { nameOf }: KeyNames,
): AsyncGenerator<RawWatchEvent> {
  for await (const event of events) yield 'key' in event ? { ...event, key: nameOf(event.key) } : event
}

async function printEvents(
  context: CliContext,
  options: WatchFlags,
  events: AsyncIterable<RawWatchEvent>,
): Promise<void> {
  let left = options.limit ?? Infinity
  for await (const event of events) {
    context.out(await textOf(context, options, event))
    if (event.type === 'gap' && options.output === 'name') context.err('gap: changes may be missing\n')
    if ('key' in event) left -= 1
    if (left === 0 || !(await context.drainOutput())) return
  }
}

async function textOf(context: CliContext, { output }: WatchFlags, event: RawWatchEvent): Promise<string> {
  if (output === 'table') return `${escapeLine(lineOf(event))}\n`
  if (output === 'name') return 'key' in event ? nameLine(context, displayKey(event.key)) : ''
  const record =
    'key' in event ? { ...event, key: isUtf8(event.key) ? displayKey(event.key) : event.key } : event
  // The stream never ends, so `json` prints one line per event, like `jsonl`.
  return output === 'yaml' ? toYaml([record]) : `${toJson(record)}\n`
}

function lineOf(event: RawWatchEvent): string {
  if (event.type === 'set') return `set ${displayKey(event.key)} ${event.version} ${formatValue(event.value)}`
  return event.type === 'gone' ? `${event.why} ${displayKey(event.key)} ${event.version}` : event.type
}
