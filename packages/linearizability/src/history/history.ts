// Stores a history in columns, at a few bytes per operation, so that a million operations leave enough memory for a search.
import type { Coded, Machine, Model } from './model.ts'
import { HistoryFieldError, HistoryError } from './history-error.ts'
import type { HistoryRecord } from './record.ts'
import { RepeatedRemovals } from './repeated-removals.ts'
import { Values } from './values.ts'

/** The return time of an operation with an unknown outcome. */
export const OPEN_RETURN: number = Infinity

const FIRST_ROWS = 1_024
/** The number of columns in `#times` and in `#numbers`. */
const TIMES = 5
const NUMBERS = 8

type StoredRecord = Pick<HistoryRecord, 'key' | 'process' | 'call' | 'return'> & Partial<HistoryRecord>

/** An operation in the form that reports use. */
export interface Row {
  readonly line: number
  readonly process: string
  readonly key: string
  readonly call: number
  /** OPEN_RETURN if the outcome is unknown. */
  readonly return: number
  readonly coded: Coded
}

/**
 * The operations of a history. Two kinds are counted but not stored, because they cannot affect the verdict:
 * - operations that certainly did not happen
 * - operations of unknown outcome that would have had no effect
 */
export class History {
  /** The model of the keys, unless `append` names another. */
  readonly model: Model
  /** @internal */
  readonly machine: Machine
  /** @internal */
  readonly values: Values = new Values()
  /** The keys, in the order of their first stored operations. */
  readonly keys: string[] = []
  /** The number of answered reads that allowed a stale value, which only the harness records. A verdict says nothing of their age. */
  staleReads = 0
  /** Lines read, by type. */
  readonly counts: { ok: number; fail: number; info: number } = { ok: 0, fail: 0, info: 0 }
  /** The number of stored rows. Rows are numbered from 0. */
  size = 0
  #capacity = FIRST_ROWS
  /** Per row: call, return, epoch, version, clock. */
  #times = new Float64Array(FIRST_ROWS * TIMES)
  /** Per row: line, process, key, kind, changes, argument, extra, result. */
  #numbers = new Int32Array(FIRST_ROWS * NUMBERS)
  readonly #machines = new Map<Model, Machine>()
  /** The machine of each key, by its index in `keys`. */
  readonly #keyMachines: Machine[] = []
  readonly #removals = new RepeatedRemovals()
  readonly #keyIds = new Map<string, number>()
  readonly #processes: string[] = []
  readonly #processIds = new Map<string, number>()

  /** Creates an empty history. */
  constructor(model: Model) {
    this.model = model
    this.machine = this.#machineFor(model)
  }

  /** Adds an operation. Throws `HistoryError` if the record does not fit the model. All operations of a key need the same model. */
  append(record: HistoryRecord, line: number, model: Model = this.model): void {
    const machine = this.#machineFor(model)
    const coded = this.#encode(machine, record, line)
    const repeats = this.#removals.add(record, line, machine, coded)
    this.counts[record.type] += 1
    if (record.type === 'ok' || (record.type === 'info' && coded.changes))
      this.#store(record, line, coded, model)
    for (const { process, call, ...repeat } of repeats)
      this.#store({ key: record.key, process, call, return: null }, repeat.line, repeat.coded, model)
  }

  #store(record: StoredRecord, line: number, coded: Coded, model: Model): void {
    const machine = this.#machineFor(model)

    if (this.size === this.#capacity) this.#grow()
    const times = this.size * TIMES
    this.#times[times] = record.call
    this.#times[times + 1] = record.return ?? OPEN_RETURN
    this.#times[times + 2] = record.epoch ?? NaN
    this.#times[times + 3] = record.version ?? NaN
    this.#times[times + 4] = record.clock ?? NaN
    const numbers = this.size * NUMBERS
    this.#numbers[numbers] = line
    this.#numbers[numbers + 1] = idIn(this.#processIds, this.#processes, record.process)
    this.#numbers[numbers + 2] = idIn(this.#keyIds, this.keys, record.key)
    this.#numbers[numbers + 3] = coded.kind
    this.#numbers[numbers + 4] = coded.changes ? 1 : 0
    this.#numbers[numbers + 5] = coded.argument
    this.#numbers[numbers + 6] = coded.extra
    this.#numbers[numbers + 7] = coded.result
    if ((this.#keyMachines[this.#keyOf(this.size)] ??= machine) !== machine)
      throw new Error(`line ${line}: the key ${record.key} already has another model than ${model.name}`)
    this.size += 1
  }

  /** Returns the rows of each key, in the order of the lines. */
  rowsByKey(): Int32Array[] {
    const counts = new Int32Array(this.keys.length)
    for (let row = 0; row < this.size; row += 1)
      counts[this.#keyOf(row)] = (counts[this.#keyOf(row)] ?? 0) + 1
    const rows = Array.from(counts, (count) => new Int32Array(count))
    const filled = new Int32Array(this.keys.length)
    for (let row = 0; row < this.size; row += 1) {
      const key = this.#keyOf(row)
      const at = filled[key] ?? 0
      const list = rows[key]
      if (list !== undefined) list[at] = row
      filled[key] = at + 1
    }
    return rows
  }

  /** @internal */
  machineOf(row: number): Machine {
    return this.#keyMachines[this.#keyOf(row)] ?? this.machine
  }

  /** @internal */
  callOf(row: number): number {
    return this.#times[row * TIMES] ?? NaN
  }

  /** @internal */
  returnOf(row: number): number {
    return this.#times[row * TIMES + 1] ?? NaN
  }

  /** @internal Returns NaN if the system under test reported no epoch. */
  epochOf(row: number): number {
    return this.#times[row * TIMES + 2] ?? NaN
  }

  /** @internal */
  versionOf(row: number): number {
    return this.#times[row * TIMES + 3] ?? NaN
  }

  /** @internal */
  clockOf(row: number): number {
    return this.#times[row * TIMES + 4] ?? NaN
  }

  /** @internal */
  codedOf(row: number): Coded {
    const at = row * NUMBERS
    const numbers = this.#numbers
    const clock = this.clockOf(row)
    return {
      kind: numbers[at + 3] ?? 0,
      changes: numbers[at + 4] === 1,
      argument: numbers[at + 5] ?? 0,
      extra: numbers[at + 6] ?? 0,
      result: numbers[at + 7] ?? 0,
      clock: Number.isNaN(clock) || this.returnOf(row) === OPEN_RETURN ? -1 : clock,
    }
  }

  /** Returns the `line`, `process`, `key`, `call` and `return` of a row that a verdict names. */
  row(row: number): Row {
    return {
      line: this.#numbers[row * NUMBERS] ?? 0,
      process: this.#processes[this.#numbers[row * NUMBERS + 1] ?? 0] ?? '',
      key: this.keys[this.#keyOf(row)] ?? '',
      call: this.callOf(row),
      return: this.returnOf(row),
      coded: this.codedOf(row),
    }
  }

  #keyOf(row: number): number {
    return this.#numbers[row * NUMBERS + 2] ?? 0
  }

  #machineFor(model: Model): Machine {
    let machine = this.#machines.get(model)
    if (machine === undefined) this.#machines.set(model, (machine = model.start(this.values)))
    return machine
  }

  #encode(machine: Machine, record: HistoryRecord, line: number): Coded {
    try {
      // An operation that certainly did not happen has no result to check.
      return machine.encode(record.type === 'fail' ? { ...record, type: 'info' } : record)
    } catch (error) {
      if (error instanceof HistoryFieldError) throw new HistoryError(line, error.field, error.message)
      throw error
    }
  }

  #grow(): void {
    this.#capacity *= 2
    const times = new Float64Array(this.#capacity * TIMES)
    times.set(this.#times)
    this.#times = times
    const numbers = new Int32Array(this.#capacity * NUMBERS)
    numbers.set(this.#numbers)
    this.#numbers = numbers
  }
}

function idIn(ids: Map<string, number>, names: string[], name: string): number {
  let id = ids.get(name)
  if (id === undefined) {
    id = names.push(name) - 1
    ids.set(name, id)
  }
  return id
}
