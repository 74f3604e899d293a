// Groups the commands of a MULTI into one transaction per slot (decision 32). Planning does no reads or writes.
//
// If a command names keys of several slots and cannot be split, EXEC fails with CROSSSLOT and no command runs. The same holds for a
// script that declares keys of several slots and uses more than one slot. Such a script may leave the other keys unused, but then all
// such scripts of the MULTI must begin with keys of one slot, and come before any KEYS or FLUSHDB. It must use the slot of its first key
// if other commands of the MULTI use one of its slots. A script that reaches another slot only through an undeclared key fails alone.
//
// KEYS, SCAN, DBSIZE, RANDOMKEY and flushes see the commands before them, and split no slot's commit. Commands about the connection or
// the server, such as CLIENT SETNAME and TIME, run after the commit. Each slot is one commit, so two slots that both write and push have
// no order.
//
// In a `MULTI` of several databases, a script without a declared key runs in the slot of the first command that has one.
import {
  CommandError,
  type CommandSettings,
  crossSlot,
  defaultCommandSettings,
  parseCopy,
} from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import { checkSlots, commonSlotOf } from '../cluster/slots.ts'
import type { PortRequest } from '../context.ts'
import { type Piece, splitBySlot } from '../keyspace/split.ts'
import type { TimeSlice } from '../state/time-slice.ts'
import { databaseAfter } from '../tracking/key-uses.ts'

/** A command, or the part of a command that concerns one slot. */
export interface CommandPart extends Piece {
  /** The position of the command in the MULTI. */
  readonly commandIndex: number
  /** The database that is selected at this position. */
  readonly database: number
}

/** The commands, or pieces of commands, that commit atomically, in command order. */
export interface Transaction {
  /** Undefined if no command in the transaction has a key. */
  readonly slot: number | undefined
  readonly parts: CommandPart[]
}

/** Transactions that run concurrently unless they push (`wavesOf`), followed by an optional database-wide command (`wide`). */
export interface Step {
  readonly transactions: Transaction[]
  wide: CommandPart | null
}

export interface Plan {
  /** Invariant: each slot has one transaction, in the step of its first command. */
  readonly steps: readonly Step[]
  /**
   * The transaction with a script that declares keys of several slots. Only the run shows whether the script uses them, so this transaction
   * commits before all others. Invariant: it belongs to the first step.
   */
  readonly trial: Transaction | null
  /** Connection and server commands. They run after all commits, because a transaction may be retried and they must run only once. */
  readonly last: readonly CommandPart[]
}

/**
 * A MULTI may have at most this many database-wide commands, such as KEYS, between commands on the same slot. The limit exists because each
 * of them adds a `CommandPart` to that slot's transaction.
 */
const SPANNED_MAX = 16
/** The number of values of `PortCommand.pushRank`, including 0. */
const RANKS = 3

/**
 * `selected` is the database before the first command.
 * @throws CommandError if a command needs several slots. The other commands must not run then, because the client relies on all of them.
 */
export async function planOf(
  slice: TimeSlice,
  requests: readonly PortRequest[],
  selected: number,
  settings: CommandSettings = defaultCommandSettings,
): Promise<Plan> {
  const planner = new MultiPlanner()
  const last: CommandPart[] = []
  let database = selected
  await slice.map(requests, (request, commandIndex) => {
    const { definition } = request
    for (const piece of splitBySlot(request, database)) {
      const part = {
        request: piece.request,
        keys: piece.keys,
        positions: piece.positions,
        commandIndex,
        database,
      }
      if (definition?.script === undefined) checkSlots(usedKeysOf(part, settings))
      if (definition?.databaseWide !== undefined) planner.addWide(part)
      else if (part.keys.length > 0) planner.add(part)
      else if (joinsTransaction(request)) planner.addKeyless(part)
      else last.push(part)
    }
    if (request.name === 'select') database = databaseAfter(request.args[0], database, settings)
  })
  const steps = planner.finish()
  return { steps, trial: trialOf(steps), last }
}

/** Returns true if the command runs in a program even without keys. A blocking command would otherwise take the path on which it waits. */
const joinsTransaction = ({ definition }: PortRequest): boolean =>
  definition?.pubsub === 'publish' || definition?.script !== undefined || definition?.mayBlock !== undefined

function usedKeysOf(
  { request: { definition, args }, keys, database }: CommandPart,
  settings: CommandSettings,
): readonly Buffer[] {
  if (definition?.crossesDatabases !== true) return keys
  try {
    const { source, target } = parseCopy(args, database, settings)
    return [source, target]
  } catch (error) {
    // The COPY reports the error itself when it runs.
    if (error instanceof CommandError) return keys
    throw error
  }
}

/** Refuses a trial that could not run first, because a commit before it could not be undone. */
function trialOf(steps: readonly Step[]): Transaction | null {
  const [trial, second] = steps
    .flatMap(({ transactions }) => transactions)
    .filter(({ parts }) => parts.some(({ keys }) => keys.length > 1 && commonSlotOf(keys) === null))
  if (trial === undefined) return null
  if (second !== undefined || steps[0]?.transactions.includes(trial) !== true)
    throw new CommandError(crossSlot)
  return trial
}

/**
 * Groups transactions into waves, which commit one after the other. As in a pipeline, a push comes after the writes of a lower rank. Of two
 * slots with equal pushes, one that also has such writes comes first. In standalone mode, the databases commit in the order of their
 * commands, unless the MULTI returns to a database.
 */
export function wavesOf(
  transactions: readonly Transaction[],
  { isStandalone }: CommandSettings = defaultCommandSettings,
): Transaction[][] {
  if (isStandalone && areConsecutive(transactions)) return transactions.map((one) => [one])
  const waves: Transaction[][] = []
  for (const transaction of transactions) {
    const ranks = new Set<number>()
    for (const {
      request: { definition },
    } of transaction.parts)
      if (definition?.fitsProgram && !definition.isReadOnly) ranks.add(definition.pushRank ?? 0)
    const wave = ranks.size === 0 ? 0 : RANKS * Math.max(...ranks) + Math.min(...ranks)
    waves[wave] ??= []
    waves[wave].push(transaction)
  }
  return Object.values(waves)
}

/** Returns true if each transaction's commands on keys all come before those of the next transaction. */
function areConsecutive(transactions: readonly Transaction[]): boolean {
  const indexes = transactions.flatMap(({ parts }) =>
    parts.filter(({ keys }) => keys.length > 0).map(({ commandIndex }) => commandIndex),
  )
  return indexes.every((index, at) => index >= (indexes[at - 1] ?? 0))
}

class MultiPlanner {
  #step: Step = { transactions: [], wide: null }
  readonly #steps: Step[] = [this.#step]
  /** The transaction of each slot, with the indexes of the first and latest steps that use it. */
  readonly #slots = new Map<
    number,
    { readonly transaction: Transaction; readonly firstStep: number; step: number }
  >()
  /**
   * PUBLISH commands and keyless scripts have no slot, so they are added to the current step's first transaction, `#host`. Until the step
   * has a transaction, they are collected in `#keyless`.
   */
  #host: Transaction | null = null
  readonly #keyless: CommandPart[] = []

  /** A script that declares keys of several slots is assigned to the slot of its first key. */
  add(part: CommandPart): void {
    const slot = slotOf(part.keys[0] ?? Buffer.alloc(0))
    const step = this.#steps.length - 1
    const known = this.#slots.get(slot) ?? { transaction: this.#begin(slot), firstStep: step, step }
    if (step - known.firstStep > SPANNED_MAX)
      throw new CommandError(
        `ERR at most ${SPANNED_MAX} database-wide commands (such as KEYS) are allowed between commands on the same slot; nothing was done`,
      )
    const { transaction } = known
    for (const { wide } of this.#steps.slice(known.step, step))
      if (wide !== null) transaction.parts.push(wide)
    known.step = step
    this.#slots.set(slot, known)
    this.#host ??= transaction
    this.#placeKeyless()
    transaction.parts.push(part)
  }

  addKeyless(part: CommandPart): void {
    this.#keyless.push(part)
    if (this.#host !== null) this.#placeKeyless()
  }

  addWide(part: CommandPart): void {
    this.#placeKeyless()
    this.#step.wide = part
    this.#step = { transactions: [], wide: null }
    this.#steps.push(this.#step)
    this.#host = null
  }

  finish(): readonly Step[] {
    this.#placeKeyless()
    return this.#steps
  }

  #begin(slot?: number): Transaction {
    const transaction = { slot, parts: [] }
    this.#step.transactions.push(transaction)
    return transaction
  }

  #placeKeyless(): void {
    for (const part of this.#keyless.splice(0)) (this.#host ??= this.#begin()).parts.push(part)
  }
}
