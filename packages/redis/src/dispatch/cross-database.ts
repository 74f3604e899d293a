// In standalone mode, only the keys of different databases are in different slots, so the advice of `crossSlot` would mislead.
import { crossSlot, ErrorReply } from '@quorate/commands'
import type { Request } from '../context.ts'
import type { PortReply } from '../protocol/reply.ts'

const crossDatabase = new ErrorReply(
  'ERR a command, a script or a watched transaction can use the keys of only one database',
)

const isCrossSlot = (reply: unknown): boolean =>
  reply instanceof ErrorReply && reply.text.startsWith(crossSlot.text)

/** Replaces CROSSSLOT by an error that names the databases, also among the replies of an EXEC, where a script fails alone. */
export function withoutCrossSlot({ name }: Request, reply: PortReply): PortReply {
  if (name === 'exec' && Array.isArray(reply))
    return reply.map((one) => (isCrossSlot(one) ? crossDatabase : one))
  return isCrossSlot(reply) ? crossDatabase : reply
}
