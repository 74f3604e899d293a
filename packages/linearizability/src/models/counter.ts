// The model of a counter. An absent counter is treated as 0. The state is the id of the counter's value.
import { ExactNumber, type JsonValue, showJson } from '../history/json-value.ts'
import type { HistoryRecord } from '../history/record.ts'
import { ABSENT, type Values } from '../history/values.ts'
import { optionalFlag, requiredResult, unknownFunction, requiredInteger } from './fields.ts'
import { type Coded, FALSE, type Machine, type Model, REFUSED, TRUE, UNKNOWN } from '../history/model.ts'

const GET = 0
const INCR = 1
const DEL = 2
const EVICT = 3
const functions = ['get', 'incr', 'del', 'evict']

export const counter: Model = {
  name: 'counter',
  summary: 'an integer: get, incr by a value, del, evict',
  start: (values): Machine => ({
    initial: ABSENT,
    encode: (record) => encode(record, values),
    step: (state, operation) => step(state, operation, values),
    showState: (state) => values.show(state),
    showOperation: (operation) => show(operation, values),
  }),
}

function encode(record: HistoryRecord, values: Values): Coded {
  const kind = functions.indexOf(record.f)
  const known = record.type === 'ok' && record.result !== undefined
  const code = (argument: number, result: number, changes: boolean): Coded => ({
    kind,
    argument,
    extra: UNKNOWN,
    result,
    clock: UNKNOWN,
    changes,
  })
  switch (kind) {
    case GET: {
      if (record.type === 'info') return code(UNKNOWN, UNKNOWN, false)
      const result = requiredResult(record)
      return code(UNKNOWN, values.id(result === null ? null : requiredInteger(result, 'result')), false)
    }
    case INCR: {
      const by = values.id(requiredInteger(record.value, 'value'))
      const result =
        known && record.result !== null ? values.id(requiredInteger(record.result, 'result')) : UNKNOWN
      return code(by, result, true)
    }
    case DEL: {
      const existed = optionalFlag(record)
      return code(UNKNOWN, existed, existed !== FALSE)
    }
    case EVICT:
      return code(UNKNOWN, UNKNOWN, true)
    default:
      throw unknownFunction(record, functions)
  }
}

function step(state: number, { kind, argument, result }: Coded, values: Values): number {
  switch (kind) {
    case GET:
      return state === result || (state === ABSENT && values.value(result) === 0) ? state : REFUSED
    case INCR: {
      const id = values.id(sum(values.value(state) ?? 0, Number(values.value(argument))))
      return result === UNKNOWN || result === id ? id : REFUSED
    }
    case DEL:
      return result === UNKNOWN || (state !== ABSENT) === (result === TRUE) ? ABSENT : REFUSED
    default:
      return ABSENT
  }
}

/** Each step is below 2^53, but the sum of the steps may not be. */
function sum(count: JsonValue, by: number): JsonValue {
  if (typeof count === 'number' && Number.isSafeInteger(count + by)) return count + by
  const exact = BigInt(showJson(count)) + BigInt(by)
  return Number.isSafeInteger(Number(exact)) ? Number(exact) : new ExactNumber(String(exact))
}

function show({ kind, argument, result }: Coded, values: Values): string {
  if (kind === GET) return `get -> ${values.show(result)}`
  if (kind === INCR)
    return `incr ${values.show(argument)}${result === UNKNOWN ? '' : ` -> ${values.show(result)}`}`
  return kind === DEL ? `del${result === UNKNOWN ? '' : ` -> ${result === TRUE}`}` : 'evict'
}
