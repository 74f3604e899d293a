// The fair queue of one port, without a node, for any requests and any order of answers.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { BACKLOG_BYTES, type RequestQueue, WAIT_MS_MAX } from '../../src/fairness/request-queue.ts'
import { CAPACITY, CAPACITY_ALONE, QUANTUM } from '../../src/fairness/scheduler.ts'
import { PERIOD_MS } from '../../src/fairness/fair-queuing.ts'
import { bareFairQueuing } from '../support/bare-fair-queuing.ts'

interface Submission {
  readonly client: RequestQueue
  readonly cost: number
  readonly requestedAt: number
  readonly ends: ('begun' | 'refused')[]
  period: number
}

/** The fair queue with its clock, and a record of all that it did. */
class Bench {
  now = 0
  readonly requested: Submission[] = []
  readonly begun: Submission[] = []
  /** The requests that have begun and not ended, oldest first. */
  readonly open: Submission[] = []
  readonly #turn = new Set<() => void>()
  readonly fairQueuing = bareFairQueuing({
    now: () => this.now,
    turn: { at: (_, work) => void this.#turn.add(work) },
  })

  constructor() {
    this.fairQueuing.tick(0)
  }

  join(token: string | null = null): RequestQueue {
    const client = this.fairQueuing.open('client:1')
    client.flow.useToken(token)
    return client
  }

  sendRequest(client: RequestQueue, cost: number, bytes = 0): Submission {
    const requested: Submission = { client, cost, requestedAt: this.now, ends: [], period: -1 }
    this.requested.push(requested)
    const begin = (): void => {
      requested.period = client.flow.begin(cost)
      requested.ends.push('begun')
      this.begun.push(requested)
      this.open.push(requested)
    }
    const refuse = (): void => void requested.ends.push('refused')
    if (client.flow.mayBegin(cost)) begin()
    else if (client.admits(bytes)) client.add({ cost, bytes, since: this.now, begin, refuse })
    else refuse()
    return requested
  }

  /** Makes the clients active, so that none of them is alone. */
  greet(...clients: RequestQueue[]): void {
    for (const client of clients) this.sendRequest(client, 1)
    while (this.open.length > 0) this.answer()
    this.begun.length = 0
  }

  answer(at = 0): void {
    for (const { client, cost, period } of this.open.splice(at, 1)) client.flow.end(cost, period)
    this.#endTurn()
  }

  pass(ms: number): void {
    this.now += ms
    this.fairQueuing.tick(this.now)
    this.#endTurn()
  }

  #endTurn(): void {
    for (const work of this.#turn) work()
    this.#turn.clear()
  }
}

const sum = (all: readonly { readonly cost: number }[]): number =>
  all.reduce((total, { cost }) => total + cost, 0)

const who = fc.nat(4)
const anyCost = fc.oneof(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 1, max: 3 * CAPACITY }))
const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ do: fc.constant('ask'), who, cost: anyCost, large: fc.boolean() }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('answer'), at: fc.nat(5) }) },
  fc.record({ do: fc.constant('pass'), ms: fc.nat(2 * PERIOD_MS) }),
  fc.record({ do: fc.constant('token'), who, name: fc.constantFrom(null, 'a', 'b') }),
  fc.record({ do: fc.constant('reconnect'), who }),
)

it("each request begins or is refused exactly once, in its client's order, and none waits while the port is idle", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
      const bench = new Bench()
      const clients = [null, null, 'a', 'a', 'b'].map((token) => bench.join(token))
      const waiting = (): Submission[] => bench.requested.filter(({ ends }) => ends.length === 0)
      for (const next of steps) {
        const client = clients['who' in next ? next.who : 0]
        assert(client !== undefined)
        if (next.do === 'ask') bench.sendRequest(client, next.cost, next.large ? BACKLOG_BYTES / 5 : 0)
        else if (next.do === 'answer') bench.answer(next.at)
        else if (next.do === 'token') client.flow.useToken(next.name)
        else if (next.do === 'pass') {
          bench.pass(next.ms)
          assert(waiting().every(({ requestedAt }) => bench.now - requestedAt < WAIT_MS_MAX))
        } else {
          client.close()
          clients[next.who] = bench.join()
        }
        assert.equal(bench.fairQueuing.metrics.waiting, waiting().length)
        assert(waiting().length === 0 || sum(bench.open) >= CAPACITY)
      }
      while (bench.open.length > 0) bench.answer()
      assert(bench.requested.every(({ ends }) => ends.length === 1))
      for (const client of new Set(bench.begun.map((one) => one.client))) {
        const places = bench.begun
          .filter((one) => one.client === client)
          .map((one) => bench.requested.indexOf(one))
        expect(places).toEqual(places.toSorted((one, other) => one - other))
      }
    }),
  )
})

it('at most twice the capacity plus one request is in flight, however many connections send requests', async () => {
  const requests = fc.array(fc.tuple(fc.nat(39), anyCost, fc.boolean()), { maxLength: 300, size: 'max' })
  await fc.assert(
    fc.property(requests, (steps) => {
      const bench = new Bench()
      const clients = Array.from({ length: 40 }, (_, at) => bench.join(at < 3 ? `${at}` : null))
      bench.greet(...clients)
      for (const [at, cost, isAnswered] of steps) {
        bench.sendRequest(clients[at], cost)
        if (isAnswered) bench.answer()
        assert(sum(bench.open) - Math.max(0, ...bench.open.map((one) => one.cost)) < 2 * CAPACITY)
      }
    }),
  )
})

it('no request waits while the port has spare capacity', () => {
  const bench = new Bench()
  const [busy, light] = [bench.join(), bench.join()]
  for (let cost = 0; cost < CAPACITY; cost += 16) bench.sendRequest(cost % 1_024 === 0 ? light : busy, 16)
  expect(bench.begun).toEqual(bench.requested)
  expect(bench.fairQueuing.metrics).toEqual({ waiting: 0, tokens: [] })
})

it('a lone client may have more in flight, loses that allowance when another client appears, and regains it later', () => {
  const bench = new Bench()
  const [busy, light] = [bench.join(), bench.join()]
  const taken = (): number => {
    for (let count = 0; count < 100; count += 1) bench.sendRequest(busy, 1_024)
    const cost = sum(bench.open)
    while (bench.open.length > 0) bench.answer()
    return cost
  }
  expect(taken()).toBe(CAPACITY_ALONE)
  bench.greet(light)
  expect(taken()).toBe(CAPACITY)
  bench.pass(PERIOD_MS)
  bench.pass(PERIOD_MS)
  expect(taken()).toBe(CAPACITY_ALONE)
})

it('small requests bypass a full port, but a token cannot exceed its share by opening more connections', () => {
  const bench = new Bench()
  const [shop, many] = [bench.join('shop'), Array.from({ length: 256 }, () => bench.join('batch'))]
  bench.greet(shop, ...many)
  for (let round = 0; round < 20; round += 1) for (const client of many) bench.sendRequest(client, 8)
  expect(sum(bench.open)).toBeLessThanOrEqual(1.5 * CAPACITY)
  const before = sum(bench.open)
  for (let count = 0; count < 1_000; count += 1) bench.sendRequest(shop, 8)
  expect(sum(bench.open) - before).toBe(CAPACITY / 2)
})

it('under overload, tokens get equal shares, and so do the clients of one token', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(QUANTUM, 100, 1_000), { minLength: 9, maxLength: 9 }), (costs) => {
      const bench = new Bench()
      const clients = costs.map((_, at) => bench.join(at === 0 ? 'one' : 'eight'))
      bench.greet(...clients)
      // Each client has more than its part under way, so that all its further requests wait for their turn.
      for (const client of clients) client.flow.begin(CAPACITY / 2)
      for (const [at, client] of clients.entries())
        for (let cost = 0; cost < 10 * CAPACITY; cost += costs[at] ?? 1)
          bench.sendRequest(client, costs[at] ?? 1)
      for (const client of clients) client.flow.end(CAPACITY / 2, 1)
      while (sum(bench.begun) < 16 * CAPACITY)
        for (let open = bench.open.length + 1; open > 0; open -= 1) bench.answer()
      const [one = 0, ...eight] = clients.map((client) =>
        sum(bench.begun.filter((requested) => requested.client === client)),
      )
      expect(one / sum(bench.begun)).toBeGreaterThan(0.4)
      expect(Math.min(...eight) / Math.max(...eight)).toBeGreaterThan(0.5)
    }),
    { numRuns: 20 },
  )
})

it('a request above its share waits for only one request of another token, even if that token has many connections', () => {
  const bench = new Bench()
  const [shop, many] = [bench.join('shop'), Array.from({ length: 50 }, () => bench.join('batch'))]
  bench.greet(shop, ...many)
  for (const client of [...many, ...many]) bench.sendRequest(client, CAPACITY)
  const large = bench.sendRequest(shop, CAPACITY)
  bench.answer()
  bench.answer()
  expect(large.ends).toEqual(['begun'])
})

it('a full backlog refuses only the client that has filled it', () => {
  const bench = new Bench()
  const [greedy, other] = [bench.join(), bench.join()]
  bench.greet(greedy, other)
  const requested = Array.from({ length: 6 }, () => bench.sendRequest(greedy, CAPACITY, BACKLOG_BYTES / 4))
  expect(requested.map(({ ends }) => ends)).toEqual([['begun'], [], [], [], [], ['refused']])
  expect(bench.sendRequest(other, CAPACITY, BACKLOG_BYTES / 4).ends).toEqual([])
})

it.each([
  ['is reported if another client is active', true],
  ['is not reported if it is the only client', false],
])('a client that is throttled for seconds %s', (_, hasCompany) => {
  const bench = new Bench()
  const [greedy, light] = [bench.join('batch'), bench.join('shop')]
  for (let ms = 0; ms < 3_000; ms += 50) {
    for (let count = 0; count < 10; count += 1) bench.sendRequest(greedy, CAPACITY)
    if (hasCompany) bench.sendRequest(light, 1)
    bench.pass(50)
  }
  expect(greedy.flow.heldMs).toBeGreaterThan(2_900)
  expect(bench.fairQueuing.throttled.map(({ token }) => token)).toEqual(hasCompany ? ['batch'] : [])
})
