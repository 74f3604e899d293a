// Makes assertions cheaper, without changing their results.
import { isDeepStrictEqual } from 'node:util'
import { expect } from 'vitest'

/** `toEqual` spends microseconds on each element of a typed array. It still judges all arrays that Node does not find equal. */
const areEqualArrays = (one: unknown, other: unknown): true | undefined =>
  (ArrayBuffer.isView(one) && isDeepStrictEqual(one, other)) || undefined

// Vitest runs this file again for each test file of a process, but keeps the testers.
const IS_ADDED = Symbol.for('quorate.equality-testers')
if (!(IS_ADDED in globalThis)) expect.addEqualityTesters([areEqualArrays])
Reflect.set(globalThis, IS_ADDED, true)
