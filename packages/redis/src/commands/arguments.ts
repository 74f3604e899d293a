// Reads arguments as Redis does, and refuses them in its words.
import { ErrorReply, UnsupportedReply } from '../protocol/reply.ts'
import { parseInteger } from '../keyspace/values.ts'

/** Ends a command before anything was done. */
export class CommandError extends Error {
  /** The answer to the client. */
  readonly failure: ErrorReply

  constructor(reason: string | ErrorReply) {
    const failure = typeof reason === 'string' ? new ErrorReply(reason) : reason
    super(failure.text)
    this.failure = failure
  }
}

export const notInteger = (): never => {
  throw new CommandError('ERR value is not an integer or out of range')
}

export const syntaxError = (): never => {
  throw new CommandError('ERR syntax error')
}

/** Refuses a command, a part of one, or a script that Redis would carry out and this server cannot. */
export const unsupported = (reason: string): never => {
  throw new CommandError(new UnsupportedReply(reason))
}

/** Returns the name of an option, or of a part of a command, in capitals: clients write both in any case. */
export const keywordOf = (given: Buffer | undefined): string => (given ?? '').toString('latin1').toUpperCase()

export const integerOf = (text: Buffer | undefined): number =>
  text === undefined ? syntaxError() : (parseInteger(text) ?? notInteger())

const DATABASES = 16

export function parseDatabase(given: Buffer | undefined): number {
  const database = integerOf(given)
  if (database < 0 || database >= DATABASES) throw new CommandError('ERR DB index is out of range')
  return database
}

/** Options have names in any case, and some take the argument behind them. */
export function parseOptions(
  args: readonly Buffer[],
  known: Readonly<Record<string, 'flag' | 'value'>>,
  refuse: (option: string) => never = syntaxError,
): Map<string, Buffer | true> {
  const options = new Map<string, Buffer | true>()
  for (let at = 0; at < args.length; at += 1) {
    const name = keywordOf(args[at])
    const kind = Object.hasOwn(known, name) ? known[name] : undefined
    if (kind === undefined) return refuse((args[at] ?? '').toString())
    // Redis takes a flag as often as it comes.
    if (kind === 'value' && options.has(name)) return syntaxError()
    if (kind === 'value') at += 1
    options.set(name, kind === 'flag' ? true : (args[at] ?? syntaxError()))
  }
  return options
}

/** Refuses options that contradict each other. Returns the one that was given. */
export function oneOf(options: ReadonlyMap<string, unknown>, ...names: readonly string[]): string | null {
  const given = names.filter((name) => options.has(name))
  return given.length > 1 ? syntaxError() : (given[0] ?? null)
}
