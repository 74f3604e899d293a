// Rights for channels. A channel counts as a key of the same name; a keyspace notification counts as the key that it is about.
import { type ChannelMessage, Glob, startsWith, type TopicKind } from '@quorate/protocol'
import { type Caller, mayRead } from '../access/caller.ts'

/** The beginning of every channel of notifications. */
const NOTIFICATIONS = Buffer.from('__key')
/** The beginning of the channels that are named after a key. */
const ANY_KEYSPACE = Buffer.from('__keyspace@')
/** In database 0, the rest of the channel's name is the stored key. */
const KEYSPACE = Buffer.from('__keyspace@0__:')

/** Channels have no companion keys, so a channel's name must itself begin with one of the caller's prefixes. */
const mayUse = ({ rights, prefixes }: Caller, right: 'read' | 'write', channel: Uint8Array): boolean =>
  rights.has(right) && (prefixes?.some((prefix) => startsWith(channel, prefix)) ?? true)

export const mayPublish = (caller: Caller, channel: Uint8Array): boolean => mayUse(caller, 'write', channel)

export const mayReceive = (caller: Caller, { key, channel }: ChannelMessage): boolean =>
  key ? mayRead(caller, [key]) : mayUse(caller, 'read', channel)

/** Returns true if the topic can bring a message that the caller may receive. Each message is checked again. */
export function maySubscribe({ rights, prefixes }: Caller, kind: TopicKind, name: Uint8Array): boolean {
  if (!rights.has('read')) return false
  if (prefixes === null) return true
  const head = kind === 'pattern' ? new Glob(name).literalPrefix : name
  const reaches = (text: Uint8Array, prefix: Uint8Array): boolean =>
    startsWith(text, prefix) || (kind === 'pattern' && startsWith(prefix, text))
  if (prefixes.some((prefix) => reaches(head, prefix))) return true
  if (!startsWith(head, KEYSPACE)) return reaches(head, NOTIFICATIONS)
  return prefixes.some((prefix) => reaches(head.subarray(KEYSPACE.length), prefix))
}

/** Returns true if the caller may learn that the channel has subscribers. The name of a keyspace channel shows a key. */
export function mayList(caller: Caller, channel: Uint8Array): boolean {
  if (startsWith(channel, KEYSPACE)) return mayRead(caller, [channel.subarray(KEYSPACE.length)])
  return mayUse(caller, 'read', channel) && (caller.prefixes === null || !startsWith(channel, ANY_KEYSPACE))
}

/** The setting of notifications affects the subscribers of all keys. */
export const maySetEvents = ({ rights, prefixes }: Caller): boolean =>
  rights.has('admin') || (rights.has('write') && prefixes === null)
