// The ids and options of the commands of streams.
import { keywordOf, syntaxError } from '../../arguments.ts'
import { ID_MAX, SEQUENCE_MAX, type StreamId } from '../stream.ts'
import { longOf, refuse } from './parsing.ts'

const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument'
const ID = /^\+?(\d{1,60})(?:-\+?(\d{1,60}))?$/

export const textOf = (argument: Buffer | undefined): string => argument?.toString('latin1') ?? ''

/** Returns null unless the text is a stream id. `sequence` is the default for an id that has no sequence number. */
export function idOrNull(text: string, sequence = 0n): StreamId | null {
  const [, first, second = sequence] = ID.exec(text) ?? []
  if (first === undefined) return null
  const [time, number] = [BigInt(first), BigInt(second)]
  return time > SEQUENCE_MAX || number > SEQUENCE_MAX ? null : (time << 64n) | number
}

export const parseId = (text: string, sequence = 0n): StreamId =>
  idOrNull(text, sequence) ?? refuse(INVALID_ID)

/** Returns the first or last id that a range includes. */
export function parseBound(text: string, side: 'start' | 'end'): StreamId {
  if (text === '-') return 0n
  if (text === '+') return ID_MAX
  const sequence = side === 'start' ? 0n : SEQUENCE_MAX
  if (!text.startsWith('(')) return parseId(text, sequence)
  const id = parseId(text.slice(1), sequence) + (side === 'start' ? 1n : -1n)
  return id < 0n || id > ID_MAX ? refuse(`ERR invalid ${side} ID for the interval`) : id
}

/** Returns the ids that XADD may choose from, or null for `*`. */
function parseNewId(text: string): AddOptions['ids'] {
  if (text === '*') return null
  const isPartial = text.endsWith('-*')
  const min = parseId(isPartial ? `${text.slice(0, -1)}0` : text)
  return { min, max: isPartial ? min + SEQUENCE_MAX : min }
}

export interface TrimOptions {
  threshold: { readonly maxLength: number } | { readonly minId: StreamId } | null
  isApproximate: boolean
  /** 0 means no limit. */
  limit: number | null
}

export interface AddOptions extends TrimOptions {
  mustExist: boolean
  ids: { readonly min: StreamId; readonly max: StreamId } | null
  fieldsAt: number
}

function amountOf(option: string, argument: Buffer | undefined): number {
  const amount = longOf(argument)
  return amount < 0 ? refuse(`ERR The ${option} argument must be >= 0.`) : amount
}

/** Parses the trim option at index `at`. Returns the number of arguments consumed, or 0 if there is no trim option. */
function takeTrimOption(args: readonly Buffer[], at: number, options: TrimOptions): number {
  const option = at + 1 < args.length ? keywordOf(args[at]) : ''
  if (option === 'LIMIT') {
    options.limit = amountOf(option, args[at + 1])
    return 2
  }
  if (option !== 'MAXLEN' && option !== 'MINID') return 0
  if (options.threshold !== null)
    refuse('ERR syntax error, MAXLEN and MINID options at the same time are not compatible')
  const operator = at + 2 < args.length ? textOf(args[at + 1]) : ''
  const used = operator === '~' || operator === '=' ? 3 : 2
  const value = args[at + used - 1]
  options.isApproximate = operator === '~'
  options.threshold =
    option === 'MAXLEN' ? { maxLength: amountOf(option, value) } : { minId: parseId(textOf(value)) }
  return used
}

function checkLimit({ threshold, isApproximate, limit }: TrimOptions): void {
  if (limit === null || isApproximate) return
  const missing = threshold === null && limit > 0 ? 'specifying a trimming strategy' : 'the special ~ option'
  refuse(`ERR syntax error, LIMIT cannot be used without ${missing}`)
}

export function parseTrim(args: readonly Buffer[]): TrimOptions {
  const options: TrimOptions = { threshold: null, isApproximate: false, limit: null }
  for (let at = 1; at < args.length;) at += takeTrimOption(args, at, options) || syntaxError()
  if (options.threshold === null && options.limit === 0)
    refuse('ERR syntax error, XTRIM must be called with a trimming strategy')
  checkLimit(options)
  return options
}

export function parseAdd(args: readonly Buffer[]): AddOptions {
  const options: AddOptions = {
    threshold: null,
    isApproximate: false,
    limit: null,
    mustExist: false,
    ids: null,
    fieldsAt: args.length,
  }
  for (let at = 1, used = 0; at < options.fieldsAt; at += used || 1) {
    used = takeTrimOption(args, at, options)
    if (used > 0) continue
    const word = keywordOf(args[at])
    if (word === 'NOMKSTREAM') options.mustExist = true
    else {
      options.ids = parseNewId(word)
      options.fieldsAt = at + 1
    }
  }
  checkLimit(options)
  return options
}

/** The options of XREAD and XREADGROUP, with the number of arguments that follow each. */
const operandCounts: ReadonlyMap<string, number> = new Map([
  ['COUNT', 1],
  ['BLOCK', 1],
  ['GROUP', 2],
  ['NOACK', 0],
])

export interface StreamRead {
  readonly keys: Buffer[]
  readonly ids: Buffer[]
  readonly count: number
  /** Null without BLOCK, and 0 for no timeout. */
  readonly timeoutMs: number | null
}

export interface GroupRead extends StreamRead {
  readonly group: Buffer
  readonly consumer: Buffer
  /** False with NOACK. */
  readonly needsAck: boolean
}

/** Parses the arguments of XREAD. */
export const parseStreamRead = (args: readonly Buffer[]): StreamRead => parseRead(args, 'xread')

/** Parses the arguments of XREADGROUP. */
export function parseGroupRead(args: readonly Buffer[]): GroupRead {
  const { names, ...read } = parseRead(args, 'xreadgroup')
  const [group, consumer] = names
  return group && consumer ? { ...read, group, consumer } : refuse('ERR Missing GROUP option for XREADGROUP')
}

function parseRead(
  args: readonly Buffer[],
  command: 'xread' | 'xreadgroup',
): StreamRead & { readonly names: readonly Buffer[]; readonly needsAck: boolean } {
  let count = Infinity
  let timeoutMs: number | null = null
  let names: readonly Buffer[] = []
  let needsAck = true
  let at = 0
  for (let option = keywordOf(args[0]); option !== 'STREAMS'; option = keywordOf(args[at])) {
    if (command === 'xread' && (option === 'GROUP' || option === 'NOACK'))
      refuse(`ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`)
    const next = at + 1 + (operandCounts.get(option) ?? syntaxError())
    if (next > args.length) syntaxError()
    if (option === 'COUNT') count = Math.max(0, longOf(args[at + 1])) || Infinity
    else if (option === 'GROUP') names = args.slice(at + 1, next)
    else if (option === 'NOACK') needsAck = false
    else timeoutMs = longOf(args[at + 1], 'ERR timeout is not an integer or out of range')
    if (timeoutMs !== null && timeoutMs < 0) refuse('ERR timeout is negative')
    at = next
  }
  const streams = (args.length - at - 1) / 2 || syntaxError()
  if (!Number.isInteger(streams))
    refuse(
      `ERR Unbalanced '${command}' list of streams: for each stream key an ID or '${command === 'xread' ? '$' : '>'}' must be specified.`,
    )
  return { keys: args.slice(at + 1, -streams), ids: args.slice(-streams), count, timeoutMs, names, needsAck }
}

/** Returns the keys of XREADGROUP, without checking its other arguments. A group or consumer may have the name `streams`. */
export function groupReadKeys(args: readonly Buffer[]): readonly Buffer[] {
  let at = 0
  while (at < args.length && keywordOf(args[at]) !== 'STREAMS')
    at += 1 + (operandCounts.get(keywordOf(args[at])) ?? 0)
  return streamKeys(args.slice(at))
}

/** Returns the keys of XREAD, without checking its other arguments. */
export function streamKeys(args: readonly Buffer[]): readonly Buffer[] {
  const first = args.findIndex((argument) => keywordOf(argument) === 'STREAMS') + 1
  return first === 0 ? [] : args.slice(first, (first + args.length) >> 1)
}
