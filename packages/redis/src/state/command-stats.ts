// Counts the calls and errors of a port's commands, for INFO.
import { ErrorReply } from '@quorate/protocol'
import { keywordOf } from '@quorate/redis-commands'
import { subcommands } from '../protocol/subcommands.ts'
import type { PortReply } from '../protocol/reply.ts'

/** A script can invent error codes. Redis has the same limit. Further codes count as `ERR`. */
const ERROR_CODES_MAX = 128
/** Anything else that a script puts first in its error could be a secret, or break a line of INFO. */
const ERROR_CODE = /^[A-Z][A-Z_]{0,31}(?= |$)/
/** Redis gives these errors before it executes a command, so it counts no call. */
const REJECTION = /^(?:NOAUTH|NOPERM|OOM|MOVED|CROSSSLOT|ERR wrong number of arguments|ERR Can't execute)\b/

/** The part of a `PortRequest` that says which command it is. */
interface NamedCommand {
  /** In lower case. It is empty for a command that was too large to read. */
  readonly name: string
  readonly args: readonly Buffer[]
  /** Undefined if the command is unknown. */
  readonly definition: object | undefined
}

export class CommandCounter {
  /** A name such as `get` or `client|list`. */
  readonly name: string
  /** Includes the failed calls, but not the rejected calls. */
  calls = 0
  rejected = 0
  failed = 0
  /** The work of the calls, without their waiting. */
  workUs = 0
  /** Null if the command has no subcommands. */
  readonly subcommands: ReadonlyMap<string, CommandCounter> | null

  constructor(name: string) {
    this.name = name
    const names = Object.keys(subcommands[name] ?? {})
    this.subcommands =
      names.length === 0
        ? null
        : new Map(names.map((one) => [one.toUpperCase(), new CommandCounter(`${name}|${one}`)]))
  }
}

export class CommandStats {
  readonly #counters = new Map<string, CommandCounter>()
  /** All unknown commands share this counter, because their names could be secrets. INFO leaves it out. */
  readonly #unknown = new CommandCounter('NULL')
  readonly #errors = new Map<string, number>()
  #callsBeforeReset = 0

  counterOf({ name, definition, args }: NamedCommand): CommandCounter {
    let counter = this.#counters.get(name)
    if (counter === undefined) {
      // The connection handles QUIT itself, so that command has no definition.
      if ((definition === undefined && name !== 'quit') || name === '') return this.#unknown
      counter = new CommandCounter(name)
      this.#counters.set(name, counter)
    }
    return counter.subcommands?.get(keywordOf(args[0])) ?? counter
  }

  /** Counts a command that has ended with this reply. */
  count(counter: CommandCounter, reply: PortReply, workUs = 0): void {
    if (reply instanceof ErrorReply) this.#countError(counter, reply)
    else {
      counter.calls += 1
      counter.workUs += workUs
    }
  }

  #countError(counter: CommandCounter, { text }: ErrorReply): void {
    if (REJECTION.test(text)) counter.rejected += 1
    else {
      counter.calls += 1
      counter.failed += 1
    }
    const given = ERROR_CODE.exec(text)?.[0] ?? 'ERR'
    const code = this.#errors.has(given) || this.#errors.size < ERROR_CODES_MAX ? given : 'ERR'
    // The code is copied, because a substring would keep the whole error in memory.
    this.#errors.set(Buffer.from(code).toString(), (this.#errors.get(code) ?? 0) + 1)
  }

  /** The counters of the commands that clients have sent since the last reset. */
  get used(): CommandCounter[] {
    return [...this.#counters.values()]
      .flatMap((counter) => [counter, ...(counter.subcommands?.values() ?? [])])
      .filter(({ calls, rejected }) => calls + rejected > 0)
  }

  /** The number of error replies by their code, such as `WRONGTYPE`. */
  get errors(): ReadonlyMap<string, number> {
    return this.#errors
  }

  get calls(): number {
    return this.used.reduce((sum, { calls }) => sum + calls, 0)
  }

  /** Unlike `calls`, this number never falls. */
  get callsSinceStart(): number {
    return this.#callsBeforeReset + this.calls
  }

  /** The counters stay the same objects, because commands in flight refer to them. */
  reset(): void {
    this.#callsBeforeReset += this.calls
    for (const counter of this.used) Object.assign(counter, { calls: 0, rejected: 0, failed: 0, workUs: 0 })
    this.#errors.clear()
  }
}
