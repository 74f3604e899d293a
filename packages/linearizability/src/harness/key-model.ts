// Chooses the model of a key from the operations that the harness recorded on it.
import { type Model, REFUSED, UNKNOWN } from '../history/model.ts'
import { counter } from '../models/counter.ts'
import { casRegister } from '../models/register.ts'
import { ttlKey } from '../models/ttl-key.ts'
import type { Operation } from './operation.ts'
import {
  counterRecords,
  expiringRecords,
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
    const hasClocks = operations.every(({ type, position }) => type !== 'ok' || position !== null)
    return hasClocks ? [ttlKey, expiringRecords] : [expiringWithoutClock, valueRecords]
  }
  if (kinds.has('set') || kinds.has('cas')) {
    if (kinds.has('incr')) return [overwrittenCounter, valueRecords]
    return [casRegister, valuesIdentifyWrites(operations) ? registerRecords : valueRecords]
  }
  const isCounter = kinds.has('incr') || operations.some(({ seen }) => typeof seen?.value === 'number')
  return isCounter ? [counter, counterRecords] : [casRegister, registerRecords]
}

/** A workload in JavaScript may also store objects, which `registerRecords` cannot tell apart. */
function valuesIdentifyWrites(operations: readonly Operation[]): boolean {
  const writes = operations.filter(
    ({ f, type, applied }) => (f === 'set' || f === 'cas') && (applied || type === 'info'),
  )
  const values = writes.map(({ argument }) => argument).filter((value) => typeof value !== 'object')
  return new Set(values).size === writes.length
}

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
