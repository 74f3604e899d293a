// The work of a turn runs in the order of its phases, and takes no more turns of the event loop than it needs.
import type { Timers } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { Turn } from '../../src/base/turn.ts'

it.each([
  ['a later', 'clients', [['first', 'second']]],
  ['the same', 'log', [['first'], ['second']]],
  ['an earlier', 'propose', [['first'], ['second']]],
] as const)(
  'work added for %s phase runs in the same turn only if that phase is still to come',
  (_, phase, expected) => {
    const scheduled: (() => void)[] = []
    const timers = { endOfTurn: (run: () => void) => void scheduled.push(run) } as Timers
    const turn = new Turn(timers, (error) => expect.fail(error.message))
    const turns: string[][] = []
    turn.at('log', () => {
      turns.at(-1)?.push('first')
      turn.at(phase, () => void turns.at(-1)?.push('second'))
    })
    for (const run of scheduled) {
      turns.push([])
      run()
    }
    expect(turns).toEqual(expected)
  },
)
