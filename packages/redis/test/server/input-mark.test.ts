// When the input behind a full socket stops counting as old.
import { expect, it } from 'vitest'
import { afterPoll, InputMark, type InputMarkDeps } from '../../src/server/input-mark.ts'
import { testRuntime } from '../support/test-runtime.ts'

it('input stays old while each poll reads a full window, although the socket is never paused', async () => {
  const source = { receivedBytes: 0, waiting: null, reader: { unreadBytes: 0, isInCommand: false } }
  const deps = {
    socket: { destroyed: false, isPaused: () => false },
    source,
    timers: testRuntime.timers,
    pipeline: { added: 0 },
    after: (_: number, run: () => void) => run(),
  }
  const mark = new InputMark(deps as unknown as InputMarkDeps, false)
  const receive = async (polls: number, bytes: number): Promise<void> => {
    for (let poll = 0; poll < polls; poll++) {
      source.receivedBytes += bytes
      await new Promise<void>((resolve) => afterPoll(deps.timers, resolve))
    }
  }
  await receive(30, 65_536)
  expect(mark.isPlaced).toBe(false)
  await receive(10, 1_000)
  expect(mark.isPlaced).toBe(true)
})
