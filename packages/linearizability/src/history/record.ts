// The format and validation of one line of a history.
import { withExactNumbers } from './exact-numbers.ts'
import { HistoryError } from './history-error.ts'
import { type JsonValue, showJson } from './json-value.ts'

/**
 * - `ok`: the operation happened between call and return.
 * - `fail`: it certainly did not happen.
 * - `info`: it may have happened at any time after its call, or may still happen.
 */
export type Outcome = 'ok' | 'fail' | 'info'

/** One operation, as a line of a history describes it. */
export interface HistoryRecord {
  /** The caller, or `system` for the system's own actions (evictions, expiries). */
  readonly process: string
  /** Whether the operation happened. */
  readonly type: Outcome
  /** The name of the operation in its model, such as `get`. */
  readonly f: string
  /** Each key is checked on its own. */
  readonly key: string
  /** Argument; undefined if the line has none. */
  readonly value: JsonValue | undefined
  /** Answer; undefined if the line has none. */
  readonly result: JsonValue | undefined
  /** The start time on one monotonic clock, in any unit; the report assumes nanoseconds. */
  readonly call: number
  /** Null for `info`. */
  readonly return: number | null
  /** `epoch` and `version` give the operation's position in the system's order. Set both or neither. */
  readonly epoch: number | undefined
  /** A write precedes the reads at its version. */
  readonly version: number | undefined
  /** The system's clock when it evaluated the operation, in whole ms. */
  readonly clock: number | undefined
  /** Time to live, in whole ms. */
  readonly ttl: number | undefined
  /** True for a `set` or `cas` whose value a loader has returned, so that a `repeated` removal can remove it. */
  readonly loaded?: boolean | undefined
  /** True for a `del` that its client repeats. From its call on, any `loaded` value of the key may be removed, and no other. */
  readonly repeated?: boolean | undefined
}

export type Fields = Readonly<Record<string, JsonValue | undefined>>

const ONE_PER_LINE = 'expected one whole JSON object on each line, as `jq -c` writes them'

/**
 * Parses a line. Throws `HistoryError` with the line's number and the field. A number in a value that JavaScript would round is returned as
 * `{ decimal: '1876543210987654145' }`. A fraction equals the same double printed with 16 or 17 digits, such as `0.1` and
 * `0.10000000000000001`. A fractional time is rounded to about 16 digits.
 */
export function parseRecord(text: string, line: number): HistoryRecord {
  const fields = parseObject(text, line)
  const type = outcome(fields, line)
  const call = time(fields, 'call', line)
  const record = {
    process: processName(fields, line),
    type,
    f: string(fields, 'f', line),
    key: string(fields, 'key', line),
    value: fields['value'],
    result: fields['result'],
    call,
    return: returned(fields, type, call, line),
    epoch: optionalInteger(fields, 'epoch', line),
    version: optionalInteger(fields, 'version', line),
    clock: optionalInteger(fields, 'clock', line),
    ttl: optionalInteger(fields, 'ttl', line),
    // Other values are ignored, because a history may use these names for purposes of its own.
    ...(fields['loaded'] === true && { loaded: true }),
    ...(fields['repeated'] === true && { repeated: true }),
  }
  if ((record.epoch === undefined) !== (record.version === undefined))
    throw new HistoryError(line, 'version', 'epoch and version must be given together')
  return record
}

export function parseObject(text: string, line: number): Fields {
  let parsed: JsonValue
  try {
    parsed = JSON.parse(text) as JsonValue
  } catch (error) {
    throw new HistoryError(
      line,
      null,
      `${ONE_PER_LINE}: ${error instanceof Error ? error.message : 'invalid JSON'}`,
    )
  }
  if (parsed === null || typeof parsed !== 'object' || Array.isArray(parsed))
    throw new HistoryError(line, null, ONE_PER_LINE)
  return withExactNumbers(parsed as Fields, text)
}

export function outcome(fields: Fields, line: number): Outcome {
  const type = fields['type']
  if (type !== 'ok' && type !== 'fail' && type !== 'info')
    throw new HistoryError(line, 'type', `expected ok, fail or info, got ${show(type)}`)
  return type
}

export function processName(fields: Fields, line: number): string {
  const name = fields['process']
  if (typeof name === 'string' && name !== '') return name
  if (typeof name === 'number' && Number.isSafeInteger(name)) return String(name)
  throw new HistoryError(line, 'process', `expected an integer or a name, got ${show(name)}`)
}

export function string(fields: Fields, field: string, line: number): string {
  const value = fields[field]
  if (typeof value === 'string') return value
  throw new HistoryError(line, field, `expected a string, got ${show(value)}`)
}

export function time(fields: Fields, field: string, line: number): number {
  const value = fields[field]
  // Larger timestamps lose precision, which could hide or invent an ordering between events.
  if (typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
  throw new HistoryError(line, field, `expected a number of at most 2^53, got ${show(value)}`)
}

function returned(fields: Fields, type: Outcome, call: number, line: number): number | null {
  if (type === 'fail') return null
  if (type === 'info') {
    if (fields['return'] === null || fields['return'] === undefined) return null
    throw new HistoryError(line, 'return', 'must be null for an operation of type info')
  }
  const value = time(fields, 'return', line)
  if (value < call) throw new HistoryError(line, 'return', `${value} is before the call at ${call}`)
  return value
}

function optionalInteger(fields: Fields, field: string, line: number): number | undefined {
  const value = fields[field]
  if (value === undefined || value === null) return undefined
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value
  throw new HistoryError(line, field, `expected a non-negative integer, got ${show(value)}`)
}

export function show(value: JsonValue | undefined): string {
  if (value === undefined) return 'nothing'
  const text = showJson(value)
  return text.length > 60 ? `${text.slice(0, 60)}...` : text
}
