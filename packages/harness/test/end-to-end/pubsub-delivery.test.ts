// A subscriber gets every confirmed message or is disconnected, under pauses, partitions and kills (docs/guide/pubsub.md, "What is promised").
import { limits } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { type Connection, type Publication, PubSubRun, type Subscription } from '../support/pubsub-run.ts'

const SEEDS = Number(process.env['PUBSUB_SEEDS'] ?? 4)
/** A link counts as silent after a second. The rest allows for ticks and for the delay of heartbeats between idle nodes. */
const WAIT_MS_MAX = 1_600

const matches = ({ name }: Subscription, { channel }: Publication): boolean =>
  name.endsWith('*') ? channel.startsWith(name.slice(0, -1)) : name === channel

/** Returns the messages that match the subscription and have not arrived. */
const absentFrom = (subscription: Subscription, { publications }: PubSubRun): Publication[] =>
  publications.filter((one) => matches(subscription, one) && !subscription.received.includes(one.id))

function missedMessages(connection: Connection, run: PubSubRun): string[] {
  if (connection.isClosed || !connection.process.alive) return []
  return connection.subscriptions
    .filter(({ hasEnded }) => !hasEnded)
    .flatMap((subscription) =>
      absentFrom(subscription, run)
        .filter((one) => one.process.alive && one.answeredAt !== null && one.at > subscription.answeredAt)
        .map(({ id, node }) => `${connection.node} missed ${id} from ${node} on ${subscription.name}`),
    )
}

function misorderedMessages({ node, subscriptions }: Connection, { publications }: PubSubRun): string[] {
  return subscriptions.flatMap(({ received, name }) => {
    const newest = new Map<unknown, number>()
    return received.flatMap((id) => {
      const process = publications[id]?.process
      if (id <= (newest.get(process) ?? -1)) return `${node} got ${id} twice or out of order on ${name}`
      newest.set(process, id)
      return []
    })
  })
}

/**
 * Only a full queue excuses a disconnection, or a message of another node that is absent from a subscription which began during a fault.
 * Nodes that cannot reach each other do not know which of the two came first.
 */
function needlessClose(connection: Connection, run: PubSubRun): string[] {
  if (!connection.isClosed || run.hasFlooded) return []
  const hasLoss = connection.subscriptions.some((subscription) =>
    absentFrom(subscription, run).some(
      ({ node, at }) => node !== connection.node && at > subscription.faultsSince - limits.idleHeartbeatMs,
    ),
  )
  return hasLoss ? [] : [`a connection of ${connection.node} was closed, and had lost nothing`]
}

const slowPublishes = ({ publications }: PubSubRun): string[] =>
  publications
    .filter(({ process, wasPaused }) => process.alive && !wasPaused)
    .filter(({ at, answeredAt }) => (answeredAt ?? Infinity) - at > WAIT_MS_MAX)
    .map(({ id, node, at, answeredAt }) => `${node} took ${(answeredAt ?? Infinity) - at} ms for ${id}`)

test.each(Array.from({ length: SEEDS }, (_, at) => propertySeed(1) + at))(
  'a subscriber gets each confirmed message once and in order, or is disconnected (seed %i)',
  async (seed) => {
    const run = await PubSubRun.play(seed)
    const problems = run.connections.flatMap((connection) =>
      [missedMessages, misorderedMessages, needlessClose].flatMap((check) => check(connection, run)),
    )
    expect([...problems, ...slowPublishes(run)].slice(0, 5), run.faults.join('\n')).toEqual([])
    const received = run.connections.flatMap(({ subscriptions }) =>
      subscriptions.flatMap((one) => one.received),
    )
    expect(received.length).toBeGreaterThan(100)
  },
  60_000,
)
