// Tries a command that often changes nothing as a read-only program first, so that an idle consumer or a PFADD of known elements writes
// nothing to the log (docs/internals/redis-port.md, "Consumer groups").
import { ErrorReply } from '@quorate/commands'
import type { Context } from '../context.ts'
import { type CommandReply, TranscodedReply } from '../protocol/reply.ts'
import { runAsLarge, runAtLeader } from './leader.ts'
import type { PortProgram } from './prepare.ts'
import type { ProgramReplies } from './transcode.ts'

export const isWorthProbing = ({ commands }: PortProgram): boolean =>
  commands.some(({ polls }) => polls === true) &&
  commands.every(({ polls, isReadOnly }) => polls === true || isReadOnly)

/** Resolves with the replies if the program has nothing to write, and otherwise with null. */
export async function probe(context: Context, program: PortProgram): Promise<ProgramReplies | null> {
  let reply = await runAtLeader(context, program, { isReadOnly: true })
  // XAUTOCLAIM may read many megabytes and find nothing. As a large writing program, each poll would hold up the shard's writes.
  if (reply?.type === 'tooLarge' && program.commands.length === 1) {
    const commands = program.commands.map((command) => ({ ...command, isReadOnly: true }))
    reply = await runAsLarge(context, { ...program, commands }, reply)
  }
  return reply?.type === 'ran' && !reply.replies.some(mayBeRefusedWrite) ? reply : null
}

/** A read-only program refuses a write with NOPERM. The port cannot look into a transcoded reply. */
const mayBeRefusedWrite = (reply: CommandReply): boolean =>
  reply instanceof TranscodedReply || (reply instanceof ErrorReply && reply.text.startsWith('NOPERM'))
