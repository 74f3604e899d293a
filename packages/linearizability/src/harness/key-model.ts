// Chooses the model of a key from the operations that the harness recorded on it, because users name their keys freely. A key that fits no
// model is `unknown`, never `ok`.
import { ExactNumber } from '../history/json-value.ts'
import { type Model, REFUSED, UNKNOWN } from '../history/model.ts'
import { counter } from '../models/counter.ts'
import { casRegister } from '../models/register.ts'
import { TTL_MAX, ttlKey } from '../models/ttl-key.ts'
import type { Operation } from './operation.ts'
import {
  counterRecords,
  expiringRecords,
  possibleWrites,
  type RecordedOperation,
  registerRecords,
  valueRecords,
} from './records.ts'

export interface ModelledKey<One extends Operation> {
  readonly model: Model
  readonly recorded: RecordedOperation<One>[]
}

/** Converts the operations of one key. If no model has all of them, the model that is returned gives the verdict `unknown`. */
export function modelKey<One extends Operation>(operations: readonly One[]): ModelledKey<One> {
  const [model, recordsOf] = choose(operations)
  // Each record refers to the very operation that was passed in.
  return { model, recorded: recordsOf(operations) as RecordedOperation<One>[] }
}

function choose(operations: readonly Operation[]): readonly [Model, typeof registerRecords] {
  const kinds = new Set(operations.map(({ f }) => f))
  if (kinds.has('touch') || kinds.has('persist') || operations.some(({ ttl }) => ttl !== undefined)) {
    if (kinds.has('incr') || kinds.has('cas')) return [expiringUpdates, valueRecords]
    if (!operations.every(hasModelledTtl)) return [unreadableTtl, valueRecords]
    const hasClocks = operations.every(({ type, position }) => type !== 'ok' || position !== null)
    return hasClocks ? [ttlKey, expiringRecords] : [expiringWithoutClock, valueRecords]
  }
  if (kinds.has('set') || kinds.has('cas')) {
    if (kinds.has('incr')) return [overwrittenCounter, valueRecords]
    return [casRegister, valuesIdentifyWrites(operations) ? registerRecords : valueRecords]
  }
  const isCounter = kinds.has('incr') || operations.some(({ seen }) => isNumber(seen?.value))
  return isCounter ? [counter, counterRecords] : [casRegister, registerRecords]
}

const isNumber = (value: unknown): boolean => typeof value === 'number' || value instanceof ExactNumber

/** `registerRecords` compares values as text, so it cannot tell objects apart, or 1 from '1'. */
function valuesIdentifyWrites(operations: readonly Operation[]): boolean {
  const writes = possibleWrites(operations).map(({ argument }) => argument)
  const type = typeof writes[0]
  const values = [...writes, ...operations.map(({ seen }) => seen?.value ?? null)]
  const isOneType = values.every((value) => value === null || typeof value === type)
  return isOneType && type !== 'object' && new Set(writes).size === writes.length
}

/** A workload in JavaScript can pass any duration that the client takes, such as '5s'. */
const hasModelledTtl = ({ ttl = 1 }: Operation): boolean =>
  Number.isInteger(ttl) && ttl >= 1 && ttl <= TTL_MAX

const unreadableTtl = noModel('a ttl must be a whole number of milliseconds, from 1 up to 24 days')
const expiringUpdates = noModel('no model has incr or cas on a key that expires')
const expiringWithoutClock = noModel("the key expires, but an answer lacks the store's clock")
const overwrittenCounter = noModel('no model has incr beside set or cas')

/** Returns a stand-in that keeps a key's operations, so that the verdict names the key instead of passing over it. */
function noModel(whyUndecidable: string): Model {
  return {
    name: 'unsupported',
    summary: whyUndecidable,
    start: (values) => ({
      whyUndecidable,
      initial: 0,
      encode: ({ f }) => ({
        kind: values.id(f),
        argument: UNKNOWN,
        extra: UNKNOWN,
        result: UNKNOWN,
        clock: UNKNOWN,
        changes: true,
      }),
      step: () => REFUSED,
      showOperation: ({ kind }) => values.show(kind),
      showState: () => 'unknown',
    }),
  }
}
