// Groups the commands of a MULTI into one transaction per slot (decision 32). Planning does no reads or writes.
import { slotOf } from '@quorate/protocol'
import { parseDatabase, CommandError } from '../commands/arguments.ts'
import { type CommandExecutor, type Command, prefixOf } from '../context.ts'
import { groupBySlot } from '../cluster/slots.ts'

/** A command, or the part of a command that concerns one slot. */
export interface Part {
  /** The position of the command in the MULTI. */
  readonly commandIndex: number
  readonly command: readonly Buffer[]
  /** The prefix of the database that is selected at this position. */
  readonly prefix: Buffer
  /** The keys that this part uses, including the database prefix. */
  readonly keys: readonly Buffer[]
  /** For a part of a split command: the positions of its keys among all keys of the command. */
  readonly positions?: readonly number[]
}

/** The commands, or pieces of commands, that commit atomically, in command order. */
export interface Transaction {
  /** Undefined if no command in the transaction has a key. */
  readonly slot: number | undefined
  readonly parts: Part[]
}

/** Transactions that run concurrently, followed by an optional database-wide command (`wide`). */
export interface Step {
  readonly transactions: Transaction[]
  wide: Part | null
}

export interface Plan {
  /** Invariant: each slot has one transaction, in the step of its first command. */
  readonly steps: readonly Step[]
  /** Connection and server commands. They run after all commits, because a transaction may be retried and they must run only once. */
  readonly last: readonly Part[]
}

/**
 * A MULTI may have at most this many database-wide commands, such as KEYS, between commands on the same slot. The limit exists because each
 * of them adds a `Part` to that slot's transaction.
 */
const SPANNED_MAX = 16

type Definitions = Pick<CommandExecutor, 'keysOf' | 'definitionOf'>

/**
 * `prefix` is the key prefix of the database that is selected before the first command.
 * @throws CommandError
 */
export function planOf(
  commands: readonly (readonly Buffer[])[],
  prefix: Buffer,
  executor: Definitions,
): Plan {
  const planner = new MultiPlanner()
  const last: Part[] = []
  let selected = prefix
  for (const [commandIndex, command] of commands.entries()) {
    const definition = executor.definitionOf(command)
    const keys = storedKeys(selected, executor.keysOf(command))
    const part = { commandIndex, command, prefix: selected, keys }
    if (definition?.databaseWide !== undefined) planner.addWide(part)
    else if (keys.length > 0) for (const one of splitBySlot(part, definition)) planner.add(one)
    else if (definition?.pubsub === 'publish' || definition?.keys === 'counted') planner.addKeyless(part)
    else last.push(part)
    selected = prefixAfter(command, selected)
  }
  return { steps: planner.finish(), last }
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
  readonly #keyless: Part[] = []

  /** A command that cannot be split is assigned to the slot of its first key, and fails during execution if it uses another slot. */
  add(part: Part): void {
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

  addKeyless(part: Part): void {
    this.#keyless.push(part)
    if (this.#host !== null) this.#placeKeyless()
  }

  addWide(part: Part): void {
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

const storedKeys = (prefix: Buffer, names: readonly Buffer[]): readonly Buffer[] =>
  prefix.length === 0 ? names : names.map((name) => Buffer.concat([prefix, name]))

function splitBySlot(part: Part, definition: Command | undefined): readonly Part[] {
  const [name, ...args] = part.command
  const width = definition?.keys === 'every second' ? 2 : 1
  if (name === undefined || definition?.split === undefined || args.length % width !== 0) return [part]
  const groups = [...groupBySlot(part.keys.entries(), ([, key]) => key).values()]
  if (groups.length === 1) return [part]
  return groups.map((group) => ({
    ...part,
    command: [name, ...group.flatMap(([at]) => args.slice(at * width, (at + 1) * width))],
    keys: group.map(([, key]) => key),
    positions: group.map(([at]) => at),
  }))
}

/** Returns the database prefix in effect after this command. Only SELECT changes it. */
function prefixAfter([name, database]: readonly Buffer[], prefix: Buffer): Buffer {
  if (name?.toString('latin1').toLowerCase() !== 'select') return prefix
  try {
    return prefixOf(parseDatabase(database))
  } catch (error) {
    // The SELECT reports the error itself when it runs.
    if (error instanceof CommandError) return prefix
    throw error
  }
}
