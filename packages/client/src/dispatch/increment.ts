// The operation `incr`.
import { QuorateError } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { IncrOptions, Key } from '../api/options.ts'
import { ttlOf } from '../api/ttl.ts'
import type { UserOperations } from './user-operations.ts'

/** The command that begins a count with a ttl, if there is none yet. */
const zero = { op: 'set', value: { type: 'integer', integer: 0 }, condition: { type: 'ifAbsent' } } as const

export function increment(
  operations: UserOperations,
  key: Key,
  by: number,
  options: IncrOptions,
): Promise<number> {
  if (!Number.isSafeInteger(by))
    throw argumentInvalid(`the increment must be a safe integer, got ${String(by)}`)
  // `+ 0` turns -0 into 0: integers on the wire have no -0.
  const count = { op: 'incr', by: by + 0 } as const
  const ttl = ttlOf(options)
  const body = ttl === 0 ? count : { ...count, before: { commands: [{ ...zero, ttl }], answers: [] } }
  return operations.run(key, body, options, ({ result }) => {
    if (result.type === 'counted') return result.integer
    throw result.type === 'overflow' ? overflow(by) : notANumber()
  })
}

function notANumber(): QuorateError {
  return new QuorateError('NOT_A_NUMBER', 'not-done', 'the value is not an integer', {
    hint: 'incr works only on keys that hold a safe integer or do not exist',
  })
}

function overflow(by: number): QuorateError {
  return new QuorateError('OVERFLOW', 'not-done', `adding ${by} would overflow the safe integer range`)
}
