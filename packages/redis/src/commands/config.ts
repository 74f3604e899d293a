// CONFIG. Clients can read and change only `notify-keyspace-events`. All other settings are startup flags of the node.
import { formatKeyspaceEvents, parseKeyspaceEvents } from '@quorate/protocol'
import type { Commands, Context } from '../context.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { OK, MapReply, type Reply } from '../protocol/reply.ts'
import { CommandError, keywordOf } from './arguments.ts'

const EVENTS = 'notify-keyspace-events'

const lowerOf = (word: Buffer | undefined): string => keywordOf(word).toLowerCase()

async function config(
  [subcommand, ...args]: readonly Buffer[],
  { subscriber, client }: Context,
): Promise<Reply> {
  const wanted = keywordOf(subcommand)
  if (wanted === 'GET') {
    let isRequested = false
    for (const pattern of args) {
      await client.slice.yieldIfOver()
      isRequested ||= matcherOf(Buffer.from(lowerOf(pattern)))(Buffer.from(EVENTS))
    }
    return new MapReply(isRequested ? [[EVENTS, formatKeyspaceEvents(await subscriber.client.events())]] : [])
  }
  const [name, value] = args
  if (wanted !== 'SET' || lowerOf(name) !== EVENTS || args.length > 2)
    throw new CommandError(
      'ERR CONFIG can only set notify-keyspace-events; other settings are startup options of the node',
    )
  if (value === undefined) throw new CommandError("ERR wrong number of arguments for 'config|set' command")
  const events = parseKeyspaceEvents(value.toString('latin1'))
  if (events === null)
    throw new CommandError(
      `ERR CONFIG SET failed (possibly related to argument '${EVENTS}') - Invalid event class character. Use 'Ag$lshzxeKEtmdn'.`,
    )
  await subscriber.client.setEvents(events)
  return OK
}

export const configCommands: Commands = { config: { arguments: [1, Infinity], run: config } }
