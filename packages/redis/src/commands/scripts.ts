// SCRIPT and FUNCTION. Scripts themselves run as programs.
import { OK, type Reply } from '@quorate/protocol'
import {
  areFlushOptions,
  CommandError,
  EMPTY_BUFFER,
  keywordOf,
  noFunctions,
  unsupported,
} from '@quorate/redis-commands'
import type { Commands, Context } from '../context.ts'
import { help } from './help.ts'

async function exists(shas: readonly Buffer[], { scripts, client }: Context): Promise<Reply> {
  const found: number[] = []
  for (const sha of shas) {
    await client.slice.yieldIfOver()
    found.push(Number(await scripts.fetch(sha)))
  }
  return found
}

async function script(
  [subcommand = EMPTY_BUFFER, ...args]: readonly Buffer[],
  context: Context,
): Promise<Reply> {
  const wanted = keywordOf(subcommand)
  if (wanted === 'LOAD' && args.length === 1) return context.scripts.load(args[0] ?? EMPTY_BUFFER)
  if (wanted === 'HELP') return help('script', args)
  if (wanted === 'EXISTS') return exists(args, context)
  // A script ends by itself within a second, and never blocks the whole server.
  if (wanted === 'KILL') throw new CommandError('NOTBUSY No scripts in execution right now.')
  if (wanted !== 'FLUSH')
    return unsupported(
      `ERR Unknown subcommand or wrong number of arguments for '${subcommand.toString('latin1')}'. Try SCRIPT HELP.`,
    )
  if (!areFlushOptions(args)) throw new CommandError('ERR SCRIPT FLUSH only support SYNC|ASYNC option')
  await context.scripts.flush()
  return OK
}

export const scriptCommands: Commands = {
  script: { arguments: [1, Infinity], run: script },
  function: {
    arguments: [1, Infinity],
    run: ([subcommand = EMPTY_BUFFER, ...args]) => {
      const wanted = keywordOf(subcommand)
      if (wanted === 'FLUSH' && !areFlushOptions(args))
        throw new CommandError('ERR FUNCTION FLUSH only supports SYNC|ASYNC option')
      // Functions cannot be loaded, so there is never anything to flush or list.
      if (wanted === 'FLUSH') return OK
      if (wanted === 'LIST') return []
      if (wanted === 'HELP') return help('function', args)
      return unsupported(noFunctions)
    },
  },
}
