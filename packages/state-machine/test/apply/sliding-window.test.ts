// `limit` against an exact log of all allowed calls (docs/correctness.md, rule 35).
import { encodeLimitValue, encodeValue, limits } from '@quorate/protocol'
import * as fc from 'fast-check'
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { execute, isUnknownCommand } from '../../src/apply/execute.ts'
import type { LimitDecision, LimitRequest } from '../../src/apply/sliding-window.ts'
import { isExpired, makeEntry, type MaybeEntry } from '../../src/entries/entry.ts'
import { commandsEntry, foundFor, GROUP, StateTestReplica } from '../support/replica.ts'

const key = Uint8Array.of(1)

/** One key's entry, beside the exact log. */
class LimitedKey {
  clock = 1_800_000_000_000
  #entry: MaybeEntry = null
  readonly #log: { readonly until: number; readonly cost: number }[] = []

  /** Returns the exact cost in the window, if every call counted for `extraMs` longer. */
  used(extraMs = 0): number {
    return this.#log.reduce((sum, { until, cost }) => (until + extraMs > this.clock ? sum + cost : sum), 0)
  }

  /** Executes a call after `delayMs`, without keeping its effect. */
  preview(request: LimitRequest, delayMs: number): LimitDecision['result'] & { written: MaybeEntry } {
    const clock = this.clock + delayMs
    const before = this.#entry !== null && isExpired(this.#entry.deadline, clock) ? null : this.#entry
    const execution = execute({ op: 'limit', key, ...request }, before, { clock, version: 1 })
    assert(execution.result.type === 'limited')
    return { ...execution.result, written: execution.changed ? execution.entry : null }
  }

  /** Executes a call, and checks the promises that hold for any mix of arguments. */
  call(request: LimitRequest): LimitDecision['result'] {
    const { written, ...result } = this.preview(request, 0)
    assert.equal(written !== null, result.allowed && request.cost > 0, 'only a counted call writes')
    if (written === null) return result
    assert(written.value.length <= Math.min(645, (this.#entry?.value.length ?? 18) + 19), 'bounded state')
    this.#entry = written
    this.#log.push({ until: this.clock + request.windowMs, cost: request.cost })
    assert(this.used() <= request.max, 'never more than max')
    assert.equal(written.deadline, Math.max(...this.#log.map(({ until }) => until)))
    return result
  }
}

const rule = fc.record({
  max: fc.constantFrom(0, 1, 5, 32, 33, 60, 1_000, Number.MAX_SAFE_INTEGER),
  windowMs: fc.constantFrom(1, 31, 33, 100, 640, 60_000, limits.ttlMs),
})
/** `pause` is in thousandths of the window. Most pauses are short, so that all buckets fill. */
const steps = fc.array(
  fc.record({
    pause: fc.oneof({ weight: 60, arbitrary: fc.nat(40) }, fc.constantFrom(500, 999, 1_000)),
    cost: fc.constantFrom(0, 1, 1, 1, 1, 2, 7, 40),
  }),
  { maxLength: 150, size: 'max' },
)

test('a call counts against the limit for its window, and at most 1/32 longer if max is above 32', async () => {
  await fc.assert(
    fc.property(rule, steps, ({ max, windowMs }, calls) => {
      const limited = new LimitedKey()
      const extraMs = max <= 32 ? 0 : Math.floor(windowMs / 32)
      for (const { pause, cost } of calls) {
        limited.clock += Math.round((pause * windowMs) / 1_000)
        const { allowed, remaining } = limited.call({ max, windowMs, cost })
        assert(allowed || cost > remaining)
        assert(remaining <= max - limited.used() && remaining >= max - limited.used(extraMs))
      }
    }),
  )
})

test('the rate limit holds and resetMs is exact while max and windowMs change', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(rule, steps), { maxLength: 3 }), (phases) => {
      const limited = new LimitedKey()
      for (const [{ max, windowMs }, calls] of phases)
        for (const { pause, cost } of calls) {
          limited.clock += Math.round((pause * windowMs) / 1_000)
          const { allowed, remaining, resetMs } = limited.call({ max, windowMs, cost })
          const next = { max, windowMs, cost: allowed ? remaining + 1 : cost }
          if (next.cost > max) assert.equal(resetMs, allowed ? 0 : windowMs)
          else assert(limited.preview(next, resetMs).allowed && !limited.preview(next, resetMs - 1).allowed)
        }
    }),
  )
})

test('calls with ever shorter windows are all counted', () => {
  const limited = new LimitedKey()
  for (let left = 99; left >= 0; left -= 1)
    expect(limited.call({ max: 100, windowMs: 1_000 + left, cost: 1 }).remaining).toBe(left)
})

test.each([
  ['descending expiry times', [2, 1], [1, 1]],
  ['a negative cost', [1, 1], [2, -1]],
  ['a fractional cost', [1, 0.5], [2, 0.5]],
  ['an infinite expiry time', [1, 1], [Infinity, 1]],
  ['an unsafe total', [1, Number.MAX_SAFE_INTEGER], [2, 1]],
] as const)('a limit command on a value with %s answers wrongType', (_, first, second) => {
  const value = encodeValue({ type: 'bytes', bytes: encodeLimitValue([first, second]) })
  const command = { op: 'limit', key, max: 1, windowMs: 1, cost: 1 } as const
  const execution = execute(command, makeEntry(key, value, 1, 0, false), { clock: 0, version: 2 })
  expect(execution).toEqual({ changed: false, result: { type: 'wrongType' } })
})

test.each([{ max: -1 }, { cost: -1 }, { windowMs: 0 }, { windowMs: limits.ttlMs + 1 }])(
  'a limit command with %o is refused as an unknown command',
  (invalid) => {
    const command = { op: 'limit', key, sequence: 1, notAfter: 1, max: 0, windowMs: 1, cost: 0 } as const
    expect([isUnknownCommand(command), isUnknownCommand({ ...command, ...invalid })]).toEqual([false, true])
  },
)

test('a retried limit command gets its first answer and is not counted again, even after a restart', () => {
  const replica = new StateTestReplica(0)
  replica.append(
    commandsEntry(1_000, foundFor([key], 1), { kind: 'openSession', group: GROUP, notAfter: 1_000 }),
  )
  const send = (stamp: number, ...sequences: number[]): unknown => {
    const command = { op: 'limit', key, notAfter: stamp, max: 1, windowMs: 100, cost: 1 } as const
    const commands = sequences.map((sequence) => ({ ...command, sequence }))
    const session = { group: GROUP, version: 1 }
    return replica.append(
      commandsEntry(stamp, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }),
    )
  }
  const first = send(1_000, 1, 2)
  expect(first).toMatchObject([[{ result: { allowed: true } }, { result: { allowed: false } }]])
  replica.checkpoint()
  replica.restart()
  expect(send(1_100, 1, 2)).toEqual(first)
  expect(send(1_100, 3)).toMatchObject([[{ result: { allowed: true } }]])
})
