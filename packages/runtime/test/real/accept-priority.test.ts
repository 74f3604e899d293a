import { expect, test } from 'vitest'
import { AcceptPriority } from '../../src/real/accept-priority.ts'

const ACCEPT_MS = 0.25

/** Runs an event loop that accepts one connection in each turn, beside clients that always have `workMs` of requests. */
function acceptAll(connections: number, workMs: number) {
  let now = 0
  let isDeferred = false
  const ends: (() => void)[] = []
  const priority = new AcceptPriority({ now: () => now, endOfTurn: (callback) => ends.push(callback) })
  const waitsMs: number[] = []
  let acceptedAt = 0
  for (let turn = 0; turn <= connections; turn += 1) {
    if (turn < connections) {
      acceptedAt = now += ACCEPT_MS
      priority.accepted()
    }
    if (!priority.isDeferring) now += workMs
    else if (!isDeferred) {
      const since = now
      isDeferred = true
      priority.defer(() => {
        isDeferred = false
        waitsMs.push(now - since)
      })
    }
    for (const end of ends.splice(0)) end()
  }
  // One turn without a connection ends all waits, and lets the event loop sleep.
  expect([isDeferred, priority.isDeferring, ends.length]).toEqual([false, false, 0])
  return { acceptedAt, waitsMs }
}

test.each([2, 10, 50])(
  'beside turns of %i ms, new connections and requests each get half of the time',
  (workMs) => {
    const share = (4_000 * ACCEPT_MS) / acceptAll(4_000, workMs).acceptedAt
    expect(share).toBeGreaterThan(0.45)
    expect(share).toBeLessThan(0.6)
  },
)

test('requests wait for at most 50 ms, however long the last turn was', () => {
  expect(Math.ceil(Math.max(...acceptAll(1_000, 5_000).waitsMs))).toBe(50)
})

test('no request waits for a single connection, or while turns are short', () => {
  expect([acceptAll(1, 100).waitsMs, acceptAll(1_000, 1).waitsMs]).toEqual([[], []])
})
