// Turns the change of an entry into Redis's keyspace notifications.
import {
  type ChannelMessage,
  databaseOfKey,
  isCollectionHead,
  isLargeValueHead,
  keyspaceEvents,
  pinnedDatabaseOf,
  pinnedDatabases,
  splitKey,
  TOPIC_BYTES_MAX,
} from '@quorate/protocol'
import type { EntryChange } from '@quorate/state-machine'

/** Maps each event to the configuration bit that enables it. */
const classes = {
  new: keyspaceEvents.new,
  set: keyspaceEvents.string,
  incrby: keyspaceEvents.string,
  expire: keyspaceEvents.generic,
  persist: keyspaceEvents.generic,
  del: keyspaceEvents.generic,
  expired: keyspaceEvents.expired,
  evicted: keyspaceEvents.evicted,
}
type KeyEvent = keyof typeof classes

/** `clock` is the log time of the change. A fill placeholder is treated as a missing key. */
function eventsOf(
  { kind, value, before, after, deadline, deadlineBefore }: EntryChange,
  clock: number,
): KeyEvent[] {
  // A write may replace an expired entry before a sweep has removed it.
  const hasExpired = before === 'value' && deadlineBefore !== 0 && deadlineBefore <= clock
  const wasThere = before === 'value' && !hasExpired
  const events: KeyEvent[] = hasExpired ? ['expired'] : []
  if (after !== 'value') return wasThere ? [kind === 'evicted' ? kind : 'del'] : events
  if (kind === 'redated') return [deadline === 0 ? 'persist' : 'expire']
  if (!wasThere) events.push('new')
  // The log does not say which command changed a collection, so it has only the generic events.
  if (value === null || !isCollectionHead(value, 1) || isLargeValueHead(value, 1))
    events.push(kind === 'counted' ? 'incrby' : 'set')
  if (deadline !== 0 && deadline !== deadlineBefore) events.push('expire')
  return events
}

/**
 * Returns the messages for the events enabled in the `wanted` bitmask. The messages share no memory with the change. A channel has the
 * number that clients select, and each port picks the messages of its own databases.
 */
export function notificationsOf(change: EntryChange, clock: number, wanted: number): ChannelMessage[] {
  const events = eventsOf(change, clock).filter((event) => (wanted & classes[event]) !== 0)
  if (events.length === 0) return []
  const key = Buffer.from(change.key)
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
