// Corrupts the results in a legal history. The checker must then determine whether the history is still legal.
import type { JsonValue } from '../history/json-value.ts'
import type { HistoryRecord } from '../history/record.ts'
import type { Random } from './random.ts'

export interface Damaged {
  readonly records: readonly HistoryRecord[]
  /** Index of the record that was changed. */
  readonly at: number
}

/**
 * Changes the result of one register read to a different value written elsewhere in the history. Returns null if there are too few reads or
 * writes.
 */
export function flipRead(records: readonly HistoryRecord[], random: Random): Damaged | null {
  const reads = [...records.keys()].filter((at) => records[at]?.type === 'ok' && records[at]?.f === 'get')
  const written = records.flatMap(({ f, value, type }) =>
    type === 'ok' && f === 'set' ? [value ?? null] : [],
  )
  if (reads.length === 0 || written.length < 2) return null
  const at = random.pick(reads)
  const read = records[at] as HistoryRecord
  const others = written.filter((value) => value !== read.result)
  return { at, records: records.with(at, { ...read, result: random.pick(others) }) }
}

/** Randomly alters some results. The new history may or may not be legal. */
export function scramble(records: readonly HistoryRecord[], random: Random): HistoryRecord[] {
  return records.map((record) => {
    if (record.type !== 'ok' || record.result === undefined || !random.chance(0.15)) return record
    return { ...record, result: scrambled(record.result, random) }
  })
}

function scrambled(result: JsonValue, random: Random): JsonValue {
  if (typeof result === 'boolean') return !result
  if (typeof result === 'number') return Math.max(1, result + random.pick([-1, 1]))
  if (Array.isArray(result)) return random.chance(0.5) ? result.slice(1) : result.toReversed()
  return result === null ? random.pick([null, 1]) : result
}
