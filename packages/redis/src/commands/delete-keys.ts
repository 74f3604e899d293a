// DEL and UNLINK of more keys than a program may have. They are the only commands that go on in steps, because a library may swallow
// the refusal, and its application would then read the keys that it meant to remove.
import { ErrorReply } from '@quorate/protocol'
import { limitOf } from '@quorate/redis-commands'
import type { CommandHandler, Context, PortRequest } from '../context.ts'
import { runAsProgram } from '../programs/run-program.ts'
import { errorReplyOf, partialFailure } from '../protocol/failure-of.ts'

export const deleteKeys: CommandHandler = (_, context, request) => deleteInHalves(request, context)

/** Only the leader knows its limits and the size of the values, so the port halves the keys until a program takes them. */
async function deleteInHalves(request: PortRequest, context: Context): Promise<number | ErrorReply> {
  const reply = await runAsProgram(request, context).catch(errorReplyOf)
  if (!(reply instanceof ErrorReply)) return Number(reply)
  const { keys } = request
  if (limitOf(reply) === null || keys.length === 1) return reply
  const half = keys.length >>> 1
  const first = await deleteInHalves(withKeys(request, keys.slice(0, half)), context)
  if (first instanceof ErrorReply) return first
  const second = await deleteInHalves(withKeys(request, keys.slice(half)), context)
  return second instanceof ErrorReply ? partialFailure(second) : first + second
}

const withKeys = (request: PortRequest, keys: readonly Buffer[]): PortRequest => ({
  ...request,
  argv: [...request.argv.slice(0, 1), ...keys],
  args: keys,
  keys,
})
