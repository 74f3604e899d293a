// Explains why a leader of 0.4.0 refuses the commands of consumer groups (docs/internals/redis-port.md, "Consumer groups").
import { ErrorReply } from '@quorate/commands'
import type { CommandReply } from '../protocol/reply.ts'
import type { ProgramReplies } from './transcode.ts'

const UNKNOWN_COMMAND = /^ERR unknown command 'x(?:group|readgroup|ack|pending|claim|autoclaim)'$/

const explain = (reply: CommandReply): CommandReply =>
  reply instanceof ErrorReply && UNKNOWN_COMMAND.test(reply.text)
    ? new ErrorReply(`${reply.text}: consumer groups need a newer release on every node`)
    : reply

export const explainUnknownCommands = (result: ProgramReplies): ProgramReplies => ({
  ...result,
  replies: result.replies.map(explain),
})
