// Builds short histories for tests that tell a story.
import { History, type HistoryRecord, type JsonValue, modelNamed } from '../../src/index.ts'

export type PartialRecord = Partial<HistoryRecord> & Pick<HistoryRecord, 'f' | 'call'>

/** Fills in the fields that a story does not tell: key `k`, process by line, `ok` with a return, else `info`. */
export function record(partial: PartialRecord, line: number): HistoryRecord {
  const end = partial.return ?? null
  return {
    process: String(line),
    type: end === null ? 'info' : 'ok',
    key: 'k',
    value: undefined,
    result: undefined,
    epoch: undefined,
    version: undefined,
    clock: undefined,
    ttl: undefined,
    ...partial,
    return: end,
  }
}

export function historyOf(model: string, story: readonly PartialRecord[]): History {
  const known = modelNamed(model)
  if (known === undefined) throw new Error(`no model ${model}`)
  const history = new History(known)
  for (const [at, partial] of story.entries()) history.append(record(partial, at + 1), at + 1)
  return history
}

/** Makes an operation that ended; `open` makes one that may have happened. */
export function done(
  f: string,
  value: JsonValue | undefined,
  result: JsonValue | undefined,
  call: number,
  end: number,
): PartialRecord {
  return { f, value, result, call, return: end }
}

export function open(f: string, value: JsonValue | undefined, call: number): PartialRecord {
  return { f, value, call }
}
