// Runs a program that writes nothing at the port, on linearizable reads of its keys (docs/internals/redis-port.md, "Runs at the port").
//
// A huge read of strings runs at the port. Unlike a program at a leader, it can meet conflicts and give up.
//
// A run guesses that unread keys are missing, reads them, and is repeated. A script without keys leaves for a leader at its first key.
import { CommandError, type ProgramOutcome, ReplySize } from '@quorate/redis-commands'
import { isCollectionKey, type ProgramReply, slotOf } from '@quorate/protocol'
import type { Context } from '../context.ts'
import {
  isConsistentSnapshot,
  type KeyRead,
  type KeyReads,
  nameOf,
  readSnapshot,
} from '../keyspace/key-read.ts'
import { CONFLICT, retryOnConflict } from '../keyspace/retry.ts'
import { type PortProgramReply, withCauses } from './decode-reply.ts'
import { PortHost } from './port-host.ts'
import { type PortProgram, type PreparedCommand, withScripts } from './prepare.ts'
import { reportProgram } from '../state/command-work.ts'
import { unwantedRead } from '../protocol/failure-of.ts'
import { portRunner } from '../state/script-cache.ts'
import { PortLimitError, TransactionMemory } from '../state/transaction-memory.ts'

/** A reply larger than this (1 MiB) is built only after earlier replies are sent, because a pipeline runs up to 256 programs at once. */
const PIPELINED_BYTES = 1_048_576
/** The limit on the total work of one attempt (about ten seconds). The program runs again after each wrong guess. */
const REPEATED_WORK_MAX = 10_000_000
/** After this many fetches, the declared keys are fetched too. A script may stop at each key that seems to be missing. */
const FETCHES_BEFORE_DECLARED = 2

/** Signals that the reply is too large to build until the pipeline's earlier replies are sent. The attempt has changed nothing. */
const LONG_REPLY: unique symbol = Symbol('long reply')
/** Signals that the program writes, or reads the pages of a collection or the deadlines of fields. */
const NEEDS_LEADER: unique symbol = Symbol('needs leader')

type Signal = typeof LONG_REPLY | typeof NEEDS_LEADER

/** Resolves with null if the program needs a leader, or has a slot and is too large here too. */
export async function readAtPort(context: Context, program: PortProgram): Promise<PortProgramReply | null> {
  const reply = await new PortRun(context, program).run().catch((error: unknown) => {
    if (error instanceof PortLimitError && program.key !== null) return null
    throw error
  })
  if (reply === null || reply === NEEDS_LEADER) return null
  if (reply !== LONG_REPLY) return withCauses(reply, program.commands)
  await program.earlierAnswered?.()
  return readAtPort(context, { ...program, earlierAnswered: undefined })
}

/** Returns the reply that a program without scripts would have if none of its keys existed. Its effects are dropped. */
export function runOnMissingKeys(context: Context, program: PortProgram): ProgramReply {
  const run = portRunner.runAtPort(
    withScripts(program),
    new PortHost(context, program.key, new Map(), new Map()),
  )
  let step = run.next()
  while (step.done !== true) step = run.next()
  return step.value.reply
}

interface FinishedRun extends ProgramOutcome<ProgramReply> {
  readonly host: PortHost
}

class PortRun {
  readonly #context: Context
  readonly #program: PortProgram
  readonly #memory: TransactionMemory
  readonly #reads = new Map<string, KeyRead>()
  readonly #receivers = new Map<string, number>()

  constructor(context: Context, program: PortProgram) {
    this.#context = context
    this.#program = program
    this.#memory = new TransactionMemory(context.client.heldBytes)
  }

  run(): Promise<ProgramReply | Signal> {
    return retryOnConflict(this.#context.now, () => this.#attempt()).finally(() => this.#memory.release())
  }

  async #attempt(): Promise<ProgramReply | Signal | typeof CONFLICT> {
    const finished = await this.#runWithoutGuesses()
    if (finished === NEEDS_LEADER || finished === LONG_REPLY) return finished
    const { host, reply, effects } = finished
    if (reply.type === 'watchFailed') return reply
    if (effects.length > 0) return NEEDS_LEADER
    // Validate the reads even if the program failed, because inconsistent reads may have caused the error.
    if (await this.#sawOneMoment(host)) return reply
    // The next attempt reads from this snapshot, so the program finishes no matter how often other clients write.
    const snapshot = await readSnapshot(this.#context, [...host.used.values()], { earlier: this.#reads })
    this.#reads.clear()
    this.#memory.release()
    await this.#remember(snapshot)
    return CONFLICT
  }

  /** Repeats the run until it makes no wrong guess. */
  async #runWithoutGuesses(): Promise<FinishedRun | Signal> {
    let work = 0
    // These commands read all their keys, so a first run on guesses would be wasted.
    await this.#fetchDeclared(({ script, isReadOnly }) => script === null && isReadOnly)
    for (let fetches = 0; work < REPEATED_WORK_MAX; fetches += 1) {
      const finished = await this.#runOnce()
      if (finished === LONG_REPLY) return finished
      const { host } = finished
      if (host.hasReadFieldDeadlines || host.guessedKeys.some((key) => isCollectionKey(key)))
        return NEEDS_LEADER
      if (await this.#confirmGuesses(host)) return finished
      if (fetches > 0) work += finished.work
      if (fetches === FETCHES_BEFORE_DECLARED) await this.#fetchDeclared(({ script }) => script !== null)
    }
    throw new PortLimitError('ERR the script reads too many keys that it does not declare; nothing was done')
  }

  async #runOnce(): Promise<FinishedRun | typeof LONG_REPLY> {
    const { client } = this.#context
    const { clock } = this.#context.runtime
    // The check and the run are one synchronous step. Otherwise all programs of a pipeline would pass the check before the first one ran.
    while (client.slice.isOver()) await client.slice.next()
    if (this.#context.isUnwanted?.() === true) throw new CommandError(unwantedRead)
    const host = new PortHost(this.#context, this.#program.key, this.#reads, this.#receivers)
    const run = portRunner.runAtPort(withScripts(this.#program), host)
    let workMs = 0
    const next = (): ReturnType<typeof run.next> => {
      const startedAt = clock.monotonicMs()
      const taken = run.next()
      workMs += clock.monotonicMs() - startedAt
      return taken
    }
    let step = next()
    for (; step.done !== true; step = next()) await client.slice.next()
    const { reply } = step.value
    reportProgram(
      this.#program.commands,
      client.work,
      workMs * 1_000,
      reply.type === 'ran' ? reply.replies.length : 0,
    )
    const replyBytes = reply.type === 'ran' ? new ReplySize().add(reply.replies).bytes : 0
    if (this.#program.earlierAnswered !== undefined && replyBytes > PIPELINED_BYTES) return LONG_REPLY
    // Account for the reply under the empty name, which no key can have.
    this.#memory.hold('', replyBytes)
    return { ...step.value, host }
  }

  /** Looks up all that the run had to guess. Resolves with true if every guess was right. */
  async #confirmGuesses({ guessedKeys, guessedChannels }: PortHost): Promise<boolean> {
    const { subscriber } = this.#context
    const reads = await readSnapshot(this.#context, guessedKeys)
    await this.#remember(reads)
    if ([...reads.values()].some(({ version }) => version > 0)) return false
    let isRight = true
    for (const [name, message] of guessedChannels) {
      const receivers = await subscriber.client.countReceivers(message)
      this.#receivers.set(name, receivers)
      isRight &&= receivers === 0
    }
    return isRight
  }

  async #fetchDeclared(isWanted: (command: PreparedCommand) => boolean): Promise<void> {
    const { key: first, commands } = this.#program
    if (first === null) return
    const slot = slotOf(first)
    const unread = new Map<string, Buffer>()
    await this.#context.client.slice.forEach(commands.filter(isWanted), ({ keys }) => {
      for (const key of keys) {
        const name = nameOf(key)
        // A read of a reserved key would fail the whole call, and not only its command.
        if (!this.#reads.has(name) && slotOf(key) === slot && !isCollectionKey(key)) unread.set(name, key)
      }
    })
    await this.#remember(await readSnapshot(this.#context, [...unread.values()]))
  }

  /** Resolves with true if all keys that the run has read had these values at a single point in time. */
  async #sawOneMoment({ used }: PortHost): Promise<boolean> {
    const { slice } = this.#context.client
    const reads: KeyRead[] = []
    await slice.forEach(used.keys(), (name) => {
      const read = this.#reads.get(name)
      if (read !== undefined) reads.push(read)
    })
    const isConsistent = isConsistentSnapshot(reads)
    await slice.yieldIfOver()
    return isConsistent
  }

  /** Yields to the event loop, because a transaction may read half a million keys. */
  #remember(reads: KeyReads): Promise<void> {
    return this.#context.client.slice.forEach(reads, ([name, read]) => {
      this.#memory.hold(name, read.bytes)
      this.#reads.set(name, read)
    })
  }
}
