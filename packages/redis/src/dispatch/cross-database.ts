// At the plain port, only the keys of different databases are in different slots, so the advice of `crossSlot` would mislead.
import { crossDatabase } from '@quorate/redis-commands'
import type { PortRequest } from '../context.ts'
import { causeOf } from '../protocol/error-causes.ts'
import type { PortReply } from '../protocol/reply.ts'

/** Replaces CROSSSLOT by an error that names the databases, also among the replies of an EXEC. The leader does so for a script. */
export function withoutCrossSlot({ name }: PortRequest, reply: PortReply): PortReply {
  if (name === 'exec' && Array.isArray(reply))
    return reply.map((one) => (causeOf(one) === 'crossSlot' ? crossDatabase : one))
  return causeOf(reply) === 'crossSlot' ? crossDatabase : reply
}
