// XGROUP, which creates and deletes consumer groups and their consumers.
import { OK } from '@quorate/protocol'
import { keywordOf, parseInt64 } from '../../arguments.ts'
import type { KeyCommand } from '../../command.ts'
import { helpOf } from '../../help.ts'
import { type Handler, writing } from '../command.ts'
import { Group } from '../groups/group.ts'
import type { CollectionHost } from '../host.ts'
import { Stream } from '../stream.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { groupOf, saveWithConsumer, unknownSubcommand, wrongOptions } from './group-arguments.ts'
import { refuse } from './parsing.ts'
import { parseBound, parseId, textOf } from './stream-arguments.ts'

const OPTIONS_AT = 4

function openExisting(host: CollectionHost, key: Buffer): Stream {
  const stream = Stream.open(host, key)
  if (stream.collection.exists) return stream
  return refuse(
    'ERR The XGROUP subcommand requires the key to exist. ' +
      'Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.',
  )
}

function parseOptions(
  args: readonly Buffer[],
  mayMakeStream: boolean,
): { makesStream: boolean; entriesRead: bigint | null } {
  let makesStream = false
  let entriesRead = -1n
  for (let at = OPTIONS_AT; at < args.length; at += 1) {
    const option = keywordOf(args[at])
    if (option === 'MKSTREAM' && mayMakeStream) makesStream = true
    else if (option === 'ENTRIESREAD' && at + 1 < args.length) entriesRead = parseInt64(args[(at += 1)])
    else wrongOptions('XGROUP', args[0])
    if (entriesRead < -1n) refuse('ERR value for ENTRIESREAD must be positive or -1')
  }
  return { makesStream, entriesRead: entriesRead === -1n ? null : entriesRead }
}

const create: Handler = (args, host) => {
  const [given, key = NO_BYTES, name = NO_BYTES, id] = args
  const { makesStream, entriesRead } = parseOptions(args, true)
  const stream = makesStream ? Stream.open(host, key) : openExisting(host, key)
  if (args.length > OPTIONS_AT + 3) wrongOptions('XGROUP', given)
  const lastDeliveredId = textOf(id) === '$' ? stream.lastId : parseId(textOf(id))
  if (Group.open(stream, name) !== null) refuse('BUSYGROUP Consumer Group name already exists')
  Group.create(stream, name, { lastDeliveredId, entriesRead })
  host.notify(key, 'xgroup-create')
  return OK
}

const setId: Handler = (args, host) => {
  const [given, key = NO_BYTES, name = NO_BYTES, id] = args
  const { entriesRead } = parseOptions(args, false)
  const group = groupOf(openExisting(host, key), key, name)
  if (args.length > OPTIONS_AT + 2) wrongOptions('XGROUP', given)
  const text = textOf(id)
  const parsed = (): bigint => (text === '-' || text === '+' ? parseBound(text, 'start') : parseId(text))
  group.progress = { lastDeliveredId: text === '$' ? group.stream.lastId : parsed(), entriesRead }
  group.save()
  host.notify(key, 'xgroup-setid')
  return OK
}

const destroy: Handler = ([, key = NO_BYTES, name = NO_BYTES], host) => {
  const group = Group.open(openExisting(host, key), name)
  if (group === null) return 0
  group.destroy()
  host.notify(key, 'xgroup-destroy')
  return 1
}

const createConsumer: Handler = ([, key = NO_BYTES, name = NO_BYTES, consumer = NO_BYTES], host) => {
  const group = groupOf(openExisting(host, key), key, name)
  return Number(saveWithConsumer(host, key, group, consumer))
}

const deleteConsumer: Handler = ([, key = NO_BYTES, name = NO_BYTES, consumerName = NO_BYTES], host) => {
  const group = groupOf(openExisting(host, key), key, name)
  const consumer = group.consumerNamed(consumerName)
  if (consumer === null) return 0
  group.deleteConsumer(consumer)
  host.notify(key, 'xgroup-delconsumer')
  return consumer.pendingCount
}

const help: Handler = () =>
  helpOf('XGROUP', [
    'CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]',
    'CREATECONSUMER <key> <group> <consumer>',
    'DELCONSUMER <key> <group> <consumer>',
    'DESTROY <key> <group>',
    'SETID <key> <group> <id|$> [ENTRIESREAD <count>]',
  ])

const handlers: ReadonlyMap<string, Handler> = new Map([
  ['CREATE', create],
  ['SETID', setId],
  ['DESTROY', destroy],
  ['CREATECONSUMER', createConsumer],
  ['DELCONSUMER', deleteConsumer],
  ['HELP', help],
])

const run: Handler = (args, host) =>
  (handlers.get(keywordOf(args[0])) ?? unknownSubcommand('XGROUP', args[0]))(args, host)

export const xgroup: KeyCommand = {
  ...writing(1, Infinity, run, 1),
  subcommands: {
    create: [4, Infinity],
    setid: [4, Infinity],
    destroy: [3, 3],
    createconsumer: [4, 4],
    delconsumer: [4, 4],
    help: [1, 1],
  },
}
