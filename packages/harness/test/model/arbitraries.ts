// The parts that the generators of programs share (programs.ts, collection-programs.ts).
import * as fc from 'fast-check'
import { TICK_MS } from './program.ts'

export type Fields = Record<string, fc.Arbitrary<unknown>>

export const of = fc.constantFrom
export const yes = fc.constant(true)
export const weighted = <T>(...choices: [weight: number, fc.Arbitrary<T>][]): fc.Arbitrary<T> =>
  fc.oneof({ withCrossShrink: true }, ...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })))
/** Has the value once in `times`. */
export const sometimes = <T>(times: number, arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  weighted<T | undefined>([times - 1, fc.constant(undefined)], [1, arbitrary])
/** Merges the drawn objects, and leaves out the fields that are undefined. */
export const merged = (...parts: fc.Arbitrary<object | undefined>[]): fc.Arbitrary<object> =>
  fc
    .tuple(...parts)
    .map((drawn) =>
      Object.fromEntries(
        drawn.flatMap((part) => Object.entries(part ?? {})).filter(([, value]) => value !== undefined),
      ),
    )
export const object = (fields: Fields): fc.Arbitrary<object> => merged(fc.record(fields))
/** Has one of the fields, once in `times`. */
export const oneOf = (times: number, fields: Fields): fc.Arbitrary<object | undefined> =>
  sometimes(
    times,
    fc.oneof(...Object.entries(fields).map(([name, value]) => value.map((drawn) => ({ [name]: drawn })))),
  )

export const LONG = 30 * TICK_MS
export const ttl = of(0.5 * TICK_MS, 0.5 * TICK_MS, 1.5 * TICK_MS)
/** The options that every call has. */
export const operationFields: Fields = {
  timeout: of(LONG),
  observer: yes,
  signal: of('idle', 'idle', 'aborted'),
}
