// Arguments that the commands of several types share, with Redis's error texts.
import { keywordOf, parseLong, syntaxError } from '../../arguments.ts'
import { CommandError, wrongArgumentCount } from '../../errors.ts'
import { parseInteger } from '../../values.ts'
import { parseScore } from '../score.ts'
import { type Item, NO_BYTES } from '../../formats/page.ts'

const NOT_INTEGER = 'ERR value is not an integer or out of range'
export const LONG_MAX: bigint = 2n ** 63n - 1n

/** The ranks `[from, to)`. Invariant: `0 <= from <= to <= length`. */
export type Ranks = readonly [from: number, to: number]

export function refuse(reason: string): never {
  throw new CommandError(reason)
}

/** Returns an argument as an error of Redis shows it: up to its first zero byte, and on one line. */
export const shownInError = (argument: Buffer | undefined, bytesMax?: number): string =>
  (argument?.toString('latin1', 0, bytesMax).split('\0', 1)[0] ?? '').replaceAll(/[\r\n]/g, ' ')

/** Parses a 64-bit index or count. Rounding beyond 2^53 does no harm, because no collection is that long. */
export const longOf = (argument: Buffer | undefined, reason: string = NOT_INTEGER): number =>
  argument === undefined
    ? syntaxError()
    : (parseInteger(argument) ?? Number(parseLong(argument) ?? refuse(reason)))

export function longAtLeast(min: number, argument: Buffer | undefined, reason: string): number {
  const long = longOf(argument, reason)
  return long < min ? refuse(reason) : long
}

export const countOf = (argument: Buffer): number =>
  longAtLeast(0, argument, 'ERR value is out of range, must be positive')

export const keyCountOf = (argument: Buffer | undefined): number =>
  longAtLeast(1, argument, 'ERR numkeys should be greater than 0')

export const limitOf = (argument: Buffer | undefined): number =>
  longAtLeast(0, argument, "ERR LIMIT can't be negative")

/** Resolves inclusive indexes, which count from the end if they are negative. */
export function ranksOf(start: number, stop: number, length: number): Ranks {
  const from = start < 0 ? Math.max(0, length + start) : start
  const to = Math.min(length, (stop < 0 ? length + stop : stop) + 1)
  return from < to ? [from, to] : [0, 0]
}

/** Returns the first or last `count` of the ranks. */
export const takeRanks = ([from, to]: Ranks, count: number, isFromEnd: boolean): Ranks =>
  isFromEnd ? [Math.max(from, to - count), to] : [from, Math.min(to, from + count)]

export const wrongArity = (command: string): never => refuse(wrongArgumentCount(command).text)

/** Reads `field value [field value ...]` from the index `from` on. */
export function fieldsOf(args: readonly Buffer[], from: number, command: string): Item[] {
  const fields: Item[] = []
  for (let at = from; at < args.length; at += 2)
    fields.push({ key: args[at] ?? NO_BYTES, value: args[at + 1] ?? wrongArity(command) })
  return fields.length === 0 ? wrongArity(command) : fields
}

export function choiceOf<Choice extends string>(
  argument: Buffer | undefined,
  choices: readonly Choice[],
): Choice {
  const keyword = keywordOf(argument)
  return choices.find((choice) => choice === keyword) ?? syntaxError()
}

/** Parses the arguments of LMPOP and ZMPOP: `numkeys key [key ...] side [COUNT count]`. */
export function parseMultiPop<Side extends string>(
  args: readonly Buffer[],
  sides: readonly Side[],
): { keys: Buffer[]; side: Side; count: number } {
  const end = 1 + keyCountOf(args[0])
  const [given, option, amount, extra] = args.slice(end)
  const side = choiceOf(given, sides)
  if (option !== undefined) choiceOf(option, ['COUNT'])
  const count = option === undefined ? 1 : longAtLeast(1, amount, 'ERR count should be greater than 0')
  return extra === undefined ? { keys: args.slice(1, end), side, count } : syntaxError()
}

/** Converts the timeout of a blocking command from seconds to milliseconds. 0 means no timeout. */
export function parseTimeout(argument: Buffer | undefined): number {
  const seconds = parseScore(argument ?? NO_BYTES) ?? refuse('ERR timeout is not a float or out of range')
  const timeoutMs = Math.ceil(seconds * 1000)
  if (timeoutMs > LONG_MAX) refuse('ERR timeout is out of range')
  return timeoutMs < 0 ? refuse('ERR timeout is negative') : timeoutMs
}
