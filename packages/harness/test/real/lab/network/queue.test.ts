// Slow links keep order, delay and rate (src/real/lab/network/queue.ts).
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { DelayQueue, type LinkShaping } from '../../../../src/real/lab/network/queue.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

interface Sent {
  readonly sentMs: number
  readonly bytes: number
  readonly arrivedMs: number
}

/** Sends packets with these pauses, and returns them in the order of their arrival. */
function send(
  shaping: LinkShaping,
  seed: number,
  packets: readonly { readonly pauseMs: number; readonly bytes: number }[],
) {
  const arrived: Sent[] = []
  const random = createSeededRandom(seed)
  const queue = new DelayQueue<Omit<Sent, 'arrivedMs'>>({
    shaping,
    random: () => random.next(),
    now: Date.now,
    arrive: (packet) => arrived.push({ ...packet, arrivedMs: Date.now() }),
  })
  for (const { pauseMs, bytes } of packets) {
    vi.advanceTimersByTime(pauseMs)
    queue.push({ sentMs: Date.now(), bytes }, bytes)
  }
  vi.runAllTimers()
  return arrived
}

const packets = fc.array(
  fc.record({ pauseMs: fc.nat({ max: 50 }), bytes: fc.integer({ min: 40, max: 1_500 }) }),
  { minLength: 1, maxLength: 50 },
)

test('the delay queue delivers all packets in order, after the delay and within the jitter', async () => {
  await fc.assert(
    fc.property(
      packets,
      fc.nat({ max: 100 }),
      fc.nat({ max: 50 }),
      fc.nat(),
      (sent, delayMs, jitterMs, seed) => {
        const arrived = send({ delayMs, jitterMs }, seed, sent)
        expect(arrived.map(({ bytes }) => bytes)).toEqual(sent.map(({ bytes }) => bytes))
        for (const { sentMs, arrivedMs } of arrived) {
          expect(arrivedMs - sentMs).toBeGreaterThanOrEqual(delayMs)
          expect(arrivedMs - sentMs).toBeLessThanOrEqual(delayMs + jitterMs + 1)
        }
      },
    ),
  )
})

test('a link with limited bandwidth delivers no faster than its limit', async () => {
  await fc.assert(
    fc.property(packets, fc.integer({ min: 1, max: 100 }), (sent, bytesPerMs) => {
      const arrived = send({ bytesPerSecond: bytesPerMs * 1_000 }, 1, sent)
      const [first] = arrived
      const last = arrived.at(-1)
      const bytes = arrived.reduce((sum, packet) => sum + packet.bytes, 0)
      expect((last?.arrivedMs ?? 0) - (first?.sentMs ?? 0)).toBeGreaterThanOrEqual(
        Math.floor(bytes / bytesPerMs),
      )
    }),
  )
})

test('the delay queue reports when it is full, and a flush delivers all its packets', () => {
  const arrived: string[] = []
  const queue = new DelayQueue<string>({
    shaping: { bytesPerSecond: 1_000 },
    random: () => 0,
    now: Date.now,
    arrive: (item) => arrived.push(item),
  })
  queue.push('first', 400)
  expect(queue.isFull).toBe(false)
  queue.push('second', 400)
  expect(queue.isFull).toBe(true)
  expect(arrived).toEqual([])
  queue.flush()
  expect(arrived).toEqual(['first', 'second'])
  vi.runAllTimers()
  expect(arrived).toHaveLength(2)
})
