// In the databases 16 to 31, the commands of a connection take effect in their order also across keys
// (docs/internals/redis-port.md, "Order").
import type { RawClient } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

/** Opens a connection to database 16. Each call of its client waits for `delayMs` first, as if it had to be repeated. */
async function openDelayed(delayMs: () => number) {
  const { cluster, open } = await startNodes(['n1'])
  const port = await open({ port: 'plain' })
  await port.ask('SET warm-up 1')
  const cache = port.cache as typeof port.cache & RawClient
  const calls: string[] = []
  const inFlight = { now: 0, most: 0 }
  const delayed =
    <Argument, Result>(name: string, call: (argument: Argument) => Promise<Result>) =>
    async (argument: Argument): Promise<Result> => {
      calls.push(name)
      inFlight.most = Math.max(inFlight.most, (inFlight.now += 1))
      await new Promise<void>((resolve) => void cluster.time.timers.after(delayMs(), resolve))
      return call(argument).finally(() => (inFlight.now -= 1))
    }
  const writeInOrder = cache.writeInOrder.bind(cache)
  Object.assign(cache, {
    readRaw: delayed('read', cache.readRaw.bind(cache)),
    writeInOrder: delayed('write', (writes) => writeInOrder(writes, true)),
    runProgram: delayed('program', cache.runProgram.bind(cache)),
  })
  return { ...port, time: cluster.time, calls, inFlight }
}

const step = fc.record({
  name: fc.constantFrom('GET', 'GET', 'GET', 'SET', 'DEL'),
  key: fc.constantFrom('a', 'b', 'c'),
  pauseMs: fc.constantFrom(0, 0, 1, 30),
})

test('a connection has one call in flight in database 16, and each GET sees exactly the writes before it', async () => {
  const random = createSeededRandom(1)
  const { time, send, answers, calls, inFlight } = await openDelayed(() => 20 * random.next())
  const model = new Map<string, number>()
  let value = 0
  const property = fc.property(fc.array(step, { minLength: 6, maxLength: 16 }), async (steps) => {
    const expected: string[] = []
    for (const { name, key, pauseMs } of steps) {
      if (pauseMs > 0) await time.run(pauseMs)
      value += 1
      send([name === 'SET' ? `SET ${key} ${value}` : `${name} ${key}`])
      if (name === 'SET') model.set(key, value)
      if (name === 'GET') expected.push(String(model.get(key) ?? '$-1'))
      else expected.push(name === 'SET' ? '+OK' : `:${Number(model.delete(key))}`)
    }
    expect(await answers()).toEqual(expected)
    // The port sends one call at a time. Otherwise a later read could miss another client's write that an earlier read has seen.
    expect(inFlight.most).toBe(1)
  })
  await fc.assert(property, { numRuns: 15, endOnFailure: true })
  expect(new Set(calls)).toEqual(new Set(['read', 'write', 'program']))
})

test('pipelined GETs in database 16 share one plain read, or the program of the commands behind them', async () => {
  const { ask, calls } = await openDelayed(() => 0)
  await ask('MSET a 1 b 2')
  calls.length = 0
  expect([await ask('GET a'), await ask('GET a', 'GET b', 'GET c')]).toEqual([['1'], ['1', '2', '$-1']])
  expect(await ask('GET a', 'GET b', 'STRLEN a')).toEqual(['1', '2', ':1'])
  expect(calls).toEqual(['read', 'read', 'program'])
})

test('a lone GET in database 16 answers as one in a program does for a list, a watched key and a key that is too long', async () => {
  const { ask } = await openDelayed(() => 0)
  await ask('RPUSH list x', 'WATCH watched')
  for (const key of ['list', 'watched', 'k'.repeat(1_020)]) {
    const [pipelined] = await ask(`GET ${key}`, 'STRLEN other')
    expect(await ask(`GET ${key}`)).toEqual([pipelined])
  }
})
