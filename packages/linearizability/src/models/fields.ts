// Parsers for the record fields that several models use.
import { HistoryFieldError } from '../history/history-error.ts'
import { isList, type JsonValue } from '../history/json-value.ts'
import type { HistoryRecord } from '../history/record.ts'
import { FALSE, TRUE, UNKNOWN } from '../history/model.ts'

/** Returns the record's argument as a value to store. Rejects `null`, which represents a missing value. */
export function storedValue(record: HistoryRecord): JsonValue {
  const { value } = record
  if (value === undefined || value === null) throw new HistoryFieldError('value', 'expected a non-null value')
  return value
}

/** Returns the record's result, and throws if it is missing. */
export function requiredResult(record: HistoryRecord): JsonValue {
  if (record.result === undefined)
    throw new HistoryFieldError('result', `an ok ${record.f} must have a result`)
  return record.result
}

/** Returns TRUE or FALSE, or UNKNOWN if there was no answer. */
export function optionalFlag(record: HistoryRecord): number {
  const { result } = record
  if (record.type === 'info' || result === undefined || result === null) return UNKNOWN
  if (typeof result !== 'boolean') throw new HistoryFieldError('result', 'expected true or false')
  return result ? TRUE : FALSE
}

export function requiredFlag(record: HistoryRecord): number {
  const flag = optionalFlag(record)
  if (flag === UNKNOWN && record.type === 'ok')
    throw new HistoryFieldError('result', 'expected true or false')
  return flag
}

export function requiredInteger(value: JsonValue | undefined, field: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value
  throw new HistoryFieldError(field, 'expected an integer between -2^53 and 2^53')
}

/** Returns the value as a list, treating `null` as an empty list. */
export function list(value: JsonValue, field: string): readonly JsonValue[] {
  if (value === null) return []
  if (!isList(value)) throw new HistoryFieldError(field, 'expected a list')
  return value
}

export function unknownFunction(record: HistoryRecord, known: readonly string[]): HistoryFieldError {
  return new HistoryFieldError('f', `${JSON.stringify(record.f)} is not one of ${known.join(', ')}`)
}
