// Tries a command that often changes nothing as a read-only program first, so that an idle consumer or a PFADD of known elements writes
// nothing to the log (docs/internals/redis-port.md, "Programs").
import { ErrorReply } from '@quorate/commands'
import type { Context } from '../context.ts'
import { type CommandReply, TranscodedReply } from '../protocol/reply.ts'
import { runAtLeader } from './leader.ts'
import type { PortProgram } from './prepare.ts'
import type { ProgramReplies } from './transcode.ts'

export const isWorthProbing = ({ commands }: PortProgram): boolean =>
  commands.some(({ polls }) => polls === true) &&
  commands.every(({ polls, isReadOnly }) => polls === true || isReadOnly)

/** Resolves with the replies if the program has nothing to write, and otherwise with null. */
export async function probe(context: Context, program: PortProgram): Promise<ProgramReplies | null> {
  const reply = await runAtLeader(context, program, { isReadOnly: true })
  return reply.type === 'ran' && !reply.replies.some(mayBeRefusedWrite) ? reply : null
}

/** A read-only program refuses a write with NOPERM. The port cannot look into a transcoded reply. */
const mayBeRefusedWrite = (reply: CommandReply): boolean =>
  reply instanceof TranscodedReply || (reply instanceof ErrorReply && reply.text.startsWith('NOPERM'))
