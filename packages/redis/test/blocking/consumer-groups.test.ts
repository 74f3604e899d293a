// What the port sends for idle and blocked consumers (docs/internals/redis-port.md, "Routes").
import type { RawClient } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { ClientPool } from '../../src/state/client-pool.ts'
import { startNodes } from '../support/node-ports.ts'
import { testRuntime } from '../support/test-runtime.ts'

const { cluster, open } = await startNodes(['n1'])

/** Opens a connection to a new stream `q` with the group `g` and its consumer `me`, and counts the writing programs that it sends from then on. */
async function openConsumer() {
  const consumer = await open({ port: 'plain' })
  await consumer.ask('DEL q', 'XGROUP CREATE q g $ MKSTREAM', 'XGROUP CREATECONSUMER q g me')
  const raw = consumer.cache as unknown as RawClient
  const run = raw.runProgram.bind(raw)
  const sent = { writes: 0 }
  raw.runProgram = (program) => {
    if (!program.isReadOnly) sent.writes += 1
    return run(program)
  }
  return { ...consumer, sent }
}

async function openBlocked(options = '') {
  const consumer = await openConsumer()
  const producer = await open({ port: 'plain' })
  consumer.send([`XREADGROUP GROUP g me ${options}BLOCK 0 STREAMS q >`])
  await cluster.until('the consumer is blocked', () => consumer.client.unblock !== null)
  return { consumer, producer }
}

it('a polling consumer sends no writing program until there is an entry, also in MULTI', async () => {
  const { ask, sent } = await openConsumer()
  const read = 'XREADGROUP GROUP g me STREAMS q >'
  expect(await ask(read, 'XAUTOCLAIM q g me 0 0')).toEqual(['*-1', '*3', '0-0', '*0', '*0'])
  expect(await ask('MULTI', read, 'XLEN q', 'EXEC')).toEqual(['+OK', '+QUEUED', '+QUEUED', '*2', '*-1', ':0'])
  expect(sent.writes).toBe(0)
  await ask('XADD q 1 a first', 'XADD q 2 a second')
  expect(await ask('XREADGROUP GROUP g me COUNT 1 STREAMS q >')).toContain('first')
  expect(await ask('MULTI', read, 'EXEC')).toContain('second')
})

it('only the first empty poll of a new consumer is a write, which creates it', async () => {
  const { ask, sent } = await openConsumer()
  for (let poll = 0; poll < 3; poll += 1) await ask('XREADGROUP GROUP g newcomer STREAMS q >')
  expect(sent.writes).toBe(1)
  expect(await ask('XINFO CONSUMERS q g')).toContain('newcomer')
})

it('XREAD with + on an empty stream waits, and skips none of the entries that then arrive', async () => {
  const [reader, producer] = [await openConsumer(), await open({ port: 'plain' })]
  reader.send(['XREAD BLOCK 0 STREAMS q +'])
  await cluster.until('the reader is blocked', () => reader.client.unblock !== null)
  await producer.ask('MULTI', 'XADD q 1 a first', 'XADD q 2 a second', 'EXEC')
  expect(await reader.answers()).toEqual(expect.arrayContaining(['first', 'second']))
})

it('a consumer that disconnects during its read-only attempt takes no entry', async () => {
  const consumer = await openConsumer()
  const producer = await open({ port: 'plain' })
  await producer.ask('XADD q 1 a job')
  const raw = consumer.cache as unknown as RawClient
  const run = raw.runProgram.bind(raw)
  raw.runProgram = (program) => {
    consumer.socket.destroy()
    return run(program)
  }
  consumer.send(['XREADGROUP GROUP g me NOACK BLOCK 0 STREAMS q >'])
  await cluster.until('the consumer has disconnected', () => consumer.socket.destroyed)
  await cluster.run(1_000)
  expect(await producer.ask('XREADGROUP GROUP g other STREAMS q >')).toContain('job')
})

it('a blocked consumer writes only once an entry has arrived, and keeps its options', async () => {
  const { consumer, producer } = await openBlocked('COUNT 1 NOACK ')
  expect(consumer.sent.writes).toBe(0)
  await producer.ask('MULTI', 'XADD q 1 a first', 'XADD q 2 a second', 'EXEC')
  expect(await consumer.answers()).toEqual(['*1', '*2', 'q', '*1', '*2', '1-0', '*2', 'a', 'first'])
  expect(consumer.sent.writes).toBe(1)
  expect((await producer.ask('XPENDING q g')).slice(0, 2)).toEqual(['*4', ':0'])
})

it('new entries wake only as many consumers as their counts need', async () => {
  const { cache, sent } = await openConsumer()
  const clientPool = new ClientPool(testRuntime.timers, async () => cache)
  const consumers = [
    await open({ port: 'plain', clientPool }),
    await open({ port: 'plain', clientPool }),
    await open({ port: 'plain', clientPool }),
    await open({ port: 'plain', clientPool }),
  ]
  for (const consumer of consumers) consumer.send(['XREADGROUP GROUP g me COUNT 2 BLOCK 0 STREAMS q >'])
  const blocked = (): number => consumers.filter(({ client }) => client.unblock !== null).length
  await cluster.until('the consumers are blocked', () => blocked() === 4)
  const producer = await open({ port: 'plain' })
  await producer.ask('MULTI', 'XADD q 1 a b', 'XADD q 2 a b', 'XADD q 3 a b', 'EXEC')
  await cluster.until('two consumers have their entries', () => blocked() === 2)
  expect(sent.writes).toBe(2)
})

const NO_GROUP = "-NOGROUP No such key 'q' or consumer group 'g' in XREADGROUP with GROUP option"

it.each([
  ['DEL q', NO_GROUP],
  ['SET q text', '-WRONGTYPE the key no longer holds a stream'],
  ['XGROUP DESTROY q g', NO_GROUP],
])('after %s, a blocked consumer gets %s', async (command, error) => {
  const { consumer, producer } = await openBlocked()
  await producer.ask(command)
  expect(await consumer.answers()).toEqual([error])
})
