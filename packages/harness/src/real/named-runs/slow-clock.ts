// A negative control that slows down a client's clock. It shows how much slowdown Quorate's guarantees tolerate, and that the checkers
// detect the failures beyond that point: a stale near cache read, and a lock with two holders.
import { describeOperation, type Violation } from '../../shared/check/violation.ts'
import { checkRun } from '../command-line/check-run.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { printLine } from '../../shared/command-line/output.ts'

const CASES = [
  { slowdown: 4, expected: 'ok' },
  { slowdown: 5, expected: 'illegal' },
] as const

export const slowClock: NamedRun = checkRun({
  name: 'slow-clock',
  about:
    'simulated negative control: near caches and locks must fail when clocks run over four times too slow',
  flags: {},
  check: async () => {
    // Imported lazily, because the simulator pulls in the whole node, which every other run would otherwise have to load too.
    const { readWithSlowClock } = await import('../../simulator/seed/near-cache-scenario.ts')
    const { holdWithSlowClock } = await import('../../simulator/seed/lock-scenario.ts')
    const scenes = { reader: readWithSlowClock, holder: holdWithSlowClock }
    const failures: string[] = []
    for (const [who, play] of Object.entries(scenes))
      for (const { slowdown, expected } of CASES) {
        const violations = await play(1 / slowdown)
        const found = violations.length === 0 ? 'ok' : 'illegal'
        const line = `the ${who}'s clocks are ${slowdown} times too slow: ${found}`
        printLine(line)
        printViolations(violations)
        if (found !== expected) failures.push(`${line}, expected ${expected}`)
      }
    return failures
  },
})

function printViolations(violations: readonly Violation[]): void {
  for (const { checker, message, operations } of violations) {
    printLine(`  ${checker}: ${message}`)
    for (const operation of operations) printLine(`    ${describeOperation(operation)}`)
  }
}
