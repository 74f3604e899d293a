// When a busy node takes a close for planned. harness/test/end-to-end/abandoned-commands.test.ts has the failovers.
import { expect, it } from 'vitest'
import { afterPoll } from '../../src/server/input-mark.ts'
import { PlannedClose, type PlannedCloseDeps } from '../../src/server/planned-close.ts'
import { testRuntime } from '../support/test-runtime.ts'

it.each(['DEL k\nquit\n', '*1\r\n$4\r\nQUIT\r\n'])(
  'a close after %j has followed at once if the next poll finds it, however late that poll is',
  async (input) => {
    const deps = {
      source: { isEmpty: true, holdsQuit: () => true },
      pipeline: { inFlight: 0 },
      timers: testRuntime.timers,
      now: () => 300,
    }
    const open = (): PlannedClose => new PlannedClose(deps as unknown as PlannedCloseDeps)
    const [prompt, late] = [open(), open()]
    for (const close of [prompt, late]) close.received(Buffer.from(input), 0)
    setImmediate(prompt.left)
    await new Promise<void>((resolve) => afterPoll(deps.timers, resolve))
    late.left()
    expect([prompt.isPlanned, late.isPlanned]).toEqual([true, false])
  },
)
