// Runs a program at the port, as an optimistic transaction that is retried if other clients write its keys meanwhile (decision 32). It
// serves clusters that are too old for programs, and programs on strings that are too large for a leader.
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises'
import type { Change, OperationOptions, Transacted } from '@quorate/client'
import { bufferOf, isString, type ProgramOutcome, type ProgramReply, ReplySize } from '@quorate/commands'
import { type Effect, isCollectionKey, slotOf, valueLength } from '@quorate/protocol'
import type { Context } from '../context.ts'
import {
  isConsistentSnapshot,
  type KeyRead,
  type KeyReads,
  nameOf,
  readSnapshot,
} from '../keyspace/key-read.ts'
import { writePinned } from '../keyspace/pinned-writes.ts'
import { CONFLICT, retryOnConflict } from '../keyspace/retry.ts'
import type { Store } from '../keyspace/store.ts'
import { FallbackHost } from './fallback-host.ts'
import { onlyReads, type PortProgram, withScripts } from './prepare.ts'
import { portRunner } from './script-cache.ts'
import { FallbackLimitError, TransactionMemory } from './transaction-memory.ts'

const PAUSE_MS_MAX = 32
/** A reply larger than this (1 MiB) is built only after earlier replies are sent, because a pipeline runs up to 256 programs at once. */
const PIPELINED_BYTES = 1_048_576
/** The limit on the total work of one attempt (about ten seconds). The program runs again after each wrong guess. */
const REPEATED_WORK_MAX = 10_000_000
/** After this many fetches, the declared keys are fetched too. A script may stop at each key that seems to be missing. */
const FETCHES_BEFORE_DECLARED = 2

/** Signals that the reply is too large to build until the pipeline's earlier replies are sent. The attempt has changed nothing. */
const LONG_REPLY: unique symbol = Symbol('long reply')

/**
 * Runs the program at the port. Resolves with null, without changing anything, if it uses a collection and so must run at a leader.
 * @throws CommandError if the program had no effect, or QuorateError.
 */
export async function runInFallback(context: Context, program: PortProgram): Promise<ProgramReply | null> {
  const run = (): Promise<ProgramReply | null | typeof LONG_REPLY> =>
    new FallbackTransaction(context, program).run()
  const reply = await (program.key === null || onlyReads(program)
    ? run()
    : context.keyMutex.runExclusive(program.key, run))
  if (reply !== LONG_REPLY) return reply
  // The key's mutex is free by now, so this wait cannot block an earlier command that needs it.
  await program.earlierAnswered?.()
  return runInFallback(context, { ...program, earlierAnswered: undefined })
}

interface FinishedRun extends ProgramOutcome<ProgramReply> {
  readonly host: FallbackHost
}

class FallbackTransaction {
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

  run(): Promise<ProgramReply | null | typeof LONG_REPLY> {
    return retryOnConflict(this.#context.now, (conflicts) => this.#attempt(conflicts)).finally(() =>
      this.#memory.release(),
    )
  }

  async #attempt(conflicts: number): Promise<ProgramReply | null | typeof LONG_REPLY | typeof CONFLICT> {
    const { cache } = this.#context
    const finished = await this.#runWithoutGuesses()
    if (finished === null || finished === LONG_REPLY) return finished
    const { host, reply, effects } = finished
    if (reply.type === 'watchFailed') return reply
    if (effects.some(writesCollection)) return null
    // Validate the reads even if the program failed, because inconsistent reads may have caused the error. A run without writes is
    // validated without a log entry, so that it works with read-only tokens.
    if (effects.length === 0) {
      if (await this.#sawOneMoment(host)) return reply
    } else {
      if (await commit(cache, host.changesOf(effects))) return reply
      await pause(Math.random() * Math.min(2 ** conflicts, PAUSE_MS_MAX))
    }
    // The next attempt reads from this snapshot, so a program that only reads finishes no matter how often other clients write.
    const snapshot = await readSnapshot(cache, [...host.used.values()], { earlier: this.#reads })
    this.#reads.clear()
    this.#memory.release()
    await this.#remember(snapshot)
    return CONFLICT
  }

  /** Repeats the run until it makes no wrong guess. Resolves with null if the program reads the pages of a collection. */
  async #runWithoutGuesses(): Promise<FinishedRun | null | typeof LONG_REPLY> {
    let work = 0
    for (let fetches = 0; work < REPEATED_WORK_MAX; fetches += 1) {
      const finished = await this.#runOnce()
      if (finished === LONG_REPLY) return finished
      const { host } = finished
      if (host.guessedKeys.some((key) => isCollectionKey(key))) return null
      if (await this.#confirmGuesses(host)) return finished
      if (fetches > 0) work += finished.work
      if (fetches === FETCHES_BEFORE_DECLARED) await this.#fetchDeclared(host.slot)
    }
    throw new FallbackLimitError(
      'ERR the script reads too many keys that it does not declare; nothing was done',
    )
  }

  async #runOnce(): Promise<FinishedRun | typeof LONG_REPLY> {
    const { client, now } = this.#context
    // The check and the run are one synchronous step. Otherwise all programs of a pipeline would pass the check before the first one ran.
    while (client.slice.isOver()) await nextTurn()
    const host = new FallbackHost(this.#program.key, now(), this.#reads, this.#receivers)
    const run = portRunner.runAtPort(withScripts(this.#program), host)
    let step = run.next()
    for (; step.done !== true; step = run.next()) {
      do await nextTurn()
      while (client.slice.isOver())
    }
    const { reply, effects } = step.value
    const replyBytes = reply.type === 'ran' ? new ReplySize().add(reply.replies).bytes : 0
    if (this.#program.earlierAnswered !== undefined && replyBytes > PIPELINED_BYTES) return LONG_REPLY
    // Account for the reply under the empty name, which no key can have.
    this.#memory.hold('', replyBytes)
    for (const effect of effects)
      if (effect.op === 'put') this.#memory.hold(nameOf(bufferOf(effect.key)), valueLength(effect.value))
    return { ...step.value, host }
  }

  /** Looks up all that the run had to guess. Resolves with true if every guess was right. */
  async #confirmGuesses({ guessedKeys, guessedChannels }: FallbackHost): Promise<boolean> {
    const { cache, subscriber } = this.#context
    const reads = await readSnapshot(cache, guessedKeys)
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

  async #fetchDeclared(slot: number): Promise<void> {
    const declared = this.#program.commands.flatMap(({ script, keys }) => (script === null ? [] : keys))
    const unread = declared.filter((key) => slotOf(key) === slot && !this.#reads.has(nameOf(key)))
    await this.#remember(await readSnapshot(this.#context.cache, unread))
  }

  /** Resolves with true if all keys that the run has read had these values at a single point in time. */
  async #sawOneMoment({ used }: FallbackHost): Promise<boolean> {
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

const writesCollection = (effect: Effect): boolean =>
  isCollectionKey(effect.key) || (effect.op === 'put' && !isString(effect.value))

/** Resolves with false if a condition failed. The caller must not retry after an error, because the outcome may be unknown. */
async function commit(cache: Store, changes: readonly Change[]): Promise<boolean> {
  const write = (options?: OperationOptions): Promise<Transacted> => cache.transact(changes, options)
  const lock = changes.find((one) => one.op === 'set' && one.evict === false)
  const { applied } = await (lock === undefined ? write() : writePinned(cache, lock.key as Buffer, write))
  return applied
}
