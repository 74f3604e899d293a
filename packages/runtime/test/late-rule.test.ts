// The rule for late requests, in a model of a queue that starts one request in each unit of time (docs/correctness.md, rule 54).
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type LatePolicy, LateRule } from '../src/late-rule.ts'

interface Request {
  readonly arrivedAt: number
  readonly timeout: number
}

/** Returns the requests that have started, each with its wait. `arrivals` has the timeouts of the new requests for each unit of time. */
function serve(policy: LatePolicy, arrivals: readonly (readonly number[])[]) {
  const rule = new LateRule(policy)
  const [waiting, late]: Request[][] = [[], []]
  const take = (now: number): Request | undefined => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const verdict = rule.judge(now - next.arrivedAt, next.timeout)
      if (verdict === 'start') return next
      if (verdict === 'reorder') late.push(next)
    }
    while (late.length > 0 && rule.judge(now - late[0].arrivedAt, late[0].timeout) === 'expired') late.shift()
    return late.shift()
  }
  const started: (Request & { readonly waited: number })[] = []
  for (let now = 0; now < arrivals.length || waiting.length + late.length > 0; now += 1) {
    if (waiting.length === 0) rule.backlogEnded()
    waiting.push(...(arrivals[now] ?? []).map((timeout) => ({ arrivedAt: now, timeout })))
    const next = take(now)
    if (next !== undefined) started.push({ ...next, waited: now - next.arrivedAt })
  }
  return started
}

const repeat = <T>(length: number, value: T): T[] => Array.from({ length }, () => value)
const policies = fc.constantFrom<LatePolicy>('reorder', 'drop')
const timeouts = fc.integer({ min: 20, max: 100 })
const loads = fc.array(fc.array(fc.nat(40), { maxLength: 8 }), { size: 'medium' })

it('no request starts after its deadline', async () => {
  await fc.assert(
    fc.property(policies, loads, (policy, arrivals) => {
      expect(serve(policy, arrivals).filter(({ waited, timeout }) => waited > timeout)).toEqual([])
    }),
  )
})

it('a queue that drops starts its requests in the order of their arrival', async () => {
  await fc.assert(
    fc.property(loads, (arrivals) => {
      const order = serve('drop', arrivals).map(({ arrivedAt }) => arrivedAt)
      expect(order).toEqual(order.toSorted((left, right) => left - right))
    }),
  )
})

it('a burst that just fits into its timeout is served whole, also after an overload', async () => {
  await fc.assert(
    fc.property(policies, timeouts, fc.nat(300), (policy, timeout, overload) => {
      const arrivals = [repeat(overload, timeout), ...repeat(timeout + 1, []), repeat(timeout + 1, timeout)]
      expect(serve(policy, arrivals).filter(({ arrivedAt }) => arrivedAt > 0)).toHaveLength(timeout + 1)
    }),
  )
})

it('requests that miss a short timeout do not cost a burst with a longer timeout its end', async () => {
  await fc.assert(
    fc.property(policies, timeouts, fc.integer({ min: 1, max: 10 }), (policy, long, short) => {
      const arrivals = [[...repeat(short + 1, long), short, ...repeat(long - short, long)]]
      expect(serve(policy, arrivals).map(({ timeout }) => timeout)).toEqual(repeat(long + 1, long))
    }),
  )
})

it('a lasting overload keeps the rate of the queue, and leaves each started request a fifth of its timeout', async () => {
  // Timeouts differ a little, because a request carries the time that remains when it is sent.
  const extras = fc.array(fc.nat(5), { minLength: 2, maxLength: 5 })
  await fc.assert(
    fc.property(policies, timeouts, extras, (policy, shortest, extra) => {
      const arriving = extra.map((more) => shortest + more)
      const settled = serve(policy, repeat(10 * shortest, arriving)).filter(
        ({ arrivedAt, waited }) => arrivedAt + waited >= 5 * shortest && arrivedAt + waited < 10 * shortest,
      )
      expect(settled.filter(({ waited, timeout }) => waited <= 0.8 * timeout)).toHaveLength(5 * shortest)
    }),
  )
})

it('a timeout outside the queue counts like one inside, until the backlog ends', () => {
  const rule = new LateRule('drop')
  expect(rule.judge(90, 100)).toBe('start')
  rule.missed(100)
  rule.missed(10)
  expect(rule.judge(90, 100)).toBe('drop')
  rule.backlogEnded()
  expect(rule.judge(90, 100)).toBe('start')
})
