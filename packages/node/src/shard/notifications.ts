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
import { type EventName, isEventEnabled } from '@quorate/redis-commands'
import type { EntryChange } from '@quorate/state-machine'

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
  if (kind === 'redated')
    return [(value === null ? deadline : ownDeadlineAt(deadline, value, 1)) === 0 ? 'persist' : 'expire']
  if (!wasThere) events.push('new')
  // The log does not say which command changed a collection, so it has only the generic events.
  if (value === null || !isCollectionHead(value, 1) || isLargeValueHead(value, 1))
    events.push(kind === 'counted' ? 'incrby' : 'set')
  if (deadline !== 0 && deadline !== deadlineBefore) events.push('expire')
  return events
}

/**
 * Returns the messages for the events enabled in the `wanted` bitmask. The messages share no memory with `stored`. A channel has the
 * number that clients select, and each port picks the messages of its own databases.
 */
export function notificationsOf(
  stored: Uint8Array,
  all: readonly EventName[],
  wanted: number,
): ChannelMessage[] {
  const events = all.filter((event) => isEventEnabled(event, wanted))
  if (events.length === 0) return []
  const key = Buffer.from(stored)
  const { name } = splitKey(key)
  const pinned = pinnedDatabaseOf(key)
  const number = pinned === undefined ? Math.max(0, databaseOfKey(key)) : pinnedDatabases.indexOf(pinned)
  const messages: ChannelMessage[] = []
  for (const event of events) {
    if ((wanted & keyspaceEvents.keyspace) !== 0) {
      const channel = Buffer.concat([Buffer.from(`__keyspace@${number}__:`), name])
      // Nobody can subscribe to a longer channel by name, and the bus does not carry it.
      if (channel.length <= TOPIC_BYTES_MAX)
        messages.push({ kind: 'channel', channel, payload: Buffer.from(event), key })
    }
    if ((wanted & keyspaceEvents.keyevent) !== 0) {
      const channel = Buffer.from(`__keyevent@${number}__:${event}`)
      messages.push({ kind: 'channel', channel, payload: name, key })
    }
  }
  return messages
}
