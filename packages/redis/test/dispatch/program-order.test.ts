// Programs keep the order of their connection on real nodes, whatever happens to their bundles (docs/correctness.md, rule 33).
import { QuorateError } from '@quorate/client'
import { decodeBundle, limits, type RawClient } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { TIMEOUT_MS } from '../support/fake-port.ts'
import { possibleValues, textOf, withArguments } from '../support/key-model.ts'
import { type NodePort, startNodes } from '../support/node-ports.ts'

const step = fc.record({
  name: fc.constantFrom('SET', 'INCRBY', 'INCRBY', 'GET', 'DEL', 'GETSET', 'GETSET'),
  key: fc.constantFrom('a', 'b'),
  isMulti: fc.boolean(),
  pauseMs: fc.constantFrom(0, 0, 0, 0, 1, 3, 100),
})

/** Reads until the client has recovered from the last fault. */
async function finalValue({ ask }: NodePort, key: string): Promise<string> {
  let reply = '-'
  for (let tries = 0; tries < 20 && reply.startsWith('-'); tries += 1) [reply = ''] = await ask(`GET ${key}`)
  return reply
}

it('commands and transactions keep their order despite cut connections, new leaders and slot moves', async () => {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3'])
  const { cache } = await open()
  const random = createSeededRandom(propertySeed(1))
  /** Strikes while the requests of the last step are on their way. */
  const trouble = async (): Promise<void> => {
    await cluster.sleep(3 * random.next())
    const fate = random.next()
    if (fate < 0.08) cluster.hub.cut((...hosts) => hosts.includes('client-port1'))
    else if (fate < 0.1) {
      cluster.isolate(cluster.leader()?.name ?? '')
      await cluster.sleep(2 * TIMEOUT_MS * random.next())
      cluster.heal()
    }
  }
  await cluster.wait(cache.admin.apply({ shards: { do: 'add' } }))
  let runs = 0
  const plans = fc.array(fc.array(step, { minLength: 8, maxLength: 20 }), { minLength: 3, maxLength: 3 })
  const property = fc.property(plans, async (all) => {
    const connections = []
    for (const plan of all) {
      runs += 1
      const port = await open({ cache, database: runs % 3 === 0 ? 16 : 0 })
      const steps = withArguments(plan.map((one) => ({ ...one, key: `${one.key}${runs}` })))
      connections.push({ port, steps })
    }
    const troubles: Promise<void>[] = []
    const sending = connections.map(async ({ port, steps }) => {
      for (const one of steps) {
        if (one.pauseMs > 0) await cluster.sleep(one.pauseMs)
        port.send(one.isMulti ? ['MULTI', textOf(one), 'EXEC'] : [textOf(one)])
        troubles.push(trouble())
      }
    })
    await cluster.wait(Promise.all(sending).then(() => Promise.all(troubles)))
    await cluster.served()
    for (const { port, steps } of connections) {
      const lines = await port.answers()
      const replies = lines.filter((line, at) => line !== '*1' && ![line, lines[at + 1]].includes('+QUEUED'))
      expect(replies).toHaveLength(steps.length)
      const answered = steps.map((one, at) => ({ ...one, reply: replies[at] ?? '' }))
      for (const key of new Set(steps.map((one) => one.key))) {
        const possible = possibleValues(answered.filter((one) => one.key === key))
        expect(possible.map((value) => String(value ?? '$-1'))).toContain(await finalValue(port, key))
      }
    }
  })
  await fc.assert(property, { numRuns: Number(process.env['REDIS_STREAMS'] ?? 6), endOnFailure: true })
  expect(cluster.leader(2)?.shard(2)?.slots).toBeGreaterThan(0)
})

it.each([
  ['commands', ['GETSET k 1']],
  ['transactions', ['MULTI', 'SET k 1', 'EXEC', 'MULTI', 'INCR k', 'EXEC']],
  ['commands on several keys', ['MSET k 1 {k}other 1']],
])(
  'after a bundle of %s with an unknown outcome, each of its connections pauses until no attempt can apply',
  async (_, lines) => {
    const { cluster, open } = await startNodes(['n1'])
    const bystander = await open()
    const raw = bystander.cache as unknown as RawClient
    const ports = []
    for (const key of ['a', 'b', 'c']) ports.push({ key, ...(await open({ cache: bystander.cache })) })
    for (const { ask } of [bystander, ...ports]) await ask('DEL warm-up')
    const run = raw.runProgram.bind(raw)
    // The attempt arrives as late as it still could at a leader whose clock is behind.
    const sent = vi.spyOn(raw, 'runProgram').mockImplementationOnce(async (program) => {
      void cluster.sleep(limits.clockSkewMs - 50).then(() => run(program))
      throw new QuorateError('TIMEOUT', 'unknown', 'the deadline passed')
    })
    for (const { send, key } of ports) send(lines.map((line) => line.replaceAll('k', key)))
    for (const { answers } of ports) expect((await answers()).at(-1)).toMatch(/may have been done$/)
    expect(sent.mock.calls.map(([{ body }]) => decodeBundle(body)?.length)).toEqual([
      lines.length === 1 ? 3 : 6,
    ])

    const failedAt = cluster.time.nowMs
    for (const { send, key } of ports) send([`SET ${key} 7`])
    await bystander.ask('SET free 1')
    expect(cluster.time.nowMs - failedAt).toBeLessThan(100)
    await cluster.run(limits.clockSkewMs)
    for (const { ask, key } of ports) expect(await ask(`GET ${key}`)).toEqual(['+OK', '7'])
  },
)

it('an EXPIRE takes effect after an INCR that has to be repeated as a program', async () => {
  const { cluster, open } = await startNodes(['n1'], 1, { redisNotify: 'KA' })
  const [{ ask, cache }, subscriber] = [await open(), await open()]
  await cluster.wait(cache.set('a', '41'))
  await subscriber.ask('SUBSCRIBE __keyspace@0__:a')
  expect(await ask('INCR a', 'EXPIRE a 60')).toEqual([':42', ':1'])
  const heard = await subscriber.ask('UNSUBSCRIBE')
  expect(heard.filter((_, at) => heard[at - 2] === 'message')).toEqual(['incrby', 'expire'])
})

it('INCR increments a number that another client stored as a string, before the later pipelined commands run', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { ask, cache } = await open()
  await cluster.wait(cache.set('a', '41'))
  expect(await ask('INCR a', 'INCR a', 'SET a 7', 'INCR a')).toEqual([':42', ':43', '+OK', ':8'])
  const notInteger = '-ERR value is not an integer or out of range'
  expect(await ask('SET a x', 'INCR a', 'INCR a', 'GET a')).toEqual(['+OK', notInteger, notInteger, 'x'])
})
