// The model of a lock with strictly increasing fencing tokens. If no response revealed a token, only a lower bound is known for it.
import type { JsonValue } from '../history/json-value.ts'
import type { HistoryRecord } from '../history/record.ts'
import type { Values } from '../history/values.ts'
import { requiredFlag, requiredResult, unknownFunction, requiredInteger } from './fields.ts'
import { type Coded, FALSE, type Machine, type Model, REFUSED, TRUE, UNKNOWN } from '../history/model.ts'
import { StateTable } from './state-table.ts'

const ACQUIRE = 0
const RELEASE = 1
const HOLDER = 2
const EXPIRE = 3
const functions = ['acquire', 'release', 'holder', 'expire']
/** The result code for `null`: `holder` found the lock free, or `acquire` failed. */
const NOBODY = -2

interface State {
  readonly held: boolean
  /** The last token issued, or its lower bound if `isTokenKnown` is false. */
  readonly token: number
  readonly isTokenKnown: boolean
}

export const fencedLock: Model = {
  name: 'fenced-lock',
  summary: 'a lock: acquire -> token or null, release of a token, holder -> token or null, expire',
  start: (values): Machine => {
    const states = new StateTable<State>(
      ({ held, token, isTokenKnown }) => `${held} ${token} ${isTokenKnown}`,
    )
    const token = (id: number) => (id < 0 ? id : Number(values.value(id)))
    return {
      initial: states.id({ held: false, token: 0, isTokenKnown: true }),
      encode: (record) => encode(record, values),
      step: (id, { kind, argument, result }) => {
        const state = states.get(id)
        const next =
          kind === ACQUIRE || kind === HOLDER
            ? (kind === ACQUIRE ? acquire : holder)(state, token(result))
            : release(state, token(argument), result)
        return next === undefined ? REFUSED : next === state ? id : states.id(next)
      },
      showState: (id) => {
        const state = states.get(id)
        const name = `${state.isTokenKnown ? '' : 'at least '}${state.token}`
        return state.held ? `held with ${name}` : `free after ${name}`
      },
      showOperation: ({ kind, argument, result }) => {
        const argumentText = argument === UNKNOWN ? '' : ` ${token(argument)}`
        if (result === UNKNOWN) return `${functions[kind] ?? ''}${argumentText}`
        const answer = kind === RELEASE ? result === TRUE : result === NOBODY ? null : token(result)
        return `${functions[kind] ?? ''}${argumentText} -> ${answer}`
      },
    }
  },
}

function acquire(state: State, token: number): State | undefined {
  if (token === NOBODY) return state.held ? state : undefined
  if (state.held) return undefined
  if (token === UNKNOWN) return { held: true, token: state.token + 1, isTokenKnown: false }
  // If the last token is unknown, `state.token` is its lower bound, so a new token must exceed `state.token` in either case.
  return token > state.token ? { held: true, token, isTokenKnown: true } : undefined
}

function release(state: State, token: number, result: number): State | undefined {
  if (result === FALSE) return state.held && state.isTokenKnown && state.token === token ? undefined : state
  // An expiry without a token is always legal. It frees the lock, which may have been free already.
  if (token === UNKNOWN) return state.held ? { ...state, held: false } : state
  if (!state.held) return undefined
  return mayBe(state, token) ? { held: false, token, isTokenKnown: true } : undefined
}

function holder(state: State, token: number): State | undefined {
  if (token === NOBODY) return state.held ? undefined : state
  return state.held && mayBe(state, token) ? { held: true, token, isTokenKnown: true } : undefined
}

function mayBe(state: State, token: number): boolean {
  return state.isTokenKnown ? state.token === token : token >= state.token
}

function encode(record: HistoryRecord, values: Values): Coded {
  const kind = functions.indexOf(record.f)
  const certain = record.type === 'ok'
  const token = (value: JsonValue | undefined, field: string) => values.id(requiredInteger(value, field))
  const answer = () => {
    if (!certain) return UNKNOWN
    const result = requiredResult(record)
    return result === null ? NOBODY : token(result, 'result')
  }
  const code = (argument: number, result: number, changes: boolean): Coded => ({
    kind,
    argument,
    extra: UNKNOWN,
    result,
    clock: UNKNOWN,
    changes,
  })
  switch (kind) {
    case ACQUIRE: {
      const given = answer()
      return code(UNKNOWN, given, given !== NOBODY)
    }
    case RELEASE: {
      const released = requiredFlag(record)
      return code(token(record.value, 'value'), released, released !== FALSE)
    }
    case HOLDER:
      return code(UNKNOWN, answer(), false)
    case EXPIRE: {
      const { value } = record
      return code(value === undefined || value === null ? UNKNOWN : token(value, 'value'), UNKNOWN, true)
    }
    default:
      throw unknownFunction(record, functions)
  }
}
