import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { DEBT_MS_MAX, IN_FLIGHT_MAX, OVERLAP_MS, Pacer, SHORT_FLIGHT_MS } from '../src/pacer.ts'
import { VirtualTime } from '../src/memory/virtual-time.ts'

/** A sender whose thread is idle for as long as the test says. */
function sender() {
  const time = new VirtualTime()
  const state = { idleMs: 0, inFlight: 0, overlaps: 0, retries: 0 }
  const pacer = new Pacer({ timers: time.timers, idleMs: () => state.idleMs }, () => (state.retries += 1))
  const trySend = (): boolean => {
    if (!pacer.allows(state.inFlight)) return false
    pacer.sent(state.inFlight)
    state.overlaps += state.inFlight
    state.inFlight += 1
    return true
  }
  const end = (): void => {
    state.inFlight = Math.max(0, state.inFlight - 1)
    if (state.inFlight === 0) pacer.drained()
  }
  return { time, state, trySend, end }
}

const idleUpTo = (max: number) => fc.double({ min: 0, max, noNaN: true })

it('a batch never waits for nothing, and each overlap needs idle time with a batch in flight', async () => {
  const step = fc.oneof(fc.constantFrom('send', 'send', 'end'), idleUpTo(5))
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300, size: 'max' }), (steps) => {
      const { state, trySend, end } = sender()
      let idleInFlightMs = 0
      for (const one of steps) {
        const wasEmpty = state.inFlight === 0
        const isRefused = one === 'send' && !trySend()
        expect(isRefused && wasEmpty).toBe(false)
        if (one === 'end') end()
        else if (one !== 'send') {
          state.idleMs += one
          if (!wasEmpty) idleInFlightMs += one
        }
        expect(state.overlaps * OVERLAP_MS).toBeLessThanOrEqual(idleInFlightMs + 1e-9)
      }
    }),
  )
})

it('short flights never add up to an overlap, however long the thread is idle between them', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(idleUpTo(0.99 * SHORT_FLIGHT_MS), idleUpTo(1_000))), (flights) => {
      const { state, trySend, end } = sender()
      for (const [inFlightMs, betweenMs] of flights) {
        expect(trySend()).toBe(true)
        expect(trySend()).toBe(false)
        state.idleMs += inFlightMs
        end()
        state.idleMs += betweenMs
      }
    }),
  )
})

it('one long flight after many short ones allows no overlap, but a lasting delay soon does', () => {
  const { state, trySend, end } = sender()
  const overlapsAfter = (idleMs: number): boolean => {
    trySend()
    state.idleMs += idleMs
    const overlaps = trySend()
    while (state.inFlight > 0) end()
    return overlaps
  }
  for (let flight = 0; flight < 1_000; flight += 1) overlapsAfter(SHORT_FLIGHT_MS / 2)
  expect(overlapsAfter(DEBT_MS_MAX / 2)).toBe(false)
  expect([1, 2, 3].map(() => overlapsAfter(DEBT_MS_MAX / 4))).toEqual([false, false, true])
})

it('after a long flight, a few batches leave at once, and further ones are spaced', () => {
  const { state, trySend, end } = sender()
  trySend()
  state.idleMs += 1_000
  end()
  while (trySend());
  expect(state.inFlight).toBeGreaterThan(2)
  expect(state.inFlight).toBeLessThan(IN_FLIGHT_MAX / 4)
  state.idleMs += state.inFlight * OVERLAP_MS
  expect([trySend(), trySend()]).toEqual([true, false])
})

it.each([5, 70, 100])('with a round trip of %i ms, a backlog leaves at short intervals', (roundTripMs) => {
  const { state, trySend, end } = sender()
  const sentAt: number[] = []
  for (let ended = 0; state.idleMs < 5 * roundTripMs; state.idleMs += 0.05) {
    for (; sentAt[ended] + roundTripMs <= state.idleMs; ended += 1) end()
    if (trySend()) sentAt.push(state.idleMs)
  }
  const intervals = sentAt.slice(1).map((at, index) => at - sentAt[index])
  expect(Math.max(...intervals)).toBeLessThan(SHORT_FLIGHT_MS + roundTripMs / 20)
})

it('no amount of idle time allows more than IN_FLIGHT_MAX batches', () => {
  const { state, trySend } = sender()
  for (let count = 0; count < 2 * IN_FLIGHT_MAX; count += 1) {
    state.idleMs += 100
    trySend()
  }
  expect(state.inFlight).toBe(IN_FLIGHT_MAX)
})

it('a refused batch is retried once, unless the batches in flight end first', async () => {
  const { time, state, trySend, end } = sender()
  expect([trySend(), trySend(), trySend()]).toEqual([true, false, false])
  await time.run(100)
  expect(state.retries).toBe(1)
  trySend()
  end()
  await time.run(100)
  expect(state.retries).toBe(1)
})
