// Executes the plan for a MULTI and assembles the replies. Each slot commits at most once (docs/correctness.md, rule 32).
//
// WATCH of a missing key writes a hidden entry. Until the watch ends, DEL and EXPIRE of that key return 0, or 1 if the port had to repeat
// them after a lost answer. They make EXEC return null unless own-removals.ts answers them, as does a flush, which deletes the entry.
import {
  CommandError,
  ErrorReply,
  NULL_ARRAY,
  OK,
  PUBLISHED_BYTES_MAX,
  publishedBytesOf,
  type PublishedMessage,
  repliesTooLarge,
  type Reply,
  REPLY_BYTES_MAX,
  REPLY_VALUES_MAX,
  ReplySize,
  tooManyReplies,
} from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import { isolated, isolatedFailure } from '../cluster/failure-detector.ts'
import { checkSlots } from '../cluster/slots.ts'
import type { PortCommand, CommandExecutor, Context, KeyWithType, PortRequest } from '../context.ts'
import { causeOf } from '../protocol/error-causes.ts'
import { errorReplyOf, failureOfSome } from '../protocol/failure-of.ts'
import { inBatches, startInSlices } from '../keyspace/batches.ts'
import { nameOf } from '../keyspace/key-read.ts'
import { tryAgain } from '../keyspace/retry.ts'
import { newSeed, prepareCommand, type PreparedCommand } from '../programs/prepare.ts'
import { publishAll, runProgram } from '../programs/run-program.ts'
import { cacheScriptOf } from '../state/script-cache.ts'
import { type CommandReply, TranscodedReply } from '../protocol/reply.ts'
import { withoutOverwritten } from './placeholders.ts'
import { type CommandPart, type Plan, planOf, type Step, type Transaction, wavesOf } from './plan.ts'

/**
 * Resolves with the reply to EXEC.
 * @throws CommandError if a command needs several slots, and also QuorateError if the MULTI runs as a single transaction that fails.
 */
export async function executeMulti(
  requests: readonly PortRequest[],
  context: Context,
  executor: CommandExecutor,
): Promise<readonly CommandReply[] | typeof NULL_ARRAY> {
  const { slice, database, settings } = context.client
  const plan = await planOf(slice, requests, database, settings)
  for (const request of requests) {
    await slice.yieldIfOver()
    cacheScriptOf(request)
  }
  const execution = new Execution(context, executor)
  try {
    if (!(await execution.run(plan))) return NULL_ARRAY
  } finally {
    // Subscribers may read the keys, so the messages wait for the last slot's commit.
    await execution.publish()
  }
  return slice.map(requests, ({ definition }, commandIndex) =>
    mergeReplies(execution.repliesTo(commandIndex), definition),
  )
}

interface SentPart {
  readonly part: CommandPart
  readonly command: PreparedCommand
}

interface PartReply {
  readonly part: CommandPart
  readonly reply: CommandReply
}

/** Errors up to this size are kept even if the reply is too large, because they tell the client the outcome of a write. */
const SHORT_ERROR_BYTES = 1_024

class Execution {
  /** The messages of the committed slots. Each index is a position in the MULTI. */
  readonly #messages: PublishedMessage[] = []
  #messageBytes = 0
  readonly #context: Context
  readonly #executor: CommandExecutor
  /** Indexed by the command's position in the MULTI. */
  readonly #replies = new Map<number, PartReply[]>()
  readonly #overlays = new Map<CommandPart, Map<string, KeyWithType>>()
  /** The total size of the replies so far. */
  #bytes = 0
  #values = 0

  constructor(context: Context, executor: CommandExecutor) {
    this.#context = context
    this.#executor = executor
  }

  repliesTo(commandIndex: number): readonly PartReply[] {
    return this.#replies.get(commandIndex) ?? []
  }

  /** Resolves with false if a watched key has changed. */
  async run({ steps, trial, last }: Plan): Promise<boolean> {
    const { watched } = this.#context.client
    const transactions = steps.flatMap((step) => step.transactions)
    const [only = { slot: undefined, parts: [] }] = transactions
    const watchedKeys = [...watched.values()].map(({ key }) => key)
    if (watchedKeys.length > 0) {
      if (steps.length > 1)
        throw new CommandError(
          'ERR a transaction with WATCH cannot contain database-wide commands such as KEYS or FLUSHDB',
        )
      checkSlots([...transactions.flatMap(keysOf), ...watchedKeys])
      if (!(await this.#commitWhole(only))) return false
    } else if (steps.length === 1 && transactions.length === 1) await this.#commitWhole(only)
    else {
      if (trial !== null) await this.#commitTrial(trial, transactions)
      for (const step of steps) await this.#runStep(step, trial)
    }
    for (const part of last) await this.#runAlone(part, this.#context)
    return true
  }

  async #runStep({ transactions, wide }: Step, trial: Transaction | null): Promise<void> {
    const others = transactions.filter((one) => one !== trial)
    for (const wave of wavesOf(others, this.#context.client.settings))
      await inBatches(wave, (some) =>
        startInSlices(this.#context.client.slice, some, (one) => this.#commitOne(one)),
      )
    if (wide !== null) await this.#runAlone(wide, this.#wideContext(wide))
  }

  /** Commits `Plan.trial`. If its script uses several slots, the whole EXEC fails. */
  async #commitTrial(transaction: Transaction, all: readonly Transaction[]): Promise<void> {
    // If the script moved to the slot of another transaction, it would run before that slot's earlier commands.
    const declared = new Set(keysOf(transaction).map((key) => slotOf(key)))
    const isBound = all.some((one) => one !== transaction && one.slot !== undefined && declared.has(one.slot))
    try {
      await this.#commit(transaction, isBound)
    } catch (error) {
      const reply = errorReplyOf(error)
      if (causeOf(reply) === 'crossSlot') throw error
      this.#fail(transaction, reply)
    }
  }

  /**
   * Commits a MULTI that consists of a single transaction. A failure fails the whole EXEC, except for `tryAgain`, which becomes each
   * command's reply.
   */
  async #commitWhole(transaction: Transaction): Promise<boolean> {
    try {
      return await this.#commit(transaction)
    } catch (error) {
      if (!(error instanceof CommandError) || error.failure !== tryAgain) throw error
      this.#fail(transaction, tryAgain)
      return true
    }
  }

  /** Commits one of several transactions. If it fails, the error becomes the reply to each of its commands. */
  async #commitOne(transaction: Transaction): Promise<void> {
    const [first] = transaction.parts
    try {
      // One slot's share of a DEL or MSET is atomic by itself, and mostly needs no program.
      if (
        transaction.parts.length === 1 &&
        first?.positions !== undefined &&
        !first.request.definition?.isReadOnly
      )
        await this.#runAlone(first, inDatabase(this.#context, first))
      else await this.#commit(transaction)
    } catch (error) {
      this.#fail(transaction, errorReplyOf(error))
    }
  }

  /** With `isBound`, even a lone script must stay in the transaction's slot. */
  async #commit(transaction: Transaction, isBound = false): Promise<boolean> {
    const watched = [...this.#context.client.watched.values()]
    const { slice } = this.#context.client
    const prepared = await slice.map(transaction.parts, (part) => ({
      part,
      command: prepare(part, transaction),
    }))
    const sent = prepared.filter((one): one is SentPart => !(one.command instanceof ErrorReply))
    const result = await runProgram(this.#context, {
      key: watched[0]?.key ?? transaction.parts.find(({ keys }) => keys.length > 0)?.keys[0] ?? null,
      commands: sent.map(({ command }) => command),
      isTransaction: true,
      seed: newSeed(this.#context.runtime.random),
      settings: this.#context.client.settings,
      watched,
      // A lone script can use any one slot, as it can outside MULTI.
      mayChangeSlot:
        !isBound && watched.length === 0 && (transaction.slot === undefined || prepared.length === 1),
    })
    if (result.type === 'watchFailed') return false
    if (result.type === 'refused') throw result.error
    if (watched.length > 0) {
      const { client } = this.#context
      client.watched = withoutOverwritten(
        client.watched,
        sent.map(({ part }) => part),
        result.replies,
      )
    }
    for (const { part, command } of prepared)
      if (command instanceof ErrorReply) this.#record({ part, reply: command })
    await slice.map(sent, ({ part }, at) => {
      const reply = result.replies[at] ?? null
      if (isWide(part)) this.#addOverlay({ part, reply }, transaction)
      else this.#record({ part, reply: this.#limited(reply, part) })
    })
    for (const { commandIndex, message } of result.messages) {
      this.#messages.push({ commandIndex: sent[commandIndex]?.part.commandIndex ?? 0, message })
      this.#messageBytes += publishedBytesOf(message)
    }
    // The size limit applies per slot, so publish early to keep the messages of many slots from filling the memory.
    if (this.#messageBytes > PUBLISHED_BYTES_MAX) await this.publish()
    return true
  }

  /** Sends the messages of the committed slots, in the order of their commands. */
  publish(): Promise<void> {
    this.#messageBytes = 0
    return publishAll(
      this.#context,
      this.#messages.splice(0).toSorted((one, other) => one.commandIndex - other.commandIndex),
    )
  }

  async #runAlone(part: CommandPart, context: Context): Promise<void> {
    // The cast is safe: only subscription commands return port-specific replies, and MULTI refuses them.
    const reply = (await this.#executor(part.request, context)) as CommandReply
    // go-redis would send the transaction again if its first reply were CLUSTERDOWN.
    this.#record({ part, reply: reply === isolated ? isolatedFailure : this.#limited(reply, part) })
  }

  /** Adds a reply to the totals, or replaces it by an error if it does not fit. The command has already run. */
  #limited(reply: CommandReply, { request: { definition } }: CommandPart): CommandReply {
    // The limit on values protects the port from decoded ones, so a transcoded reply counts only by its size.
    const { bytes, values } =
      reply instanceof TranscodedReply ? { bytes: reply.contentBytes, values: 0 } : new ReplySize().add(reply)
    const isShort =
      typeof reply === 'number' || reply === OK || (reply instanceof ErrorReply && bytes < SHORT_ERROR_BYTES)
    if (isShort) return reply
    const hasRoom = this.#bytes + bytes <= REPLY_BYTES_MAX
    if (!hasRoom || this.#values + values > REPLY_VALUES_MAX) {
      const excess = hasRoom ? tooManyReplies : repliesTooLarge
      return definition?.fitsProgram && !definition.isReadOnly
        ? new ErrorReply(`${excess.text}; the command was executed`)
        : excess
    }
    this.#bytes += bytes
    this.#values += values
    return reply
  }

  /**
   * Records which of a transaction's keys existed at the point in the MULTI where a database-wide command, such as KEYS, was queued. That
   * command runs after the transaction commits, so the store would show it a later state of these keys.
   */
  #addOverlay({ part, reply }: PartReply, transaction: Transaction): void {
    const overlay = this.#overlays.get(part) ?? new Map<string, KeyWithType>()
    for (const key of ownKeysOf(transaction)) overlay.set(nameOf(key), { key, type: null })
    for (const [key, type] of Array.isArray(reply) ? (reply as [Buffer, Buffer | string][]) : [])
      overlay.set(nameOf(key), { key, type: type.toString() })
    this.#overlays.set(part, overlay)
  }

  #wideContext(part: CommandPart): Context {
    return { ...inDatabase(this.#context, part), overlay: this.#overlays.get(part) ?? new Map() }
  }

  #fail({ parts }: Transaction, reply: ErrorReply): void {
    for (const part of parts) if (!isWide(part)) this.#record({ part, reply })
  }

  #record(one: PartReply): void {
    const known = this.#replies.get(one.part.commandIndex)
    if (known === undefined) this.#replies.set(one.part.commandIndex, [one])
    else known.push(one)
  }
}

const isWide = ({ request }: CommandPart): boolean => request.definition?.databaseWide !== undefined

/** Returns the command for the slot's program, or its reply if it fails before that. */
function prepare(
  { request, database, keys: partKeys }: CommandPart,
  transaction: Transaction,
): PreparedCommand | ErrorReply {
  const { definition, args } = request
  if (definition?.databaseWide === undefined) {
    const command = prepareCommand(request, database, partKeys)
    const isMerged = definition?.split === 'values' && !(command instanceof ErrorReply)
    return isMerged ? { ...command, needsDecoding: true } : command
  }
  const keys = ownKeysOf(transaction)
  return {
    database: 0,
    argv: definition.databaseWide(keys, args, database),
    keys,
    script: null,
    isReadOnly: definition.isReadOnly === true,
    needsDecoding: true,
  }
}

const keysOf = ({ parts }: Transaction): Buffer[] => parts.flatMap(({ keys }) => keys)

const ownKeysOf = (transaction: Transaction): Buffer[] =>
  keysOf(transaction).filter((key) => slotOf(key) === transaction.slot)

const inDatabase = (context: Context, { database }: CommandPart): Context =>
  database === context.client.database ? context : { ...context, client: { ...context.client, database } }

/** Merges the per-slot replies of a split command into one reply. */
function mergeReplies(replies: readonly PartReply[], definition: PortCommand | undefined): CommandReply {
  const split = definition?.split
  if (split === undefined || replies.length === 1) return replies[0]?.reply ?? null
  const failed = replies.map(({ reply }) => reply).filter((reply) => reply instanceof ErrorReply)
  const failure = !definition?.isReadOnly ? failureOfSome(failed, replies.length) : (failed[0] ?? null)
  if (failure !== null) return failure
  if (split === 'ok') return OK
  if (split === 'count') return replies.reduce((sum, { reply }) => sum + Number(reply), 0)
  const values: Reply[] = []
  for (const { part, reply } of replies)
    for (const [at, position] of (part.positions ?? []).entries())
      values[position] = (reply as readonly Reply[])[at] ?? null
  return values
}
