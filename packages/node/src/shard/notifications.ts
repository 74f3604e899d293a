// Turns the events of keys into Redis's keyspace notifications, and derives events for the changes that have none of their own.
import {
  type ChannelMessage,
  databaseOfKey,
  isCollectionHead,
  isLargeValueHead,
  keyspaceEvents,
  ownDeadlineAt,
  pinnedDatabaseOf,
  pinnedDatabases,
  splitKey,
  TOPIC_BYTES_MAX,
} from '@quorate/protocol'
import type { EventName, KeyEvent } from '@quorate/redis-commands'
import type { EntryChange } from '@quorate/state-machine'
import type { Notifications } from '../base/notifications.ts'

/** What a message takes while it waits for a peer, beside two copies of its key. */
const MESSAGE_BYTES = 160

/** A write may replace an expired entry before a sweep has removed it. `clock` is the log time of the change. */
export const hadExpired = ({ before, deadlineBefore }: EntryChange, clock: number): boolean =>
  before === 'value' && deadlineBefore !== 0 && deadlineBefore <= clock

/** As in Redis, a hash whose last field expires is deleted. */
export const expiryEventsOf = ({ wasDeadlineOfField }: EntryChange): EventName[] =>
  wasDeadlineOfField === true ? ['hexpired', 'del'] : ['expired']

/** A fill placeholder is treated as a missing key. */
export function derivedEventsOf(change: EntryChange, clock: number): EventName[] {
  const { kind, value, before, after, deadline, deadlineBefore } = change
  const hasExpired = hadExpired(change, clock)
  const wasThere = before === 'value' && !hasExpired
  const events: EventName[] = hasExpired ? expiryEventsOf(change) : []
  if (after !== 'value') return wasThere ? [kind === 'evicted' ? kind : 'del'] : events
  const ownDeadline = value === null ? deadline : ownDeadlineAt(deadline, value, 1)
  if (kind === 'redated') return [ownDeadline === 0 ? 'persist' : 'expire']
  if (!wasThere) events.push('new')
  // The log does not say which command changed a collection, so its derived events are only the generic ones.
  if (value === null || !isCollectionHead(value, 1) || isLargeValueHead(value, 1))
    events.push(kind === 'counted' ? 'incrby' : 'set')
  if (ownDeadline !== 0 && deadline !== deadlineBefore) events.push('expire')
  return events
}

/** `events` must all be enabled in the `wanted` bitmask, which also selects the channels. */
export function notificationsOf(events: readonly KeyEvent[], wanted: number): Notifications {
  const channels = [keyspaceEvents.keyspace, keyspaceEvents.keyevent].filter((bit) => (wanted & bit) !== 0)
  return {
    messages: events.values().flatMap((event) => messagesOf(event, wanted)),
    count: events.length * channels.length,
    bytes: events.reduce((sum, { name }) => sum + channels.length * (MESSAGE_BYTES + 2 * name.length), 0),
  }
}

/** A channel has the number that clients select, and each port picks the messages of its own databases. */
function* messagesOf({ event, name: stored }: KeyEvent, wanted: number): Generator<ChannelMessage> {
  const key = Buffer.from(stored, 'latin1')
  const { name } = splitKey(key)
  const pinned = pinnedDatabaseOf(key)
  const number = pinned === undefined ? Math.max(0, databaseOfKey(key)) : pinnedDatabases.indexOf(pinned)
  if ((wanted & keyspaceEvents.keyspace) !== 0) {
    const channel = Buffer.concat([Buffer.from(`__keyspace@${number}__:`), name])
    // Nobody can subscribe to a longer channel by name, and the bus does not carry it.
    if (channel.length <= TOPIC_BYTES_MAX)
      yield { kind: 'channel', channel, payload: Buffer.from(event), key }
  }
  if ((wanted & keyspaceEvents.keyevent) !== 0)
    yield { kind: 'channel', channel: Buffer.from(`__keyevent@${number}__:${event}`), payload: name, key }
}
