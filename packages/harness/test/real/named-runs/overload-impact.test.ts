import { describe, expect, it } from 'vitest'
import { ordinaryMsOf, recoveryMsOf } from '../../../src/real/named-runs/bad-neighbour/impact.ts'

const operation = (process, callMs, returnMs, type = 'ok') => ({ process, callMs, returnMs, type })
/** One quick operation every 100 ms. */
const quick = (process, fromMs, toMs) =>
  Array.from({ length: (toMs - fromMs) / 100 }, (_, at) =>
    operation(process, fromMs + at * 100, fromMs + at * 100 + 5),
  )
/** The cause ends after one second. */
const recovery = (...parts) => recoveryMsOf(parts.flat(), 1_000, 100)

describe('the time to recover from an overload', () => {
  it('is zero if only operations before the end were slow', () => {
    expect(recovery(operation('a', 0, 900), quick('a', 900, 4_000))).toBe(0)
  })

  it('includes slow operations after a short quick period, but not after a long one', () => {
    const slowAt = (ms) => [
      ...quick('a', 0, ms),
      operation('a', ms, ms + 500),
      ...quick('a', ms + 500, 9_000),
    ]
    expect(recovery(slowAt(2_900))).toBe(2_400)
    expect(recovery(slowAt(3_100))).toBe(0)
    expect(recovery(slowAt(3_100), operation('b', 0, 1_200), quick('b', 1_200, 9_000))).toBe(2_600)
  })

  it('includes quick failures and unknown outcomes', () => {
    expect(recovery(operation('a', 1_500, 1_501, 'fail'), quick('a', 1_600, 9_000))).toBe(501)
    expect(recovery(operation('a', 900, null, 'info'), quick('a', 5_900, 9_000))).toBe(4_900)
  })

  it('is not known while any client still waits', () => {
    expect(recovery(quick('a', 0, 9_000), quick('b', 0, 500))).toBeNull()
    expect(recovery(quick('a', 0, 2_500))).toBeNull()
    expect(recovery()).toBeNull()
  })

  it('allows a longer latency on a machine that is slow without a cause', () => {
    expect(ordinaryMsOf(quick('a', 0, 1_000))).toBe(100)
    expect(ordinaryMsOf([operation('a', 0, 80), operation('a', 80, null, 'info')])).toBe(160)
    expect(ordinaryMsOf([operation('a', 0, 250)])).toBe(200)
  })
})
