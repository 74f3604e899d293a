// `quorate invalidate TAG...` and `quorate invalidate --all`
import { Option } from 'commander'
import { pluralize } from '@quorate/inspection'
import {
  addClientOptions,
  type ClientOptions,
  reportFailure,
  tagScopeOption,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne } from '../terminal/output.ts'

interface InvalidateFlags extends ClientOptions {
  readonly stale?: true
  readonly all?: true
}

export const addInvalidate: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('invalidate [tags...]'))
    .description('invalidate all entries that have one of the tags; safe to repeat after a failure')
    .option('--stale', 'let staleWhileRevalidate serve the entries while it reloads them')
    .addOption(new Option('--all', 'invalidate every tag of the scope').conflicts('stale'))
    .addOption(tagScopeOption())
    .addHelpText(
      'after',
      examples(
        ['quorate invalidate user:1 news', 'invalidate the entries with either tag'],
        ['quorate invalidate --all --tag-scope shop:', 'invalidate all tags of one application'],
      ),
    )
    .action(async (tags: readonly string[], options: InvalidateFlags) => {
      finish(await reportFailure(context, options, () => invalidate(context, options, [...new Set(tags)])))
    })
}

function invalidate(
  context: CliContext,
  options: InvalidateFlags,
  tags: readonly string[],
): Promise<ExitCode> {
  const { all = false, stale = false } = options
  if (all !== (tags.length === 0))
    throw new UsageError(
      'specify either the tags to invalidate or --all',
      'see "quorate invalidate --help" for examples',
    )
  return withCache(context, options, async (cache, call) => {
    await (all ? cache.invalidateAll(call) : cache.invalidate(tags, { ...call, stale }))
    const table = `invalidated ${all ? 'all tags' : pluralize(tags.length, 'tag')}\n`
    await printOne(context, options, { record: { tags, all, stale }, table, name: null })
    if (tags.some((tag) => tag.includes('*')))
      context.err(
        'hint: tags have no patterns, so * matched only itself; to delete keys by prefix: quorate del --prefix PREFIX\n',
      )
    return exitCodes.done
  })
}
