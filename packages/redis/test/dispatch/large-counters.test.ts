// Counters have 64 bits, although native operations end at 2^53 (docs/guide/values.md, "Large counters").
import { connect } from '@quorate/client'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { delayCalls } from '../support/delayed-calls.ts'
import { startNodes } from '../support/node-ports.ts'

const SAFE_MAX = 2n ** 53n - 1n
const fits = (integer: bigint): boolean => BigInt.asIntN(64, integer) === integer
const isSafe = (integer: bigint): boolean => Number.isSafeInteger(Number(integer))
const NOT_INTEGER = '-ERR value is not an integer or out of range'

const OVERTAKEN = /^-ERR the counter would cross 2\^53, .*nothing was done$/

const near = (...edges: bigint[]) =>
  fc
    .tuple(fc.constantFrom(...edges), fc.constantFrom(1n, -1n), fc.bigInt(-4n, 4n))
    .map(([edge, sign, offset]) => sign * edge + offset)
const step = fc.record({
  name: fc.constantFrom('INCR', 'DECR', 'INCRBY', 'INCRBY', 'INCRBY', 'DECRBY', 'DECRBY', 'SET', 'GET'),
  by: near(0n, 0n, 0n, 0n, 0n, 0n, 2n ** 52n, SAFE_MAX, 2n ** 63n),
  value: near(0n, SAFE_MAX, SAFE_MAX, SAFE_MAX, 2n ** 63n),
  way: fc.constantFrom('alone', 'alone', 'alone', 'alone', 'alone', 'alone', 'multi', 'script'),
})
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never

/** Returns the counter after the command, and the reply of Redis. */
function modelled({ name, by, value }: Step, before: bigint): [bigint, string] {
  if (name === 'SET') return [value, '+OK']
  if (name === 'GET') return [before, String(before)]
  const amount = name.endsWith('BY') ? by : 1n
  if (!fits(amount)) return [before, NOT_INTEGER]
  const added = name.startsWith('DECR') ? -amount : amount
  if (!fits(added)) return [before, '-ERR decrement would overflow']
  if (!fits(before)) return [before, NOT_INTEGER]
  const after = before + added
  return fits(after) ? [after, `:${after}`] : [before, '-ERR increment or decrement would overflow']
}

function linesOf({ name, by, value, way }: Step, key: string): string[] {
  const line = `${name} ${key}${name === 'SET' ? ` ${value}` : name.endsWith('BY') ? ` ${by}` : ''}`
  if (way === 'script') return [`EVAL "return redis.pcall(unpack(ARGV))" 1 ${key} ${line}`]
  return way === 'multi' ? ['MULTI', line, 'EXEC'] : [line]
}

function repliesOf({ way }: Step, reply: string): string[] {
  if (way === 'multi') return ['+OK', '+QUEUED', '*1', reply]
  if (way === 'alone' || !reply.startsWith(':')) return [reply]
  // Lua sees a double. As in Redis, 2^63 comes back as the lowest integer.
  return [`:${BigInt.asIntN(64, BigInt(Number(reply.slice(1))))}`]
}

it('pipelined counters answer as a model with BigInts does, around 2^53 and 2^63', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { cache, ask: askSpread } = await open()
  const { ask: askPlain } = await open({ port: 'plain', cache })
  const random = createSeededRandom(propertySeed(1))
  delayCalls(cache, cluster.time.timers, () => 5 * random.next())
  let keys = 0
  const steps = fc.array(step, { minLength: 4, maxLength: 16, size: 'max' })
  const property = fc.property(
    fc.constantFrom(0, 0, 1, 16),
    near(SAFE_MAX - 4n),
    steps,
    async (database, first, plan) => {
      const key = `n${(keys += 1)}`
      const lines = plan.flatMap((one) => linesOf(one, key))
      const ask = database === 16 ? askPlain : askSpread
      const replies = await ask(`SELECT ${database % 16}`, `SET ${key} ${first}`, ...lines, `GET ${key}`)
      let counter = first
      const expected = ['+OK', '+OK']
      for (const one of plan) {
        const [after, reply] = modelled(one, counter)
        const given = replies[expected.length] ?? ''
        // Only a step that crosses 2^53 may be refused, and then it has no effect.
        if (OVERTAKEN.test(given) && isSafe(counter) && !isSafe(after)) expected.push(given)
        else {
          counter = after
          expected.push(...repliesOf(one, reply))
        }
      }
      expect(replies).toEqual([...expected, String(counter)])
    },
  )
  await fc.assert(property, { numRuns: Number(process.env['REDIS_STREAMS'] ?? 80), seed: propertySeed(53) })
})

it.each([
  ['equal steps', [1n, 1n, 1n, 1n]],
  ['growing steps', [5n, 6n]],
])('an INCRBY that crosses 2^53 takes effect once, and before %s', async (_, steps) => {
  const { open } = await startNodes(['n1'])
  const { ask } = await open()
  for (const sign of [1n, -1n]) {
    let counter = sign * (SAFE_MAX - 2n)
    await ask(`SET n ${counter}`)
    const expected = steps.map((by) => `:${(counter += sign * by)}`)
    const lines = steps.map((by) => `INCRBY n ${sign * by}`)
    expect(await ask('PING', 'SET other 1', ...lines, 'GET n')).toEqual([
      '+PONG',
      '+OK',
      ...expected,
      String(counter),
    ])
  }
})

it('an INCRBY that crosses 2^53 fails without effect if a later step has overtaken it', async () => {
  const { ask } = await (await startNodes(['n1'])).open()
  await ask(`SET n ${SAFE_MAX - 2n}`)
  expect(await ask('INCRBY n 5', 'DECRBY n 3', 'INCRBY n 9', 'GET n')).toEqual([
    expect.stringMatching(OVERTAKEN),
    `:${SAFE_MAX - 5n}`,
    `:${SAFE_MAX + 4n}`,
    String(SAFE_MAX + 4n),
  ])
})

it('small counters with any steps share one native call, also after the counter was large', async () => {
  const { open } = await startNodes(['n1'])
  const { cache, ask } = await open()
  await ask(`INCRBY n ${2n ** 60n}`, 'EXPIRE n 100', `DECRBY n ${2n ** 60n}`)
  const [programs, series] = [vi.spyOn(cache, 'runProgram'), vi.spyOn(cache, 'writeInOrder')]
  expect(await ask('INCRBY n 7', 'DECR n', 'INCRBY n 3', 'DECRBY n 9')).toEqual([':7', ':6', ':9', ':0'])
  expect([programs.mock.calls.length, series.mock.calls.length]).toEqual([0, 1])
  expect(await ask('TTL n')).toEqual([expect.stringMatching(/^:(?:99|100)$/)])
})

it("Quorate's client reads a large counter as its digits, and refuses to increment it", async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { ask } = await open()
  const { clock, timers } = cluster.time
  const runtime = {
    clock,
    timers,
    random: createSeededRandom(1),
    network: cluster.hub.networkFor('client-app'),
  }
  const cache = await cluster.wait(connect(clientAddress('n1'), { runtime }))
  await ask(`SET n ${SAFE_MAX}`)
  await expect(cluster.wait(cache.incr('n'))).rejects.toMatchObject({ code: 'OVERFLOW' })
  const watch = cache.watch({ key: 'n' })
  await cluster.wait(watch.ready)
  expect(await ask('INCRBY n 2')).toEqual([':9007199254740993'])
  expect(await cluster.wait(cache.get('n'))).toBe('9007199254740993')
  expect((await cluster.wait(watch[Symbol.asyncIterator]().next())).value).toMatchObject({
    value: '9007199254740993',
  })
  await expect(cluster.wait(cache.incr('n'))).rejects.toMatchObject({ code: 'NOT_A_NUMBER' })
  await ask('DECRBY n 3')
  expect(await cluster.wait(cache.incr('n'))).toBe(Number.MAX_SAFE_INTEGER)
  await cluster.wait(cache.close())
})
