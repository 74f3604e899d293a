// Leases and ages rest on a monotonic clock. These tests say when it may not be believed.
import { describe, expect, it } from 'vitest'
import { ClockMonitor } from '../../../src/replication/heartbeat/clock-monitor.ts'

function watched(): {
  readonly watch: ClockMonitor
  readonly at: { now: number; wall: number }
  readonly pass: (ms: number) => void
} {
  const at = { now: 5_000, wall: 1_000_000 }
  const watch = new ClockMonitor({ monotonicMs: () => at.now, wallMs: () => at.wall })
  watch.ticked()
  const pass = (ms: number): void => {
    at.now += ms
    at.wall += ms
  }
  // The first tick after the start: times from before the start are void.
  pass(50)
  watch.ticked()
  return { watch, at, pass }
}

describe('the clocks of a node', () => {
  it('no lease is voided while the wall clock and the monotonic clock advance together', () => {
    const { watch, at, pass } = watched()
    const sentAt = at.now
    for (let ticks = 0; ticks < 20; ticks += 1) {
      pass(50)
      watch.ticked()
    }
    expect(watch.leaseVoidedAt()).toBeLessThan(sentAt)
    expect(watch.trustedAge(500)).toBe(500)
  })

  it.each([
    [50, false],
    [51, true],
    [-50, false],
    [-51, true],
  ])(
    'D6: a wall-clock jump of %i ms since a heartbeat was sent voids the lease: %s (checked at the read)',
    (by, isVoid) => {
      const { watch, at, pass } = watched()
      const sentAt = at.now
      pass(10)
      at.wall += by
      expect(watch.leaseVoidedAt() >= sentAt).toBe(isVoid)
      expect(watch.trustedAge(10) === null).toBe(isVoid)
    },
  )

  it('D6: wall-clock jumps in opposite directions do not cancel out for a heartbeat that was sent between them', () => {
    const { watch, at, pass } = watched()
    at.wall += 40
    watch.check()
    const sentAt = at.now
    pass(10)
    at.wall -= 60
    expect(watch.leaseVoidedAt()).toBeGreaterThanOrEqual(sentAt)
  })

  it('after a wall-clock jump, leases and ages that start later are trusted again', () => {
    const { watch, at, pass } = watched()
    at.wall += 3_600_000
    const voidedAt = watch.leaseVoidedAt()
    pass(1)
    expect(watch.leaseVoidedAt()).toBe(voidedAt)
    expect(at.now).toBeGreaterThan(voidedAt)
    expect(watch.trustedAge(0.5)).toBe(0.5)
    expect(watch.trustedAge(1)).toBeNull()
  })
})

describe('event-loop stalls', () => {
  it('D6: a stall voids the leases from before its end, even for a read that is handled before the next tick', () => {
    const { watch, at, pass } = watched()
    const sentAt = at.now
    pass(100)
    expect(watch.leaseVoidedAt()).toBeLessThan(sentAt)
    pass(1)
    expect(watch.leaseVoidedAt()).toBe(at.now)
    watch.ticked()
    pass(40)
    expect(watch.leaseVoidedAt()).toBe(at.now - 40)
  })

  it('a stall does not invalidate the age of a stale read, because the monotonic clock kept running', () => {
    const { watch, pass } = watched()
    pass(5_000)
    expect(watch.trustedAge(5_000)).toBe(5_000)
  })
})
