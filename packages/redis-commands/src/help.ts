// The reply to the subcommand HELP.
import { StatusReply } from '@quorate/protocol'

/** `forms` has a line for each other subcommand. Redis sends status replies, which `redis-cli` prints without quotes. */
export const helpOf = (command: string, forms: readonly string[]): StatusReply[] =>
  [`${command} <subcommand> [<arg> ...]. Subcommands are:`, ...forms, 'HELP'].map(
    (line) => new StatusReply(line),
  )
