// `quorate touch KEY TTL` and `quorate persist KEY`
import type { CallOptions } from '@quorate/inspection'
import { parseTtl } from '../usage/arguments.ts'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne, reportMiss } from '../terminal/output.ts'

export const addTouch: AddCommand = (program, context, finish) => {
  addClientOptions(
    program
      .command('touch <key>')
      .argument('<ttl>', 'new time to live, such as 60s, 5m, 12h or 7d', parseTtl),
  )
    .description('give a key a new time to live; exits 3 if the key is missing')
    .addHelpText('after', examples(['quorate touch session:9 30m', 'expire the key in 30 minutes']))
    .action(async (key: string, ttl: number, options: ClientOptions) => {
      finish(await change(context, options, key, (cache, call) => cache.touch(key, ttl, call)))
    })
}

export const addPersist: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('persist <key>'))
    .description('remove the time to live of a key; exits 3 if the key is missing')
    .addHelpText('after', examples(['quorate persist session:9', 'stop the key from expiring']))
    .action(async (key: string, options: ClientOptions) => {
      finish(await change(context, options, key, (cache, call) => cache.persist(key, call)))
    })
}

/** @json touch, persist */
function change(
  context: CliContext,
  options: ClientOptions,
  key: string,
  operate: (cache: CliCache, call: CallOptions) => Promise<boolean>,
): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    const found = await operate(cache, call)
    await printOne(context, options, { record: { found }, table: '', name: found ? key : null })
    if (!found) reportMiss(context, options, key)
    return found ? exitCodes.done : exitCodes.notFound
  })
}
