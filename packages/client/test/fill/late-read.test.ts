// A process can be paused between the read of `getOrSet` and its next step.
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { inVirtualTime } from '../support/loaders.ts'
import { ending } from '../support/scripted.ts'

test('getOrSet fails with TIMEOUT if its read ends after the deadline', () =>
  inVirtualTime(async ({ cluster: { addresses, runtime } }) => {
    let pausedMs = 0
    const clock = {
      wallMs: () => runtime.clock.wallMs(),
      monotonicMs: () => runtime.clock.monotonicMs() + pausedMs,
    }
    const cache = await connect(addresses, { runtime: { ...runtime, clock } })
    const options = { timeout: 1_000, observer: () => void (pausedMs = 2_000) }
    expect(await ending(cache.getOrSet('k', () => 1, options))).toEqual({
      code: 'TIMEOUT',
      outcome: 'not-done',
    })
  }))
