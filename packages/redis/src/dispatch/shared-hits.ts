// Finds the hits and misses of pipelined reads that no leader counts, for INFO. A leader counts each key of a call once, however many
// commands read it, and counts nothing for a program that writes.
import { EMPTY_BUFFER, ErrorReply, MapReply, SetReply } from '@quorate/commands'
import { mapKeyOf } from '@quorate/protocol'
import type { CommandReply } from '../protocol/reply.ts'
import type { ServerInfo } from '../state/server-info.ts'
import type { Job } from './job.ts'

/** The jobs have shared one program. Only their replies show whether a key exists, so HGET of a missing field counts as a miss. */
export function countSharedHits(
  jobs: readonly Job[],
  replies: readonly CommandReply[],
  server: ServerInfo,
): void {
  const leaderCounts = jobs.every(({ writes }) => !writes)
  const seen = new Set<string>()
  for (const [at, { writes, request }] of jobs.entries()) {
    const reply = replies[at] ?? null
    if (writes || request.definition?.script !== undefined || reply instanceof ErrorReply) continue
    if (leaderCounts) {
      const keys = seen.size
      if (seen.add(mapKeyOf(request.keys[0] ?? EMPTY_BUFFER)).size > keys) continue
    }
    server.commandStats.countReads(1, !isEmpty(reply))
  }
}

function isEmpty(reply: CommandReply): boolean {
  if (reply === null || reply === 0) return true
  if (Array.isArray(reply)) return reply.length === 0
  if (reply instanceof MapReply) return reply.entries.length === 0
  return reply instanceof SetReply && reply.members.length === 0
}
