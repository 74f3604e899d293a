// Executes the plan for a MULTI and assembles the replies. Each slot commits at most once (docs/correctness.md, rule 32).
import { QuorateError } from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import { inBatches } from '../keyspace/batches.ts'
import { CommandError } from '../commands/arguments.ts'
import type { CommandExecutor, Command, Context } from '../context.ts'
import { failureOf, failureOfSome } from '../dispatch/failure-of.ts'
import { nameOf } from '../keyspace/key-read.ts'
import {
  bytesOf,
  ErrorReply,
  NULL_ARRAY,
  OK,
  MapReply,
  type Reply,
  REPLY_BYTES_MAX,
  StatusReply,
} from '../protocol/reply.ts'
import { tryAgain } from '../keyspace/retry.ts'
import { checkSlots } from '../cluster/slots.ts'
import { atomically } from './atomically.ts'
import { type Part, type Plan, planOf, type Transaction } from './plan.ts'

/** The maximum number of array elements across all replies. Even an empty element takes memory and time to encode. */
const VALUES_MAX = 1_048_576

const tooManyBytes = new ErrorReply(`ERR the replies exceed ${REPLY_BYTES_MAX} bytes in total`)
const tooManyValues = new ErrorReply(`ERR the replies exceed ${VALUES_MAX} values in total`)

/**
 * Resolves with the reply to EXEC.
 * @throws CommandError or QuorateError if the MULTI runs as a single transaction and that transaction fails.
 */
export async function executeMulti(
  commands: readonly (readonly Buffer[])[],
  context: Context,
  executor: CommandExecutor,
): Promise<Reply> {
  const plan = planOf(commands, context.client.prefix, executor)
  for (const command of commands) {
    const prepare = executor.definitionOf(command)?.prepare
    if (prepare === undefined) continue
    await context.client.slice.yieldIfOver()
    prepare(command.slice(1))
  }
  const execution = new Execution(context, executor)
  if (!(await execution.run(plan))) return NULL_ARRAY
  return commands.map((command, commandIndex) =>
    mergeReplies(execution.repliesTo(commandIndex), executor.definitionOf(command)),
  )
}

interface PartReply {
  readonly part: Part
  readonly reply: Reply
}

class Execution {
  readonly #context: Context
  readonly #executor: CommandExecutor
  /** Indexed by the command's position in the MULTI. */
  readonly #replies = new Map<number, PartReply[]>()
  readonly #overlays = new Map<Part, Map<string, Buffer | null>>()
  /** The total size of the replies so far, including replies from transactions that have not committed yet. */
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
  async run({ steps, last }: Plan): Promise<boolean> {
    const { watched } = this.#context.client
    const transactions = steps.flatMap((step) => step.transactions)
    const [only = { slot: undefined, parts: [] }] = transactions
    const watchedKeys = [...watched.values()].map(({ key }) => key)
    const [watchedKey] = watchedKeys
    if (watchedKey !== undefined) {
      if (steps.length > 1)
        throw new CommandError(
          'ERR a transaction with WATCH cannot contain database-wide commands such as KEYS or FLUSHDB',
        )
      checkSlots([...transactions.flatMap(keysOf), ...watchedKeys])
      if (!(await this.#commitWhole(only, slotOf(watchedKey)))) return false
    } else if (steps.length === 1 && transactions.length === 1)
      await this.#commitWhole(only, boundSlotOf(only))
    else
      for (const step of steps) {
        await inBatches(step.transactions, (some) => Promise.all(some.map((one) => this.#commitOne(one))))
        if (step.wide !== null) await this.#runAlone(step.wide, this.#wideContext(step.wide))
      }
    for (const part of last) await this.#runAlone(part, this.#context)
    return true
  }

  /**
   * Commits a MULTI that consists of a single transaction. A failure fails the whole EXEC, except for TRYAGAIN, which becomes each
   * command's reply.
   */
  async #commitWhole(transaction: Transaction, slot: number | undefined): Promise<boolean> {
    try {
      return await this.#commit(transaction, slot)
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
      // If the transaction consists only of one slot's keys of a DEL or MSET, run that command directly. It is already atomic, and this
      // avoids conflicts with concurrent writers.
      if (
        transaction.parts.length === 1 &&
        first?.positions !== undefined &&
        this.#definitionOf(first)?.split?.writes === true
      )
        await this.#runAlone(first, inDatabase(this.#context, first))
      else await this.#commit(transaction, boundSlotOf(transaction))
    } catch (error) {
      if (error instanceof CommandError) this.#fail(transaction, error.failure)
      else if (error instanceof QuorateError) this.#fail(transaction, failureOf(error))
      else throw error
    }
  }

  async #commit(transaction: Transaction, slot: number | undefined): Promise<boolean> {
    let [ownBytes, ownValues] = [0, 0]
    const forget = (): void => {
      this.#bytes -= ownBytes
      this.#values -= ownValues
      ownBytes = 0
      ownValues = 0
    }
    const run = async (context: Context): Promise<PartReply[]> => {
      forget()
      const replies: PartReply[] = []
      for (const part of transaction.parts) {
        const reply = await this.#runPart(part, transaction, inDatabase(context, part))
        const [bytes, values] = [bytesOf(reply), valuesOf(reply)]
        const excess = this.#count(bytes, values)
        if (excess !== null) throw new CommandError(excess)
        ownBytes += bytes
        ownValues += values
        replies.push({ part, reply })
      }
      return replies
    }
    try {
      const replies = await atomically(this.#context, run, { watched: this.#context.client.watched, slot })
      for (const one of replies ?? [])
        if (this.#definitionOf(one.part)?.databaseWide === undefined) this.#record(one)
        else this.#addOverlay(one, transaction)
      return replies !== null
    } catch (error) {
      forget()
      throw error
    }
  }

  #runPart(part: Part, transaction: Transaction, context: Context): Promise<Reply> {
    if (context.publishes !== undefined) context.publishes.commandIndex = part.commandIndex
    const wide = this.#definitionOf(part)?.databaseWide
    if (wide === undefined) return this.#executor.run(part.command, context)
    return wide(ownKeysOf(transaction), part.command.slice(1), context)
  }

  async #runAlone(part: Part, context: Context): Promise<void> {
    const reply = await this.#executor.run(part.command, context)
    // Writes reply with a number, a status or an error. Such replies are exempt from the size limit, because the write has already
    // happened.
    const isShort = typeof reply === 'number' || reply instanceof StatusReply || reply instanceof ErrorReply
    this.#record({ part, reply: isShort ? reply : (this.#count(bytesOf(reply), valuesOf(reply)) ?? reply) })
  }

  /** Adds a reply to the running totals. If that would exceed a limit, returns the error and adds nothing. */
  #count(bytes: number, values: number): ErrorReply | null {
    if (this.#bytes + bytes > REPLY_BYTES_MAX) return tooManyBytes
    if (this.#values + values > VALUES_MAX) return tooManyValues
    this.#bytes += bytes
    this.#values += values
    return null
  }

  /**
   * Records which of a transaction's keys existed at the point in the MULTI where a database-wide command, such as KEYS, was queued. That
   * command runs after the transaction commits, so the store would show it a later state of these keys.
   */
  #addOverlay({ part, reply }: PartReply, transaction: Transaction): void {
    const overlay = this.#overlays.get(part) ?? new Map<string, Buffer | null>()
    for (const key of ownKeysOf(transaction)) overlay.set(nameOf(key), null)
    for (const key of reply as readonly Buffer[]) overlay.set(nameOf(key), key)
    this.#overlays.set(part, overlay)
  }

  #wideContext(part: Part): Context {
    return { ...inDatabase(this.#context, part), overlay: this.#overlays.get(part) ?? new Map() }
  }

  #fail({ parts }: Transaction, reply: ErrorReply): void {
    for (const part of parts)
      if (this.#definitionOf(part)?.databaseWide === undefined) this.#record({ part, reply })
  }

  #record(one: PartReply): void {
    const known = this.#replies.get(one.part.commandIndex)
    if (known === undefined) this.#replies.set(one.part.commandIndex, [one])
    else known.push(one)
  }

  #definitionOf({ command }: Part): Command | undefined {
    return this.#executor.definitionOf(command)
  }
}

function valuesOf(reply: Reply): number {
  const inner =
    reply instanceof MapReply ? reply.entries : Array.isArray(reply) ? (reply as readonly Reply[]) : []
  return inner.reduce<number>((sum, each) => sum + 1 + valuesOf(each), 0)
}

const keysOf = ({ parts }: Transaction): Buffer[] => parts.flatMap(({ keys }) => keys)

const ownKeysOf = (transaction: Transaction): Buffer[] =>
  keysOf(transaction).filter((key) => slotOf(key) === transaction.slot)

/** A transaction with a single command is not bound to a slot, so that a lone script can use any one slot, as it can outside MULTI. */
const boundSlotOf = ({ slot, parts }: Transaction): number | undefined =>
  parts.length > 1 ? slot : undefined

const inDatabase = (context: Context, { prefix }: Part): Context =>
  prefix === context.client.prefix ? context : { ...context, client: { ...context.client, prefix } }

/** Merges the per-slot replies of a split command into one reply. */
function mergeReplies(replies: readonly PartReply[], definition: Command | undefined): Reply {
  const split = definition?.split
  if (split === undefined || replies.length === 1) return replies[0]?.reply ?? null
  const failed = replies.map(({ reply }) => reply).filter((reply) => reply instanceof ErrorReply)
  const failure = split.writes ? failureOfSome(failed, replies.length) : (failed[0] ?? null)
  if (failure !== null) return failure
  if (split.reply === 'ok') return OK
  if (split.reply === 'count') return replies.reduce((sum, { reply }) => sum + Number(reply), 0)
  const values: Reply[] = []
  for (const { part, reply } of replies)
    for (const [at, position] of (part.positions ?? []).entries())
      values[position] = (reply as readonly Reply[])[at] ?? null
  return values
}
