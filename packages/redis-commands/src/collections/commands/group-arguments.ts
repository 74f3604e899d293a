// The lookups and errors that the commands of consumer groups share.
import { Group } from '../groups/group.ts'
import type { CollectionHost } from '../host.ts'
import { Stream } from '../stream.ts'
import { refuse, shownInError } from './parsing.ts'

/** Redis cuts the name of a subcommand to this length in its errors. */
const SUBCOMMAND_BYTES_MAX = 128

export const quoted = (argument: Buffer | undefined, bytesMax?: number): string =>
  `'${shownInError(argument, bytesMax)}'`

export const openGroup = (host: CollectionHost, key: Buffer, name: Buffer, errorEnd = ''): Group =>
  Group.open(Stream.open(host, key), name) ??
  refuse(`NOGROUP No such key ${quoted(key)} or consumer group ${quoted(name)}${errorEnd}`)

/** XGROUP and XINFO report a missing key first, and have another error for a missing group. */
export const groupOf = (stream: Stream, key: Buffer, name: Buffer): Group =>
  Group.open(stream, name) ??
  refuse(`NOGROUP No such consumer group ${quoted(name)} for key name ${quoted(key)}`)

export const unknownSubcommand = (command: string, given: Buffer | undefined): never =>
  refuse(`ERR unknown subcommand ${quoted(given, SUBCOMMAND_BYTES_MAX)}. Try ${command} HELP.`)

export const wrongOptions = (command: string, given: Buffer | undefined): never =>
  refuse(`ERR unknown subcommand or wrong number of arguments for ${quoted(given)}. Try ${command} HELP.`)

/** Creates the consumer if it is missing, and saves the group. Returns true if the command has created the consumer, here or earlier. */
export function saveWithConsumer(host: CollectionHost, key: Buffer, group: Group, consumer: Buffer): boolean {
  group.addConsumer(consumer, host.now)
  group.save()
  if (group.hasNewConsumer) host.notify(key, 'xgroup-createconsumer')
  return group.hasNewConsumer
}
