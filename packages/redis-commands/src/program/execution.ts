// One run of a program, from the check of its watched keys to its effects.
import { type LuaEngine, scriptLimits, WAITS, WorkBudget } from '@quorate/lua'
import {
  defaultCommandSettings,
  ErrorReply,
  type LargeProgramLimits,
  type ProgramBody,
  type ProgramCommand,
  programLimits,
  type ProgramReply,
  type PublishedMessage,
  type Reply,
  slotOf,
} from '@quorate/protocol'
import { EMPTY_BUFFER, unsupported } from '../arguments.ts'
import { addInOnePass, sharedAdditions } from './additions.ts'
import { acceptsCount, type CommandContext, fullNameOf, keysIn } from '../command.ts'
import { storedKey } from '../databases.ts'
import { Draft } from '../draft.ts'
import {
  CommandError,
  crossDatabase,
  CrossSlotError,
  isEmptyReply,
  repliesTooLarge,
  TooLarge,
  tooManyReplies,
  tooManyValues,
  TransactionAbort,
  wrongArgumentCount,
} from '../errors.ts'
import { type Lookups, NO_LOOKUPS, type ProgramHost, type ProgramOutcome } from '../host.ts'
import { programLimitError } from '../limit-errors.ts'
import { largeValuesMax, REPLY_BYTES_MAX, REPLY_VALUES_MAX, ReplySize } from '../reply-size.ts'
import { evalCommands, type EvalSpec, runScript, type Script } from '../scripts/eval.ts'
import { type ScriptLru, shaOf } from '../scripts/script-lru.ts'
import {
  callCommand,
  callCommandInSlices,
  commandNameOf,
  commandsInPrograms,
  FAILURE_WORK,
} from '../table.ts'
import { callOrWait } from '../scripts/row-waits.ts'
import { argumentBytesOf, LARGE_WORK_MAX, largeWorkLimit, mainThreadBudget } from '../work-limit.ts'

export interface ExecutionDeps {
  readonly engine: LuaEngine
  readonly scripts: ScriptLru
}

/** Outside a transaction, no further command begins after 256 KiB of replies and writes, so that the program fits a log entry. */
export const SHARED_BYTES_MAX = 262_144
/**
 * The page bytes that a program may free itself (2 MiB). The garbage collector frees the rest, so that deleting many collections stays
 * within the limits of a program. A large program frees no more: its heads alone may take all the keys that it is allowed.
 */
const FREED_BYTES_MAX = 2_097_152
const PROGRAM_WORK = 5
const REPLY_VALUE_WORK = 0.2

/** Ends the program before the current command. */
class ScriptMissing extends Error {}

export class ProgramExecution {
  readonly #deps: ExecutionDeps
  readonly #body: ProgramBody
  readonly #host: ProgramHost
  readonly #isAtLeader: boolean
  /** Undefined for an ordinary program. */
  readonly #large: LargeProgramLimits | undefined
  /** Counts the current command's work. In an ordinary program at a leader it includes the earlier commands, because the shard waits for all. */
  readonly #budget: WorkBudget
  /** The size of the arguments of the commands that have begun. */
  #argumentBytes = 0
  #earlierWork = PROGRAM_WORK
  readonly #draft: Draft
  /** What the earlier programs of a lane have left in the draft. Null if the draft is this program's alone. */
  readonly #earlierBytes: number | null
  readonly #earlierTouchedBytes: number
  /** True if the program has failed in a draft of its own, which is cheaper to ignore than to roll back. */
  #isVoid = false
  /** The body's own scripts. Other runs could evict them from the runner's cache while this run yields. */
  readonly #sources: Map<string, Buffer> | null
  readonly #replies: Reply[] = []
  readonly #replySize = new ReplySize()
  readonly #messages: PublishedMessage[] = []
  /** True if a read-only run has refused a write. The port then sends all commands of a probe again, so their lookups must not count. */
  #hasRefusedWrite = false
  /** False once a pass over several additions has failed. A pass can neither wait for rows nor list the accesses of each command. */
  #mayJoinAdditions: boolean

  /** In a lane, the program continues the draft of the `previous` one. */
  constructor(
    deps: ExecutionDeps,
    body: ProgramBody,
    host: ProgramHost,
    place: 'leader' | 'port',
    previous: ProgramExecution | null = null,
  ) {
    const { scripts = [] } = body
    this.#deps = deps
    this.#body = body
    this.#host = host
    this.#isAtLeader = place === 'leader'
    this.#large = host.large?.limits
    if (previous === null) {
      this.#budget = new WorkBudget(
        this.#large === undefined ? scriptLimits.work : () => this.#largeWorkLimit(),
      )
      this.#draft = new Draft(host, this.#budget)
    } else {
      this.#budget = previous.#budget
      this.#budget.spent = 0
      this.#draft = previous.#draft
      this.#draft.beginProgram()
    }
    this.#earlierBytes = previous === null ? null : this.#draft.bytes
    this.#earlierTouchedBytes = this.#draft.touchedBytes
    this.#mayJoinAdditions =
      this.#isAtLeader && this.#large === undefined && host.waits == null && host.listsKeys !== true
    if (this.#isAtLeader) this.#draft.freeableBytes = FREED_BYTES_MAX
    this.#draft.hasMainThreadBudget = body.hasMainThreadBudget === true && this.#large === undefined
    this.#sources = scripts.length === 0 ? null : new Map(scripts.map((source) => [shaOf(source), source]))
  }

  get work(): number {
    return this.#earlierWork + this.#budget.spent + REPLY_VALUE_WORK * this.#replySize.values
  }

  /** True if another program may continue the draft, and would run as it does after this one's commit. */
  get mayShareDraft(): boolean {
    const { bytes, messages, hasReceivers, hasNewLock, hasFlushed } = this.#draft
    return bytes <= SHARED_BYTES_MAX && messages.length === 0 && !hasReceivers && !hasNewLock && !hasFlushed
  }

  *run(): Generator<void, ProgramOutcome<ProgramReply>> {
    const reply = yield* this.runCommands()
    const { effects, events, removesFirst, lookups } = this.changes()
    const outcome = {
      reply,
      effects,
      events,
      removesFirst,
      work: this.work,
      isComplete: this.isComplete(reply),
      lookups,
    }
    const blocks =
      this.#body.blocksIfEmpty === true && reply.type === 'ran' && reply.replies.every(isEmptyReply)
    return blocks ? { ...outcome, blocks } : outcome
  }

  /** Unless the reply is `ran`, the program adds no effects, events or lookups to `changes`. */
  *runCommands(): Generator<void, ProgramReply> {
    if (this.#isAtLeader) for (const [sha, source] of this.#sources ?? []) this.#deps.scripts.add(sha, source)
    const draft = this.#draft
    const { hits, misses, lastAccess } = draft
    let reply: ProgramReply
    if (this.#earlierBytes !== null) draft.save()
    try {
      reply = yield* draft.hasMainThreadBudget && this.#host.isReadOnly
        ? this.#readInOneTurn()
        : this.#runAll()
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      reply = { type: 'failed', error: error.failure }
    }
    if (this.#earlierBytes === null) this.#isVoid = reply.type !== 'ran'
    else if (reply.type === 'ran') draft.release()
    else draft.rollBack()
    if (reply.type !== 'ran' || this.#hasRefusedWrite || this.#body.isUncounted === true)
      Object.assign(draft, { hits, misses, lastAccess })
    return reply
  }

  /** The port publishes after the commit, and the connection's later writes must not take effect before that. */
  isComplete(reply: ProgramReply): boolean {
    const { length } = this.#body.commands
    // The sender of such a program never repeats it after an error.
    if (reply.type === 'failed') return this.#body.abortsOnError === true
    return reply.type === 'ran' && reply.replies.length === length && !this.#draft.hasReceivers
  }

  /** Returns what the draft holds, which in a lane includes the earlier programs. */
  changes(): Pick<ProgramOutcome, 'effects' | 'events' | 'removesFirst'> & { readonly lookups: Lookups } {
    const { hits, misses, lastAccess, removesFirst } = this.#draft
    const lookups = hits + misses === 0 && lastAccess === null ? NO_LOOKUPS : { hits, misses, lastAccess }
    const events = this.#isVoid ? undefined : this.#draft.events?.all
    return { effects: this.#isVoid ? [] : this.#draft.effects(), events, removesFirst, lookups }
  }

  /** The state could change during a yield, so the leader gives up a read-only program at its first one. */
  *#readInOneTurn(): Generator<void, ProgramReply> {
    const run: Iterator<void, ProgramReply> = this.#runAll()
    try {
      for (;;) {
        const step = run.next()
        if (step.done === true) return step.value
        if (this.#budget.spent > mainThreadBudget.readWork) yield
      }
    } finally {
      run.return?.()
    }
  }

  *#runAll(): Generator<void, ProgramReply> {
    const { commands, watched = [], isTransaction = false } = this.#body
    if (watched.filter(({ key, version }) => this.#draft.versionOf(key) !== version).length > 0)
      return { type: 'watchFailed' }
    let yieldAt = this.work + scriptLimits.sliceWork
    for (let command = commands[0]; command !== undefined; command = commands[this.#replies.length]) {
      const bytes = this.#replySize.bytes + this.#draft.bytes - (this.#earlierBytes ?? 0)
      const isFull = this.work >= yieldAt || bytes > SHARED_BYTES_MAX
      if (!isTransaction && (isFull || this.#draft.hasReceivers)) break
      if (!this.#isAtLeader || this.#large !== undefined) this.#renewBudget()
      if (this.work >= yieldAt) {
        yield
        yieldAt = this.work + scriptLimits.sliceWork
      }
      const { hits, misses, lastAccess } = this.#draft
      const refusal = this.#addTogether(command) ? null : yield* this.#runOne(command)
      if (refusal !== null) {
        // The port sends this command again.
        Object.assign(this.#draft, { hits, misses, lastAccess })
        if (isTransaction || this.#replies.length === 0) return refusal
        break
      }
      if (this.#isAtLeader) {
        const error = this.#exceededLimit()
        if (error !== null) return { type: 'tooLarge', error }
      } else if (this.#replySize.bytes > REPLY_BYTES_MAX) throw new CommandError(repliesTooLarge)
      else if (this.#replySize.values > REPLY_VALUES_MAX) throw new CommandError(tooManyReplies)
    }
    // The later commands have run too, so that one run has found all rows that the transaction misses.
    const error = this.#body.abortsOnError === true && this.#replies.find((one) => one instanceof ErrorReply)
    if (error instanceof ErrorReply) return { type: 'failed', error }
    return { type: 'ran', replies: this.#replies, messages: this.#messages }
  }

  #renewBudget(): void {
    this.#earlierWork += this.#budget.spent
    this.#budget.spent = 0
  }

  #largeWorkLimit(): number {
    const limit = largeWorkLimit(this.#argumentBytes + this.#draft.touchedBytes - this.#earlierTouchedBytes)
    return Math.min(limit, LARGE_WORK_MAX - this.#earlierWork)
  }

  #exceededLimit(): ErrorReply | null {
    const { isTransaction = false, commands } = this.#body
    const { bytes, values } = this.#replySize
    const large = this.#large
    if (bytes > (large ?? programLimits).replyBytes) return programLimitError('reply_bytes', bytes, large)
    const valuesMax = large === undefined ? REPLY_VALUES_MAX : largeValuesMax(large)
    if (values > valuesMax) return tooManyValues(valuesMax, large)
    const workMax = large === undefined ? scriptLimits.work : LARGE_WORK_MAX
    return isTransaction && commands.length > 1 && this.#earlierWork + this.#budget.spent > workMax
      ? programLimitError('transaction_work', workMax / 1_000)
      : null
  }

  /** Runs the command and the additions behind it in one pass, and adds their replies. Returns false if they must run singly. */
  #addTogether({ database }: ProgramCommand): boolean {
    const { commands } = this.#body
    const from = this.#replies.length
    const count = this.#mayJoinAdditions ? sharedAdditions(commands, from, this.#draft.events) : 0
    if (count < 2) return false
    const additions = commands.slice(from, from + count)
    const { spent } = this.#budget
    this.#draft.save()
    try {
      for (const reply of addInOnePass(additions, this.#contextOf(database))) {
        this.#replies.push(reply)
        this.#replySize.add(reply)
      }
    } catch {
      // The command whose error this is gets it again when it runs singly, with all of its own budget.
      this.#draft.rollBack()
      this.#earlierWork += this.#budget.spent - spent
      this.#budget.spent = spent
      return (this.#mayJoinAdditions = false)
    }
    this.#draft.release()
    for (const { argv } of additions) this.#argumentBytes += argumentBytesOf(argv)
    return true
  }

  /** Adds the command's reply, or returns the reason why the command cannot run here. */
  *#runOne(command: ProgramCommand): Generator<void, ProgramReply | null> {
    const { isTransaction = false, mayChangeSlot = false } = this.#body
    const draft = this.#draft
    const accesses = isTransaction ? 0 : draft.accesses
    let reply: Reply
    draft.save()
    try {
      reply = yield* this.#call(command)
      draft.release()
    } catch (error) {
      draft.rollBack()
      this.#budget.charge(FAILURE_WORK)
      if (error instanceof ScriptMissing) return { type: 'scriptMissing' }
      if (error instanceof TooLarge) return { type: 'tooLarge', error: error.failure }
      if (error instanceof CrossSlotError && mayChangeSlot && draft.accesses === accesses)
        return { type: 'otherSlot', key: error.key }
      if (!(error instanceof CommandError) || (isTransaction && this.#abortsTransaction(error, command)))
        throw error
      this.#hasRefusedWrite ||= error instanceof TransactionAbort && this.#host.isReadOnly
      // The port could not tell this error from one that a script has made.
      const isCrossDatabase = error instanceof CrossSlotError && this.#body.settings?.isCluster === false
      reply = isCrossDatabase ? crossDatabase : error.failure
    }
    for (const message of draft.messages.slice(this.#messages.length))
      this.#messages.push({ commandIndex: this.#replies.length, message })
    this.#replies.push(reply)
    this.#replySize.add(reply)
    return null
  }

  /** A script that declares keys of several slots gets to run, because it may use only one slot. If it uses more, no command may commit. */
  #abortsTransaction(error: CommandError, { database, argv }: ProgramCommand): boolean {
    if (!(error instanceof CrossSlotError)) return error instanceof TransactionAbort
    const spec = evalCommands.get(commandNameOf(argv))
    const declared = spec === undefined ? [] : keysIn(spec, argv.slice(1))
    return declared.some((name) => name.length > 0 && slotOf(storedKey(database, name)) !== this.#host.slot)
  }

  *#call({ database, argv }: ProgramCommand): Generator<void, Reply> {
    const name = commandNameOf(argv)
    const spec =
      commandsInPrograms.get(name) ?? evalCommands.get(name) ?? unsupported(`ERR unknown command '${name}'`)
    const args = argv.slice(1)
    this.#argumentBytes += argumentBytesOf(argv)
    if (!acceptsCount(spec, args)) throw new CommandError(wrongArgumentCount(fullNameOf(name, spec, args)))
    const context = this.#contextOf(database)
    if ('run' in spec) {
      if (!this.#isAtLeader) return yield* callCommandInSlices(spec, args, context)
      const { waits = null } = this.#host
      if (waits === null) return callCommand(spec, args, context)
      for (;;) {
        const reply = callOrWait(spec, args, context, waits)
        if (reply !== WAITS) return reply
        yield
      }
    }
    const script = this.#scriptOf(spec, args[0] ?? EMPTY_BUFFER)
    const seed = ((this.#body.seed ?? 0) + this.#replies.length) >>> 0
    const mayRunAgain = this.#isAtLeader && this.#large === undefined
    const run = {
      script,
      spec,
      args,
      seed,
      largeWorkLimit: mayRunAgain ? () => this.#largeWorkLimit() : null,
    }
    return yield* runScript(this.#deps.engine, run, context, this.#host)
  }

  #contextOf(database: number): CommandContext {
    const { settings = defaultCommandSettings } = this.#body
    return {
      draft: this.#draft,
      host: this.#host,
      budget: this.#budget,
      database,
      settings,
      scriptArgs: null,
    }
  }

  #scriptOf(spec: EvalSpec, given: Buffer): Script {
    if (spec.script === 'source') return { sha: shaOf(given), source: given }
    const sha = given.toString('latin1')
    const source = this.#sources?.get(sha) ?? this.#deps.scripts.get(sha)
    if (source === undefined) throw new ScriptMissing()
    return { sha, source }
  }
}
