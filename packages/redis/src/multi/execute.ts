// Executes a MULTI and assembles the replies. EXEC commits at most once (docs/correctness.md, rule 32).
//
// WATCH of a missing key writes a hidden entry. Until the watch ends, DEL and EXPIRE of that key return 0, or 1 if the port had to repeat
// them after a lost answer. They make EXEC return null unless own-removals.ts answers them, as does a flush, which deletes the entry.
import { ErrorReply, NULL_ARRAY, OK } from '@quorate/protocol'
import {
  CommandError,
  repliesTooLarge,
  REPLY_BYTES_MAX,
  REPLY_VALUES_MAX,
  ReplySize,
  tooManyReplies,
} from '@quorate/redis-commands'
import { isolated, isolatedFailure } from '../cluster/failure-detector.ts'
import type { CommandExecutor, Context, PortRequest } from '../context.ts'
import { tryAgain } from '../keyspace/retry.ts'
import { prepareDatabaseWide } from '../programs/database-wide.ts'
import { newSeed, prepareCommand, type PreparedCommand } from '../programs/prepare.ts'
import { publishAll, runProgram } from '../programs/run-program.ts'
import { type CommandReply, TranscodedReply } from '../protocol/reply.ts'
import { cacheScriptOf } from '../state/script-cache.ts'
import { withoutOverwritten } from './placeholders.ts'
import { type QueuedCommand, type QueuedTransaction, transactionOf } from './transaction.ts'

/** Errors up to this size are kept even if the reply is too large, because they tell the client the outcome of a write. */
const SHORT_ERROR_BYTES = 1_024

/**
 * Resolves with the reply to EXEC.
 * @throws CommandError or QuorateError if the transaction is refused, or its program fails.
 */
export async function executeMulti(
  requests: readonly PortRequest[],
  context: Context,
  executor: CommandExecutor,
): Promise<readonly CommandReply[] | typeof NULL_ARRAY> {
  const { client } = context
  const transaction = await transactionOf(requests, client)
  await client.slice.forEach(requests, cacheScriptOf)
  const replies = requests.map((): CommandReply => null)
  const hasProgram = transaction.program.length > 0 || client.watched.size > 0
  if (hasProgram && !(await commit(transaction, context, replies))) return NULL_ARRAY
  const limited = replyLimiter()
  for (const { request, commandIndex } of transaction.last) {
    // The cast is safe: only subscription commands return port-specific replies, and MULTI refuses them.
    const reply = (await executor(request, context)) as CommandReply
    // go-redis would send the transaction again if its first reply were CLUSTERDOWN.
    replies[commandIndex] = reply === isolated ? isolatedFailure : limited(reply)
  }
  return replies
}

/** Runs the program, and fills in its replies. Resolves with false if a watched key has changed. */
async function commit(
  { key, program }: QueuedTransaction,
  context: Context,
  replies: CommandReply[],
): Promise<boolean> {
  const { client, runtime, tracking } = context
  const sent: QueuedCommand[] = []
  const commands: PreparedCommand[] = []
  for (const queued of program) {
    const { request, database, keys, commandIndex } = queued
    if (client.slice.isOver()) await client.slice.next()
    const command = request.definition?.databaseWide
      ? await prepareDatabaseWide(request, database, context)
      : prepareCommand(request, database, keys)
    if (command instanceof ErrorReply) replies[commandIndex] = command
    else {
      sent.push(queued)
      commands.push(command)
    }
  }
  const watched = [...client.watched.values()]
  const result = await runProgram(context, {
    key,
    commands,
    isTransaction: true,
    seed: newSeed(runtime.random),
    settings: client.settings,
    watched,
    // A lone script can use any one slot, as it can outside MULTI.
    mayChangeSlot: watched.length === 0 && (key === null || program.length === 1),
  })
  if (result.type === 'watchFailed') return false
  if (result.type === 'refused') {
    if (!(result.error instanceof CommandError) || result.error.failure !== tryAgain) throw result.error
    for (const { commandIndex } of program) replies[commandIndex] = tryAgain
    return true
  }
  if (watched.length > 0) client.watched = withoutOverwritten(client.watched, sent, result.replies)
  for (const [at, { commandIndex }] of sent.entries()) replies[commandIndex] = result.replies[at] ?? null
  if (sent.some(({ request }) => request.name === 'flushdb')) tracking.node.flushed(tracking.token)
  await publishAll(context, result.messages)
  return true
}

/** A program bounds its own replies. The returned function replaces those of the other commands by an error once they no longer fit. */
function replyLimiter(): (reply: CommandReply) => CommandReply {
  let [totalBytes, totalValues] = [0, 0]
  return (reply) => {
    // The limit on values protects the port from decoded ones, so a transcoded reply counts only by its size.
    const { bytes, values } =
      reply instanceof TranscodedReply ? { bytes: reply.contentBytes, values: 0 } : new ReplySize().add(reply)
    if (
      typeof reply === 'number' ||
      reply === OK ||
      (reply instanceof ErrorReply && bytes < SHORT_ERROR_BYTES)
    )
      return reply
    if (totalBytes + bytes > REPLY_BYTES_MAX) return repliesTooLarge
    if (totalValues + values > REPLY_VALUES_MAX) return tooManyReplies
    totalBytes += bytes
    totalValues += values
    return reply
  }
}
