// The scheduler of shares, without a node: whatever clients ask for, in whatever order the answers come.
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { BACKLOG_BYTES } from '../src/shares/backlog.ts'
import { ALONE_AFTER_MS, NEWS_MS } from '../src/shares/census.ts'
import {
  ALLOWANCE,
  type Client,
  COUNTED_COST_PER_MS,
  COUNTED_MS,
  Scheduler,
  type Ticket,
} from '../src/shares/scheduler.ts'
import { RESTART_MS, WINDOW_MAX, WINDOW_MIN } from '../src/shares/window.ts'

const WAIT_MS = 1_000
const COST_MAX = 300

interface Asked {
  readonly client: Client
  readonly cost: number
  readonly askedAt: number
  readonly ends: ('begun' | 'refused')[]
}

/** A scheduler with its clock, and a record of all that it did. */
class Bench {
  now = 0
  readonly scheduler = new Scheduler(WAIT_MS)
  readonly asked: Asked[] = []
  readonly begun: Asked[] = []
  /** The requests that have begun and not ended, oldest first. */
  readonly open: Ticket[] = []

  join(token: string | null = null): Client {
    return this.scheduler.join(token, { waited: () => {}, refused: () => {} })
  }

  ask(client: Client, cost: number, bytes = 0): Asked {
    const asked: Asked = { client, cost, askedAt: this.now, ends: [] }
    this.asked.push(asked)
    const begin = (ticket: Ticket): void => {
      asked.ends.push('begun')
      this.begun.push(asked)
      this.open.push(ticket)
    }
    const ticket = this.scheduler.tryBegin(client, cost, this.now)
    if (ticket !== null) begin(ticket)
    else
      this.scheduler.wait(client, { cost, bytes, begin, refuse: () => asked.ends.push('refused') }, this.now)
    return asked
  }

  answer(at = 0): void {
    for (const ticket of this.open.splice(at, 1)) this.scheduler.end(ticket, 'write', this.now)
    this.scheduler.serve(this.now)
  }

  pass(ms: number): void {
    this.now += ms
    this.scheduler.expire(this.now)
    this.scheduler.serve(this.now)
  }
}

const sum = (all: readonly { readonly cost: number }[]): number =>
  all.reduce((total, { cost }) => total + cost, 0)

const who = fc.nat(4)
const token = fc.constantFrom(null, 'a', 'b')
const cost = fc.oneof(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 1, max: COST_MAX }))
const step = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({
      do: fc.constant('ask'),
      who,
      cost,
      bytes: fc.constantFrom(0, 0, BACKLOG_BYTES / 5),
    }),
  },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('answer'), at: fc.nat(3) }) },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constant('pass'), ms: fc.constantFrom(1, 1, 15, WAIT_MS / 2) }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom('reconnect', 'changeToken'), who, token }) },
)

it('each request begins or is refused once, in the order of its client, and none waits beside an empty window', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 120, size: 'max' }), (steps) => {
      const bench = new Bench()
      const { scheduler } = bench
      const clients = [null, null, 'a', 'a', 'b'].map((name) => bench.join(name))
      for (const one of steps) {
        const client = clients['who' in one ? one.who : 0] ?? bench.join()
        if (one.do === 'ask') bench.ask(client, one.cost, one.bytes)
        else if (one.do === 'answer') bench.answer(one.at)
        else if (one.do === 'pass') bench.pass(one.ms)
        else if (one.do === 'changeToken') scheduler.changeToken(client, one.token)
        else {
          scheduler.leave(client)
          clients[one.who] = bench.join(one.token)
        }
        const waiting = bench.asked.filter(({ ends }) => ends.length === 0)
        const counted = bench.open.filter(
          (ticket) =>
            ticket.allowedBy === null &&
            bench.now - ticket.beganAt < COUNTED_MS + ticket.cost / COUNTED_COST_PER_MS,
        )
        const isRight =
          scheduler.waiting === waiting.length &&
          (waiting.length === 0 || sum(counted) >= scheduler.windowSize) &&
          waiting.every((asked) => clients.includes(asked.client) && bench.now - asked.askedAt < WAIT_MS)
        assert(isRight, `${waiting.length} wait beside ${sum(counted)} of ${scheduler.windowSize}`)
      }
      while (bench.open.length > 0) bench.answer()
      expect(bench.asked.filter(({ ends }) => ends.length !== 1)).toEqual([])
      for (const client of new Set(bench.asked.map((asked) => asked.client))) {
        const order = bench.begun
          .filter((asked) => asked.client === client)
          .map((asked) => bench.asked.indexOf(asked))
        expect(order).toEqual(order.toSorted((one, other) => one - other))
        expect(client.underWay).toBe(0)
      }
    }),
  )
})

it('while they wait, tokens are served alike, and so are the clients of a token, to within one request of each', () => {
  const crowd = fc.array(fc.record({ token, costs: fc.array(cost, { minLength: 1, maxLength: 4 }) }), {
    minLength: 2,
    maxLength: 6,
  })
  fc.assert(
    fc.property(crowd, (programs) => {
      const bench = new Bench()
      bench.ask(bench.join(), WINDOW_MAX)
      const clients = programs.map((program) => {
        const client = bench.join(program.token)
        // The first request is too large for the allowance, and the others wait behind it.
        let asked = bench.ask(client, ALLOWANCE + 1).cost
        while (asked < 8 * COST_MAX) for (const each of program.costs) asked += bench.ask(client, each).cost
        return client
      })
      while (bench.open.length > 0) bench.answer()
      const served = new Map<object, number>()
      const spread = (all: readonly object[]): number => {
        const sums = all.map((one) => served.get(one) ?? 0)
        return Math.max(...sums) - Math.min(...sums)
      }
      for (const { client, cost: given } of bench.begun.slice(1)) {
        for (const party of [client, client.token]) served.set(party, (served.get(party) ?? 0) + given)
        if ((served.get(client) ?? 0) >= 8 * COST_MAX) break
        const unfairness = Math.max(
          spread(clients.map((one) => one.token)),
          spread(clients.filter((one) => one.token === client.token)),
        )
        assert(unfairness <= 2 * COST_MAX, `one was served ${unfairness} more than another`)
      }
    }),
    { numRuns: 40 },
  )
})

it('a client saves up no service while it is idle', () => {
  const bench = new Bench()
  const [early, late] = [bench.join(), bench.join()]
  for (let count = 0; count < 200; count += 1) bench.ask(early, 100)
  for (let count = 0; count < 10; count += 1) bench.answer()
  const before = bench.begun.length
  for (let count = 0; count < 20; count += 1) bench.ask(late, 100)
  while (bench.begun.length < before + 10) bench.answer()
  expect(bench.begun.slice(before, before + 10).filter(({ client }) => client === late)).toHaveLength(5)
})

it('small requests pass a full window, but a token gains no more than a window by opening connections', () => {
  const bench = new Bench()
  bench.ask(bench.join('shop'), WINDOW_MAX)
  const crowd = Array.from({ length: 100 }, () => bench.ask(bench.join('batch'), 8))
  expect(sum(crowd.filter(({ ends }) => ends.length > 0))).toBe(WINDOW_MIN)
  expect(bench.ask(bench.join('shop'), ALLOWANCE).ends).toEqual(['begun'])
})

it('a full backlog refuses the client that has filled it, and not the others', () => {
  const bench = new Bench()
  const greedy = bench.join()
  bench.ask(greedy, WINDOW_MAX)
  const large = Array.from({ length: 6 }, () => bench.ask(greedy, 100, BACKLOG_BYTES / 4))
  expect(large.map(({ ends }) => ends.join())).toEqual(['', '', '', '', 'refused', 'refused'])
  const others = Array.from({ length: 200 }, () => bench.ask(bench.join(), 100, BACKLOG_BYTES / 128))
  // The backlog ends at twice its bound, however many clients come.
  expect(others.filter(({ ends }) => ends.length === 0).length).toBeOneOf([127, 128])
})

it('a client is alone until another asks, here or elsewhere, and again a while after that', () => {
  const { scheduler } = new Bench()
  const listener = { waited: () => {}, refused: () => {} }
  const [one, other] = [scheduler.join(null, listener), scheduler.join(null, listener)]
  expect([scheduler.asksAlone(one, 0), scheduler.asksAlone(other, 10)]).toEqual([true, false])
  const later = 10 + ALONE_AFTER_MS
  expect([scheduler.asksAlone(one, later - 1), scheduler.asksAlone(one, later)]).toEqual([false, true])
  scheduler.census.heard(0, later)
  expect([scheduler.asksAlone(one, later), scheduler.asksAlone(one, later + NEWS_MS)]).toEqual([false, true])
})

it.each([
  { pauseMs: RESTART_MS - 1, window: 'keeps its size', begun: 40 },
  { pauseMs: RESTART_MS, window: 'is small again', begun: 1 },
])('a window that has grown $window after a pause of $pauseMs ms', ({ pauseMs, begun }) => {
  const bench = new Bench()
  const [greedy, light] = [bench.join(), bench.join()]
  while (bench.scheduler.windowSize < WINDOW_MAX) {
    for (let count = 0; count < 100; count += 1) bench.ask(greedy, COST_MAX)
    while (bench.open.length > 0) bench.answer()
  }
  // Requests on an allowance say nothing about the window.
  bench.pass(pauseMs - 1)
  bench.ask(light, 5)
  bench.answer()
  bench.pass(1)
  for (let count = 0; count < 40; count += 1) bench.ask(greedy, WINDOW_MIN)
  expect(bench.open).toHaveLength(begun)
})

describe('in a cluster that does 100 units a millisecond, in the order of their arrival', () => {
  const RATE = 100

  /** Returns the part of the cluster's time that was used, and the longest time of the small requests; both after the first half. */
  function run(latencyMs: number, other: 'small' | 'greedy'): { used: number; longestMs: number } {
    const bench = new Bench()
    const [first, second] = [bench.join(), bench.join()]
    const dueAt = new Map<Ticket, number>()
    let [freeAt, done, longestMs] = [0, 0, 0]
    for (; bench.now < 1_000; bench.pass(0.1)) {
      for (const greedy of other === 'greedy' ? [first, second] : [first])
        while (greedy.line.bytes < 40) bench.ask(greedy, 30, 1)
      if (other === 'small' && Math.round(10 * bench.now) % 50 === 0) bench.ask(second, 5)
      for (const ticket of bench.open.slice(dueAt.size)) {
        freeAt = Math.max(freeAt, bench.now) + ticket.cost / RATE
        dueAt.set(ticket, freeAt + latencyMs)
      }
      for (const [ticket, at] of dueAt) {
        if (at > bench.now) break
        dueAt.delete(ticket)
        bench.answer()
        if (bench.now < 500) continue
        done += ticket.cost
        if (ticket.client === second) longestMs = Math.max(longestMs, bench.now - ticket.beganAt)
      }
    }
    return { used: done / (500 * RATE), longestMs }
  }

  it.each([0.5, 2])(
    'with %d ms of disk, small requests stay quick, and a greedy client gets the rest',
    (latencyMs) => {
      const { used, longestMs } = run(latencyMs, 'small')
      // Without shares it would wait for 12 ms of the greedy client's requests.
      expect(longestMs).toBeLessThan(4 * (latencyMs + 30 / RATE))
      expect(used).toBeGreaterThan(0.95)
    },
  )

  it('two greedy clients use all of it', () => {
    expect(run(10, 'greedy').used).toBeGreaterThan(0.95)
  })
})
