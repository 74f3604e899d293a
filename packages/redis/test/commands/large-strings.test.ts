// The port's paths without programs, when they meet a string that is stored as a head with pages.
import { expect, it } from 'vitest'
import { isLargeValueHead } from '@quorate/protocol'
import { startNodes } from '../support/node-ports.ts'

const LENGTH = 1_100_000
const lengthsOf = (replies: readonly string[]): (string | number)[] =>
  replies.map((reply) => (reply.length > 100 ? reply.length : reply))

async function withLargeString(key: string) {
  const { open } = await startNodes(['a'])
  const port = await open()
  expect(await port.ask(`SETRANGE ${key} ${LENGTH - 1} x`)).toEqual([`:${LENGTH}`])
  return port
}

it('pipelined GETs return a large string, and a later write does not overtake them', async () => {
  const { ask } = await withLargeString('k')
  expect(lengthsOf(await ask('GET k', 'GET k', 'SET k small', 'GET k'))).toEqual([
    LENGTH,
    LENGTH,
    '+OK',
    'small',
  ])
})

it('an MGET returns each large string at its position', async () => {
  const { ask } = await withLargeString('{a}large')
  await ask('SET {a}small one', 'SET {a}b two')
  expect(lengthsOf(await ask('MGET {a}b {a}small {a}c {a}large'))).toEqual([
    '*4',
    'two',
    'one',
    '$-1',
    LENGTH,
  ])
})

it('SETNX, INCR, EXISTS, SCAN and DEL see a large string as one existing string', async () => {
  const { ask } = await withLargeString('k')
  expect(await ask('SETNX k 1', 'INCR k', 'EXISTS k {k}other', 'SCAN 0 TYPE string COUNT 1000')).toEqual([
    ':0',
    '-ERR value is not an integer or out of range',
    ':1',
    '*2',
    '0',
    '*1',
    'k',
  ])
  expect(await ask('DEL k {k}other', 'GET k')).toEqual([':1', '$-1'])
})

it('the collector frees the rows of a large string and of a large member that were overwritten', async () => {
  const { cluster, open } = await startNodes(['a'])
  const { ask } = await open()
  const push = `EVAL "return redis.call('rpush', KEYS[1], string.rep('x', ${LENGTH}))" 1 list`
  const rows = () =>
    cluster
      .leader()
      ?.node.status()
      .shards.find(({ group }) => group === 1)?.keys
  expect(await ask(`SETRANGE k ${LENGTH - 1} x`, push)).toEqual([`:${LENGTH}`, ':1'])
  // Each has a head and an owner record. The string has 68 pages of 16 KiB, and the member takes two rows.
  expect(rows()).toBe(74)
  await ask('SET k small', 'SET list small')
  await cluster.until('only the two strings are left', () => rows() === 2)
})

it('the port reads only the head of a large string with the native client', async () => {
  const { cluster, open } = await startNodes(['a'])
  const { ask, cache } = await open()
  await ask(`SETRANGE k ${LENGTH} x`)
  const entry = await cluster.time.until(cache.getEntry('k'))
  expect(isLargeValueHead(entry?.value as Uint8Array)).toBe(true)
})
