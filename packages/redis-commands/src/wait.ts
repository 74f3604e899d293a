// WAIT and WAITAOF. They never block, because a write is acknowledged only when a majority has it on disk.
import type { Reply } from '@quorate/protocol'
import { countOf, longOf, refuse } from './collections/commands/parsing.ts'
import type { KeyCommands } from './command.ts'
import { NO_BYTES } from './formats/page.ts'

/** Answers `WAIT replicas timeout`. `copies` is the number of followers that have the connection's writes. */
export function waitReply([replicas, timeout]: readonly Buffer[], copies: number): Reply {
  longOf(replicas)
  if (longOf(timeout, 'ERR timeout is not an integer or out of range') < 0) refuse('ERR timeout is negative')
  return copies
}

/** Answers `WAITAOF local replicas timeout`. `synced` is 1 if the leader has the connection's writes on disk, and otherwise 0. */
export function waitAofReply([local, ...rest]: readonly Buffer[], synced: 0 | 1, copies: number): Reply {
  if (![0, 1].includes(longOf(local))) refuse('ERR value is out of range, value must between 0 and 1')
  countOf(rest[0] ?? NO_BYTES)
  return [synced, waitReply(rest, copies)]
}

/** No disk has a script's writes before the script has ended. */
export const waitCommands: KeyCommands = {
  wait: { arguments: [2, 2], isReadOnly: true, run: (args) => waitReply(args, 0) },
  waitaof: { arguments: [3, 3], isReadOnly: true, run: (args) => waitAofReply(args, 0, 0) },
}
