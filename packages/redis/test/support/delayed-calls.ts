// Delays the calls of the port's client, as if they had to be repeated. Calls that the port does not order then overtake each other.
import type { Cache } from '@quorate/client'
import type { RawClient } from '@quorate/protocol'
import type { Timers } from '@quorate/runtime'

const BATCHED = ['readRaw', 'writeInOrder', 'runProgram'] as const

export function delayCalls(cache: Cache, timers: Timers, delayMs: () => number): void {
  const raw = cache as Cache & RawClient
  for (const name of BATCHED) {
    const call = raw[name].bind(raw) as (...args: unknown[]) => Promise<unknown>
    const delayed = async (...args: unknown[]): Promise<unknown> => {
      await new Promise<void>((resolve) => void timers.after(delayMs(), resolve))
      return call(...args)
    }
    Object.assign(raw, { [name]: delayed })
  }
}
