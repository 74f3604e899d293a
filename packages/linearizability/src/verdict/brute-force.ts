// A brute-force checker that tries every order consistent with real time. It is slow but short, and independent of the engines. It memoizes
// only which sets of operations led to which states.
import type { Problem } from '../engines/problem.ts'
import { OPEN } from '../history/key-history.ts'

export type BruteForceVerdict = 'ok' | 'illegal' | 'unknown'

/** Returns `unknown` after `stepsMax` steps, where a step examines one operation. */
export function bruteForce(problem: Problem, stepsMax: number = Infinity): BruteForceVerdict {
  const { operations, initial } = problem
  const tried = new Set<string>()
  let steps = 0

  function explains(done: bigint, state: number): boolean {
    steps += operations.length
    if (steps > stepsMax) throw new OutOfSteps()
    const left = operations.flatMap((_, index) => (((done >> BigInt(index)) & 1n) === 0n ? [index] : []))
    const firstEnd = left.reduce((least, index) => Math.min(least, operations[index]?.return ?? OPEN), OPEN)
    // All completed operations have been linearized.
    if (firstEnd === OPEN) return true
    const situation = `${state} ${done}`
    if (tried.has(situation)) return false
    tried.add(situation)
    return left.some((index) => {
      if ((operations[index]?.call ?? 0) > firstEnd) return false
      const next = problem.step(state, index)
      return next >= 0 && explains(done | (1n << BigInt(index)), next)
    })
  }

  try {
    return explains(0n, initial) ? 'ok' : 'illegal'
  } catch (error) {
    // A RangeError is a stack overflow from deep recursion. Treat it like running out of steps.
    if (error instanceof OutOfSteps || error instanceof RangeError) return 'unknown'
    throw error
  }
}

class OutOfSteps extends Error {}
