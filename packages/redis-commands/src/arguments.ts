// Parses command arguments as Redis does, with the same error messages.
import { UnsupportedReply } from '@quorate/protocol'
import { CommandError } from './errors.ts'
import { parseInteger } from './values.ts'
import { upperCaseOf } from './words.ts'

/** A default for destructured arguments that are known to be present, because the argument count has been checked. */
export const EMPTY_BUFFER: Buffer = Buffer.alloc(0)

export const notInteger = (): never => {
  throw new CommandError('ERR value is not an integer or out of range')
}

export const syntaxError = (): never => {
  throw new CommandError('ERR syntax error')
}

/** Rejects a command or subcommand that Redis supports but this server does not. */
export const unsupported = (reason: string): never => {
  throw new CommandError(new UnsupportedReply(reason))
}

/** Upper-cases an option or subcommand name, since these are case-insensitive. */
export const keywordOf = (given: Buffer | undefined): string => upperCaseOf(given ?? EMPTY_BUFFER)

export const integerOf = (text: Buffer | undefined): number =>
  text === undefined ? syntaxError() : (parseInteger(text) ?? notInteger())

const INTEGER = /^(?:0|-?[1-9]\d*)$/
const LONG_BYTES_MAX = 20

/** Returns null unless the text is a signed 64-bit integer in its shortest form. */
export function parseLong(argument: Buffer): bigint | null {
  const safe = parseInteger(argument)
  if (safe !== null) return BigInt(safe)
  const text = argument.length > LONG_BYTES_MAX ? '' : argument.toString('latin1')
  if (!INTEGER.test(text)) return null
  const integer = BigInt(text)
  return BigInt.asIntN(64, integer) === integer ? integer : null
}

export const parseInt64 = (given: Buffer = EMPTY_BUFFER): bigint => parseLong(given) ?? notInteger()

/** Parses a 64-bit position in a string. Rounding beyond 2^53 does no harm, because no string is that long. */
export const offsetOf = (given: Buffer | undefined): number => Number(parseInt64(given))

/** Parses case-insensitive options. An option of kind `value` consumes the next argument. As in Redis, the last repetition wins. */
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
    if (kind === 'value') at += 1
    options.set(name, kind === 'flag' ? true : (args[at] ?? syntaxError()))
  }
  return options
}

/** Returns which of the mutually exclusive options `names` was given, or null. Throws a syntax error if there are several. */
export function oneOf(options: ReadonlyMap<string, unknown>, ...names: readonly string[]): string | null {
  const given = names.filter((name) => options.has(name))
  return given.length > 1 ? syntaxError() : (given[0] ?? null)
}
