// Keeps a command with many members off the leader's main thread (docs/internals/redis-port.md, "Large calls"). Until V8 has optimised its
// code, such a command takes several times its estimated work. The leader could lose its term, and so could the next one at the retry.
import { commandNameOf, ErrorReply, limitOf } from '@quorate/commands'
import type { Context } from '../context.ts'
import type { PortProgramReply, TooLarge } from './decode-reply.ts'
import { runAsLarge, runAtLeader } from './leader.ts'
import type { PortProgram, PreparedCommand } from './prepare.ts'

const MEMBERS_MAX = 10_000
/** The name, the key, and the flags of `ZADD`. */
const OTHER_WORDS_MAX = 5
const WORDS_PER_MEMBER = new Map(Object.entries({ sadd: 1, hset: 2, hmset: 2, zadd: 2 }))

/** No client sees this refusal. It makes the port send the commands of a pipeline one by one. */
export const tooManyMembers: TooLarge = {
  type: 'tooLarge',
  limit: 'command_work',
  error: new ErrorReply('ERR the command has too many members to share a program'),
}

export const addsManyMembers = (commands: readonly PreparedCommand[]): boolean =>
  commands.some(hasManyMembers)

function hasManyMembers({ argv }: PreparedCommand): boolean {
  if (argv.length <= MEMBERS_MAX) return false
  const words = WORDS_PER_MEMBER.get(commandNameOf(argv))
  return words !== undefined && argv.length > OTHER_WORDS_MAX + words * MEMBERS_MAX
}

/** An ordinary program may succeed where a large one is refused, for example on a node without the memory for a worker. */
export async function runAsLargeFirst(context: Context, program: PortProgram): Promise<PortProgramReply> {
  const large = await runAsLarge(context, program, tooManyMembers)
  if (large.type !== 'tooLarge' && large.type !== 'failed') return large
  // Other failures are final. In particular, the reply of a program that has committed may be unreadable.
  if (large.type === 'failed' && limitOf(large.error) !== 'collection_bytes') return large
  const ordinary = await runAtLeader(context, program, { isReadOnly: false })
  return ordinary.type === 'tooLarge' ? { type: 'failed', error: large.error } : ordinary
}
