// CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO (docs/guide/client-tracking.md).
import type { Reply } from '@quorate/protocol'
import { CommandError, keywordOf, wrongArgumentCount } from '@quorate/redis-commands'
import type { Context } from '../context.ts'

/** Libraries send CLIENT CACHING before each read, so as a barrier it would let a pipeline do only one read at a time. */
export const orderOfClientCommand = ([subcommand]: readonly Buffer[]): 'atOnce' | undefined =>
  keywordOf(subcommand) === 'CACHING' ? 'atOnce' : undefined

/** `subcommand` is in upper case. */
export function trackingCommand(
  subcommand: string,
  args: readonly Buffer[],
  { tracking }: Context,
): Promise<Reply> | Reply {
  if (subcommand === 'TRACKING' && args.length > 0) return tracking.configure(args)
  if (subcommand === 'CACHING' && args.length === 1) return tracking.setCaching(args[0])
  if (subcommand === 'GETREDIR' && args.length === 0) return tracking.listed?.redirect ?? -1
  if (subcommand === 'TRACKINGINFO' && args.length === 0) return tracking.describe()
  throw new CommandError(wrongArgumentCount(`client|${subcommand.toLowerCase()}`))
}
