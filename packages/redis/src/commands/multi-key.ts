// The commands that accept keys of several slots. Each is atomic within a slot, but not across slots.
import { QuorateError, recountRead } from '@quorate/client'
import {
  CommandError,
  EMPTY_BUFFER,
  ErrorReply,
  isPinnedDatabase,
  isUnderLockPrefix,
  OK,
  type Reply,
  REPLY_BYTES_MAX,
  storedValueOf,
  valuesTooLarge,
  wrongArgumentCount,
} from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import { type CommandHandler, type Context, keyOf, type PortRequest } from '../context.ts'
import { errorReplyOf, failureOf, failureOfSome } from '../protocol/failure-of.ts'
import { inBatches, startInSlices } from '../keyspace/batches.ts'
import { clientValueOf, isDecodedLargeHead, stringOfDecoded, typeOfDecoded } from '../keyspace/codec.ts'
import { deleteMany, readMany } from '../keyspace/many-keys.ts'
import { keysBySlot, type Piece, pieceOf } from '../keyspace/split.ts'
import { exceedsRow } from '../keyspace/values.ts'
import { prepareCommand, programOf } from '../programs/prepare.ts'
import { runOne } from '../programs/run-program.ts'
import type { CommandReply } from '../protocol/reply.ts'
import { unless } from '../state/store.ts'

export const mget: CommandHandler = async (names, context, request) => {
  const strings = names.map((): Buffer | null => null)
  const slotsWithLarge = new Set<number>()
  /** The indexes of the keys that exist, but have no string in `strings`. */
  const others = new Set<number>()
  let bytes = 0
  const keep = (index: number, text: Buffer | null): void => {
    bytes += (text?.length ?? 0) - (strings[index]?.length ?? 0)
    if (bytes > REPLY_BYTES_MAX) throw new CommandError(valuesTooLarge)
    strings[index] = text
  }
  await readMany(context, names, { withValues: true }, (index, value) => {
    if (isDecodedLargeHead(value)) slotsWithLarge.add(slotOf(keyOf(context, names[index] ?? EMPTY_BUFFER)))
    else if (typeOfDecoded(value) === 'string') return keep(index, stringOfDecoded(value))
    others.add(index)
  })
  if (slotsWithLarge.size === 0) return strings
  // A program reads all keys of such a slot again, so that they still show one moment.
  for (const group of await keysBySlot(context.client.slice, names, context.client.database)) {
    if (!slotsWithLarge.has(slotOf(group[0]?.key ?? EMPTY_BUFFER))) continue
    // The program is counted itself.
    for (const { at } of group)
      recountRead(context.cache, strings[at] !== null || others.has(at) ? 'hit' : 'miss', 'nothing')
    const piece = pieceOf(request, group)
    for (const [at, text] of (await mgetAsProgram(piece.request, context)).entries())
      keep(piece.positions?.[at] ?? at, text)
  }
  return strings
}

async function mgetAsProgram(request: PortRequest, context: Context): Promise<readonly (Buffer | null)[]> {
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) throw new CommandError(command)
  const program = programOf([{ ...command, needsDecoding: true }], context, context.earlierAnswered)
  const reply = await runOne(context, program)
  if (reply instanceof ErrorReply) throw new CommandError(reply)
  return reply as readonly (Buffer | null)[]
}

/** Returns how many of the keys exist. A key that is listed twice is counted twice. */
export async function countOf(names: readonly Buffer[], context: Context): Promise<number> {
  let count = 0
  await readMany(context, names, { withValues: false }, () => (count += 1))
  return count
}

export async function deleteKeys(names: readonly Buffer[], context: Context): Promise<Reply> {
  const results = await deleteMany(context, names)
  const failed = results.filter((end) => end instanceof QuorateError).map(failureOf)
  return failureOfSome(failed, results.length) ?? results.filter((end) => end === true).length
}

export const mset: CommandHandler = async (args, context, request) => {
  if (args.length % 2 !== 0) throw new CommandError(wrongArgumentCount('mset'))
  const { slice, database } = context.client
  const results = await inBatches(await keysBySlot(slice, request.keys, database), (some) =>
    startInSlices(slice, some, (group) => msetSlot(pieceOf(request, group), context).catch(errorReplyOf)),
  )
  return (
    failureOfSome(
      results.filter((result) => result instanceof ErrorReply),
      results.length,
    ) ?? OK
  )
}

/** Runs one slot's part of an MSET. Native writes are used where possible, because they share a request and programs do not. */
async function msetSlot({ request, keys }: Piece, context: Context): Promise<CommandReply> {
  const [, text = EMPTY_BUFFER] = request.args
  const { database, settings } = context.client
  const [key = EMPTY_BUFFER] = keys
  const isPinned = isPinnedDatabase(database) || isUnderLockPrefix(key, settings)
  if (request.keys.length > 1 || isPinned || exceedsRow(request)) {
    const command = prepareCommand(request, database, keys)
    return command instanceof ErrorReply ? command : runOne(context, programOf([command], context))
  }
  await context.cache.set(key, clientValueOf(storedValueOf(text)), unless(context.isAbandoned))
  return OK
}
