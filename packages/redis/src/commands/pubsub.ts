// SUBSCRIBE, PUBLISH and their relatives. The node routes the messages (docs/internals/pubsub.md).
import { CommandError, EMPTY_BUFFER, keywordOf, unsupported } from '@quorate/redis-commands'
import {
  bufferOf,
  type ChannelMessage,
  QuorateError,
  type Reply,
  slotOf,
  type TopicKind,
  type TopicScope,
} from '@quorate/protocol'
import { hasSlot } from '../cluster/topology.ts'
import type { PortCommand, Commands, Context } from '../context.ts'
import { listedSlots } from '../keyspace/list-names.ts'
import { failureOf } from '../protocol/failure-of.ts'
import { Confirmations, encodeReply, PushReply } from '../protocol/reply.ts'
import { help } from './help.ts'

const NAMES_PER_STEP = 500

/**
 * Returns true if a pub/sub command may be split into several steps. Later commands must wait for it, or the subscription counts in its
 * replies would be wrong.
 */
export const mayTakeSteps = (command: readonly Buffer[]): boolean =>
  command.length === 1 || command.length > NAMES_PER_STEP

/**
 * Returns the number of subscriptions of other kinds to include in a confirmation. Redis reports channels and patterns as one total, and
 * sharded channels separately.
 */
function othersOf(kind: TopicKind, { subscriber }: Context): number {
  if (kind === 'sharded') return 0
  return subscriber.count(kind === 'channel' ? 'pattern' : 'channel')
}

/**
 * Changes subscriptions and returns the confirmations. A reconnecting library resubscribes to all its channels in one command, which must
 * not delay heartbeats, so the names are processed in batches that yield to the event loop.
 */
async function changeSubscriptions(
  word: string,
  kind: TopicKind,
  names: readonly Buffer[],
  context: Context,
  change: (some: readonly Buffer[]) => readonly number[],
): Promise<Confirmations> {
  const { subscriber, client } = context
  const others = othersOf(kind, context)
  const parts: Buffer[] = []
  for (let first = 0; first < Math.max(names.length, 1) && !subscriber.isGone; first += NAMES_PER_STEP) {
    const some = names.slice(first, first + NAMES_PER_STEP)
    try {
      const lists = change(some).map((count, at) => [word, some[at] ?? null, others + count])
      parts.push(encodeReply(new PushReply(lists), client.version))
      await subscriber.client.settled()
    } catch (error) {
      if (parts.length === 0 || !(error instanceof QuorateError)) throw error
      // Append the error instead of throwing it, because the client must still get the confirmations of the earlier batches.
      parts.push(encodeReply(failureOf(error), client.version))
      break
    }
  }
  return new Confirmations(parts)
}

const subscribe = (word: string, kind: TopicKind): PortCommand => ({
  arguments: [1, Infinity],
  pubsub: 'subscribe',
  run: (names, context) => {
    const { subscriber } = context
    return changeSubscriptions(word, kind, names, context, (some) => {
      const before = subscriber.count(kind)
      const counts = subscriber.client.subscribe(kind, some)
      if (kind === 'sharded' && counts[0] === before) subscriber.resubscribedAt = context.now()
      return counts
    })
  },
})

const unsubscribe = (word: string, kind: TopicKind): PortCommand => ({
  arguments: [0, Infinity],
  pubsub: 'unsubscribe',
  run: (args, context) => {
    const { client } = context.subscriber
    const names = args.length > 0 ? args : client.names(kind).map(bufferOf)
    return changeSubscriptions(word, kind, names, context, (some) =>
      some.length > 0 ? client.unsubscribe(kind, some) : [0],
    )
  },
})

const publish = (kind: ChannelMessage['kind']): PortCommand => ({
  arguments: [2, 2],
  pubsub: 'publish',
  run: ([channel = EMPTY_BUFFER, payload = EMPTY_BUFFER], { subscriber }) =>
    subscriber.client.publish({ kind, channel, payload, key: null }),
})

/**
 * Returns whose subscribers a reply should count. Cluster-mode clients add up the replies of all nodes, so on the cluster port a node
 * avoids double counting:
 * - For channels and patterns, it reports only its own subscribers.
 * - For sharded channels, it reports all subscribers in the cluster, but only for the channels in its own slots.
 */
const scopeOf = (kind: TopicKind, { server }: Context): TopicScope =>
  server.isCluster && kind !== 'sharded' ? 'node' : 'cluster'

const answersFor = (kind: TopicKind, name: Uint8Array, { server, topology }: Context): boolean =>
  !server.isCluster || kind !== 'sharded' || hasSlot(topology().own?.ranges ?? [], slotOf(name))

async function channels(kind: TopicKind, pattern: Buffer | undefined, context: Context): Promise<Reply> {
  const names = await context.subscriber.client.topics(kind, pattern ?? null, scopeOf(kind, context))
  const slots = kind === 'sharded' ? listedSlots(context) : null
  return names.filter((name) => slots === null || hasSlot(slots, slotOf(name))).map(bufferOf)
}

async function subscribers(kind: TopicKind, names: readonly Buffer[], context: Context): Promise<Reply> {
  const counts = await context.subscriber.client.subscribers(kind, names, scopeOf(kind, context))
  return names.flatMap((name, at) => [name, answersFor(kind, name, context) ? (counts[at] ?? 0) : 0])
}

async function inspect([subcommand, ...args]: readonly Buffer[], context: Context): Promise<Reply> {
  const word = keywordOf(subcommand)
  const kind = word.startsWith('SHARD') ? 'sharded' : 'channel'
  switch (word) {
    case 'CHANNELS':
    case 'SHARDCHANNELS':
      if (args.length <= 1) return channels(kind, args[0], context)
      throw new CommandError(
        `ERR unknown subcommand or wrong number of arguments for '${subcommand?.toString('latin1')}'. Try PUBSUB HELP.`,
      )
    case 'NUMSUB':
    case 'SHARDNUMSUB':
      return subscribers(kind, args, context)
    case 'HELP':
      return help('pubsub', args)
    case 'NUMPAT':
      if (args.length > 0) throw new CommandError("ERR wrong number of arguments for 'pubsub|numpat' command")
      return (await context.subscriber.client.topics('pattern', null, scopeOf('pattern', context))).length
    default:
      return unsupported(`ERR unknown subcommand '${subcommand?.toString('latin1')}'. Try PUBSUB HELP.`)
  }
}

export const pubsubCommands: Commands = {
  subscribe: subscribe('subscribe', 'channel'),
  psubscribe: subscribe('psubscribe', 'pattern'),
  ssubscribe: subscribe('ssubscribe', 'sharded'),
  unsubscribe: unsubscribe('unsubscribe', 'channel'),
  punsubscribe: unsubscribe('punsubscribe', 'pattern'),
  sunsubscribe: unsubscribe('sunsubscribe', 'sharded'),
  publish: publish('channel'),
  spublish: publish('sharded'),
  pubsub: { arguments: [1, Infinity], run: inspect },
}
