// Keeps a client's own DEL or EXPIRE of a missing key from aborting its transaction (decision 34). In Redis such a command changes
// nothing. Here it would delete or touch the placeholder, so the port answers it from a read.
import { ErrorReply } from '@quorate/protocol'
import { storedKeysOf } from '../cluster/slots.ts'
import type { ClientState, PortCommand, Context, PortRequest } from '../context.ts'
import { nameOf, readUncounted } from '../keyspace/key-read.ts'
import { prepareCommand, programOf } from '../programs/prepare.ts'
import { runOnMissingKeys } from '../programs/run-at-port.ts'
import type { CommandReply } from '../protocol/reply.ts'
import type { WatchedKey } from '../state/store.ts'

/** The commands that change a placeholder although they find no key. */
const REMOVALS = new Set(['del', 'unlink', 'getdel', 'delex', 'expire', 'pexpire', 'expireat', 'pexpireat'])

/** Returns the request, or a barrier in its place if it would change only placeholders that the connection has written. */
export function sparingPlaceholders(
  request: PortRequest,
  { watched, database, queue }: ClientState,
): PortRequest {
  const { name, definition, keys } = request
  if (queue !== null || definition === undefined || !REMOVALS.has(name) || keys.length > watched.size)
    return request
  const own = storedKeysOf(request, database).map((key) => watched.get(nameOf(key)))
  if (!own.every((one): one is WatchedKey => one?.hasPlaceholder === true)) return request
  const { fitsProgram: _, ...barrier } = definition
  const run: PortCommand['run'] = async (args, context) => {
    const reply = await replyIfMissing(request, own, context)
    return reply === undefined ? definition.run(args, context, request) : reply
  }
  return { ...request, definition: { ...barrier, run } }
}

/**
 * Resolves with undefined if the command has to run as usual. If every key still has its watched version, all were missing when the
 * reads began.
 */
async function replyIfMissing(
  request: PortRequest,
  watched: readonly WatchedKey[],
  context: Context,
): Promise<CommandReply | undefined> {
  const reads = await Promise.all(watched.map(({ key }) => readUncounted(context.cache, key)))
  if (reads.some(({ version }, at) => version !== watched[at]?.version)) return undefined
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) return command
  const result = runOnMissingKeys(context, programOf([command], context))
  return result.type === 'ran' ? result.replies[0] : undefined
}
