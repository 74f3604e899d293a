// Permission checks for channels. A channel is treated like a key of the same name, and a keyspace notification like the key that it
// describes.
import {
  type ChannelMessage,
  compareBytes,
  DATABASE_PREFIXES,
  Glob,
  startsWith,
  type TopicKind,
} from '@quorate/protocol'
import { type Caller, mayRead } from './caller.ts'

/** Common prefix of all keyspace notification channels. */
const NOTIFICATIONS = Buffer.from('__key')
/** Prefix of the notification channels that are named after a key. */
const ANY_KEYSPACE = Buffer.from('__keyspace@')
/** In database 0, the rest of the channel's name is the stored key. */
const KEYSPACE = Buffer.from('__keyspace@0__:')
/** For each database, the start of its keyspace channels and of its stored keys. */
const KEYSPACES = [new Uint8Array(0), ...DATABASE_PREFIXES].map((keyPrefix, database) => ({
  channelPrefix: Buffer.from(`__keyspace@${database}__:`),
  keyPrefix,
}))

/**
 * The Redis port sends its own messages to the subscribers of these channels, without the broker. Every reader may subscribe, and still
 * receives nothing that clients publish there unless its prefixes allow it.
 */
const PORT_CHANNELS = ['__redis__:invalidate', '+switch-master'].map((name) => Buffer.from(name))

/** A channel's name must itself start with one of the caller's prefixes. The exception for auxiliary keys does not apply to channels. */
const mayUse = ({ rights, prefixes }: Caller, right: 'read' | 'write', channel: Uint8Array): boolean =>
  rights.has(right) && (prefixes?.some((prefix) => startsWith(channel, prefix)) ?? true)

export const mayPublish = (caller: Caller, channel: Uint8Array): boolean => mayUse(caller, 'write', channel)

export const mayReceive = (caller: Caller, { key, channel }: ChannelMessage): boolean =>
  key ? mayRead(caller, [key]) : mayUse(caller, 'read', channel)

/** Returns true if the topic could match a message that the caller may receive. Each message is checked again on delivery. */
export function maySubscribe({ rights, prefixes }: Caller, kind: TopicKind, name: Uint8Array): boolean {
  if (!rights.has('read')) return false
  if (prefixes === null) return true
  if (kind === 'channel' && PORT_CHANNELS.some((channel) => compareBytes(channel, name) === 0)) return true
  const head = kind === 'pattern' ? new Glob(name).literalPrefix : name
  const reaches = (text: Uint8Array, prefix: Uint8Array): boolean =>
    startsWith(text, prefix) || (kind === 'pattern' && startsWith(prefix, text))
  if (prefixes.some((prefix) => reaches(head, prefix))) return true
  if (!startsWith(head, KEYSPACE)) return reaches(head, NOTIFICATIONS)
  return prefixes.some((prefix) => reaches(head.subarray(KEYSPACE.length), prefix))
}

/**
 * Returns true if the caller may learn that the channel has subscribers. Keyspace channels are restricted because their names reveal keys.
 */
export function mayList(caller: Caller, channel: Uint8Array): boolean {
  if (!startsWith(channel, ANY_KEYSPACE)) return mayUse(caller, 'read', channel)
  const keyspace = KEYSPACES.find(({ channelPrefix }) => startsWith(channel, channelPrefix))
  if (keyspace === undefined) return caller.prefixes === null && caller.rights.has('read')
  return mayRead(caller, [
    Buffer.concat([keyspace.keyPrefix, channel.subarray(keyspace.channelPrefix.length)]),
  ])
}

/** Requires admin rights or write access to all keys, because the notification setting affects the subscribers of every key. */
export const maySetEvents = ({ rights, prefixes }: Caller): boolean =>
  rights.has('admin') || (rights.has('write') && prefixes === null)
