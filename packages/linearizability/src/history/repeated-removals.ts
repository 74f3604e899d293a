// Models a `del` that its client repeats (docs/guide/checker.md, "Repeated removals"). The repeats are any number of operations at any
// time after the call, but each loaded value can be removed only once. So one removal of unknown outcome for each loaded value says the same.
import { HistoryError } from './history-error.ts'
import type { Coded, Machine } from './model.ts'
import type { HistoryRecord } from './record.ts'

/** An operation of unknown outcome that removes one loaded value. It has the line and the process of its `del`. */
export interface Repeat {
  readonly line: number
  readonly process: string
  readonly call: number
  readonly coded: Coded
}

interface KeyRemovals {
  /** The repeated `del` that was called first. Later ones can remove nothing more. */
  first: Omit<Repeat, 'coded'> | null
  /** The removal of each loaded value, with the call of that value's write. */
  readonly loaded: Pick<Repeat, 'call' | 'coded'>[]
}

const none: readonly Repeat[] = []

export class RepeatedRemovals {
  readonly #keys = new Map<string, KeyRemovals>()

  /** Returns the operations that the record adds, because lines come in any order. Throws `HistoryError` if a flag does not fit it. */
  add(record: HistoryRecord, line: number, machine: Machine, coded: Coded): readonly Repeat[] {
    const { key, f, type, process, call, loaded = false, repeated = false } = record
    if (!loaded && !repeated) return none
    const removal = loaded ? machine.removalOf?.(coded) : undefined
    if (loaded && removal === undefined)
      throw new HistoryError(line, 'loaded', 'only a set or a cas of a register or a ttl-key can be loaded')
    if (repeated && f !== 'del') throw new HistoryError(line, 'repeated', 'only a del can be repeated')
    const known = this.#keys.get(key) ?? { first: null, loaded: [] }
    this.#keys.set(key, known)
    const { first } = known
    if (removal !== undefined) {
      if (type === 'fail' || !coded.changes) return none
      known.loaded.push({ call, coded: removal })
      return first === null ? none : [{ ...first, call: Math.max(first.call, call), coded: removal }]
    }
    if (first !== null && first.call <= call) return none
    known.first = { line, process, call }
    return known.loaded
      .filter((write) => first === null || write.call < first.call)
      .map((write) => ({ line, process, call: Math.max(write.call, call), coded: write.coded }))
  }
}
