// A pop that is in flight when its shard loses the majority (docs/correctness.md, rule 32).
import { NULL_ARRAY, type RawClient } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TIMEOUT_MS } from '../support/fake-port.ts'
import { startNodes } from '../support/node-ports.ts'

const OUTAGE_MS = 5 * TIMEOUT_MS
const { cluster, open } = await startNodes(['n1', 'n2', 'n3'])

/** Opens a worker's connection. The nodes lose each other when it sends its next writing program. */
async function openWorker(database = 16) {
  const worker = await open({ database })
  await worker.ask('DEL q other', 'RPUSH session opened')
  const raw = worker.cache as unknown as RawClient
  const run = raw.runProgram.bind(raw)
  const state = { isCut: false, hasEnded: false }
  raw.runProgram = (program) => {
    if (program.isReadOnly || state.isCut) return run(program)
    state.isCut = true
    cluster.hub.partition((from, to) => from !== to && !from.startsWith('client') && !to.startsWith('client'))
    return run(program).finally(() => (state.hasEnded = true))
  }
  const producer = await open({ port: 'plain' })
  const outage = async (ms: number = OUTAGE_MS): Promise<void> => {
    await cluster.until('the worker sends its program', () => state.isCut)
    await cluster.run(ms)
    cluster.heal()
    await cluster.served()
  }
  return { worker, producer, state, outage }
}

it.each([
  ['RPUSH q job job', ['BRPOP q 0'], 'LLEN'],
  ['RPUSH q job job', ['BLMPOP 0 2 other q LEFT'], 'LLEN'],
  ['RPUSH q job job', ['BLMOVE q other LEFT LEFT 0'], 'LLEN'],
  ['ZADD q 1 job 2 next', ['BZPOPMIN q 0'], 'ZCARD'],
  ['RPUSH q job job', ['EXISTS q', 'LPOP q'], 'LLEN'],
  ['RPUSH q job job', ['MULTI', 'RPOPLPUSH q other', 'EXEC'], 'LLEN'],
  ['ZADD q 1 job 2 next', [`EVAL "return redis.call('zpopmin', KEYS[1])" 1 q`], 'ZCARD'],
])('after %s, %j gets exactly one element through an outage', async (push, pop, length) => {
  const { worker, producer, outage } = await openWorker()
  await producer.ask(push)
  worker.send(pop)
  await outage()
  expect(await worker.answers()).toContain('job')
  expect(await producer.ask(`${length} q`)).toEqual([':1'])
})

it.each(['NOACK', 'NOACK BLOCK 0'])(
  'XREADGROUP with %s gets its entry through an outage',
  async (options) => {
    const { worker, producer, outage } = await openWorker()
    await producer.ask('XADD q 1 a job', 'XGROUP CREATE q g 0')
    worker.send([`XREADGROUP GROUP g me ${options} STREAMS q >`])
    await outage()
    expect(await worker.answers()).toContain('job')
  },
)

it('a blocked worker whose timeout ends while the outcome of its pop is open still gets the element', async () => {
  const { worker, producer, state, outage } = await openWorker()
  worker.send(['BRPOP q 0'])
  await cluster.until('the worker is blocked', () => worker.client.unblock !== null)
  // The push is sent without waiting for its reply, so that virtual time stops at the pop.
  producer.send(['RPUSH q job'])
  await cluster.until('the worker sends its pop', () => state.isCut)
  // The timer of a timeout makes the same call, but runs on real time.
  worker.client.unblock?.(NULL_ARRAY)
  await outage()
  expect(await worker.answers()).toEqual(['*2', 'q', 'job'])
})

it('a pop ends at its deadline if the worker has left', async () => {
  const { worker, producer, state, outage } = await openWorker()
  await producer.ask('RPUSH q job')
  worker.send(['BRPOP q 0'])
  await cluster.until('the worker sends its pop', () => state.isCut)
  await cluster.run(TIMEOUT_MS + 100)
  expect(state.hasEnded).toBe(false)
  worker.socket.destroy()
  await cluster.run(TIMEOUT_MS)
  expect(state.hasEnded).toBe(true)
  await outage(0)
})

it('a script in database 0 fails at its deadline, and says that it may have been done', async () => {
  const { worker, outage } = await openWorker(0)
  worker.send([`EVAL "return redis.call('incr', KEYS[1])" 1 other`])
  await outage()
  expect(await worker.answers()).toEqual([expect.stringMatching(/it may have been done$/)])
})
