// Keeps the commands of HyperLogLog away from leaders that may not know them (docs/internals/redis-port.md, "HyperLogLog").
import { CommandError, commandNameOf, hyperLogLogCommands } from '@quorate/commands'
import { levels } from '@quorate/protocol'
import type { Context } from '../context.ts'
import { runInFallback } from './fallback.ts'
import type { PortProgram } from './prepare.ts'
import type { PortProgramReply } from './transcode.ts'

/** A leader of 0.4.0 would refuse these commands, and still commit the rest of their transaction. */
export const mayBeUnknownToLeader = (context: Context, { commands }: PortProgram): boolean =>
  !context.hasLevel(levels.largePrograms) &&
  commands.some(({ argv }) => Object.hasOwn(hyperLogLogCommands, commandNameOf(argv)))

export async function runOnlyInFallback(context: Context, program: PortProgram): Promise<PortProgramReply> {
  const reply = await runInFallback(context, program)
  if (reply === null)
    throw new CommandError(
      'ERR a transaction with both HyperLogLog and collections needs a finalized upgrade; nothing was done',
    )
  return reply.type === 'tooLarge' ? { type: 'failed', error: reply.error } : reply
}
