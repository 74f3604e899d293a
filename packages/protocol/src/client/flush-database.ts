// Flushes a pinned database with one log entry, for FLUSHDB and for a database's `clear` (docs/internals/flush.md).
import type { Program, ProgramResult } from '../command/program.ts'
import { QuorateError } from '../errors/errors.ts'
import type { PinnedDatabase } from '../keys/pinned-database.ts'
import { encodeProgram } from '../program-bodies/body.ts'
import { decodeProgramReply } from '../program-bodies/program-reply.ts'
import { OK } from '../program-bodies/reply.ts'

/**
 * Resolves with false if nothing was done, and the caller must delete the keys one by one: the token may write only some of the keys, or a
 * leader of 0.12.0 still has level 15.
 */
export async function flushAtOnce(
  client: { runProgram(program: Program): Promise<ProgramResult> },
  { number, prefix }: PinnedDatabase,
): Promise<boolean> {
  try {
    const body = encodeProgram({ commands: [{ database: number, argv: [Buffer.from('flushdb')] }] })
    const { status, reply } = await client.runProgram({ key: prefix, body, isReadOnly: false })
    const decoded = status === 'replied' ? decodeProgramReply(reply) : null
    return decoded?.type === 'ran' && decoded.replies[0] === OK
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'MIXED_VERSIONS' && error.outcome === 'not-done')
      return false
    throw error
  }
}
