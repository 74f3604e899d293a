// Cases of MULTI and scripts that the model of atomicity.test.ts does not have.
import { expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const crossSlot = expect.stringMatching(/^-CROSSSLOT/)
const setFirst = (...keys: string[]) => ['eval', `redis.call('set', KEYS[1], 5)`, '2', ...keys]

function open() {
  const store = new ModelStore()
  return { store, ...modelClient(store) }
}

it('WAIT gives the same reply inside MULTI as outside', async () => {
  const { store, multi } = open()
  Object.assign(store, { shardMap: () => ({ groups: [{ replicas: [1, 2, 3] }] }) })
  expect(await multi(['set', 'a', '1'], ['wait', '1', '0'], ['waitaof', '1', '1', '0'])).toEqual([
    'OK',
    1,
    [1, 1],
  ])
})

it("a MULTI whose watched key has changed leaves the connection's name and database unchanged", async () => {
  const { store, send, multi } = open()
  store.write([['{w}a', 1]])
  await send('watch', '{w}a')
  store.write([['{w}a', 2]])
  expect(await multi(['client', 'setname', 'late'], ['select', '1'], ['incr', '{w}a'])).toBe(null)
  expect([await send('client', 'getname'), await send('get', '{w}a')]).toEqual([null, '2'])
})

it('a script in MULTI that uses an undeclared key of another slot fails alone', async () => {
  const { store, multi } = open()
  const both = `redis.call('set', KEYS[1], 5) redis.call('set', '{y}b', 5)`
  const replies = await multi(['incr', '{x}a'], ['eval', both, '1', '{x}a'], ['incr', '{x}a'])
  expect(replies).toEqual([1, crossSlot, 2])
  expect([store.state, store.commits.length]).toEqual([new Map([['{x}a', 2]]), 1])
})

const aborted = expect.stringMatching(/^-EXECABORT/)

it.each([
  ['RENAME of two slots', ['rename', '{x}next', '{y}live'], aborted],
  ['MSET of two slots', ['mset', '{x}a', '1', '{y}a', '1'], aborted],
  ['DEL of two slots', ['del', '{x}a', '{y}a'], aborted],
  ['BRPOP of two slots', ['brpop', '{x}a', '{y}a', '0'], aborted],
  ['a script that declares two slots', setFirst('{x}a', '{y}a'), aborted],
  ['a command of another slot', ['get', '{y}a'], crossSlot],
  ['COPY to another database', ['copy', 'a', 'a', 'DB', '1'], crossSlot],
  ...['keys *', 'scan 0', 'dbsize', 'randomkey', 'flushdb', 'flushall'].map((line) => [
    line,
    line.split(' '),
    aborted,
  ]),
])('at the cluster port, a MULTI with %s commits nothing', async (_, command, error) => {
  const { store, multi, messages } = open()
  store.write([['{x}live', 'old']])
  expect(await multi(['del', '{x}live'], ['publish', 'news', 'replaced'], command)).toEqual(error)
  expect([store.commits, messages]).toEqual([[], []])
})

it.each([
  'mget a b',
  'mset a 1 b 2',
  'del a b',
  'unlink a b',
  'exists a b',
  'touch a b',
  'blpop a b 1',
  'bzmpop 1 2 a b min',
  'watch a b',
  'eval return(1) 2 a b',
])('at the cluster port, %s is refused whole', async (line) => {
  const { store, send } = open()
  store.write([['a', 1]])
  expect([await send(...line.split(' ')), store.commits]).toEqual([crossSlot, []])
})

it('a FLUSHDB that fails halfway reports that a part may have been done', async () => {
  const { store, send } = open()
  store.write([
    ['a', 1],
    ['b', 1],
  ])
  store.interfere = () => (store.commits.length === 1 ? 'refused' : null)
  expect(await send('flushdb')).toMatch(/a part may have been done$/)
})

it('EVALSHA finds a script that an earlier command of the same MULTI loaded', async () => {
  const { send, multi } = open()
  const script = `return redis.call('incr', KEYS[1])`
  const hash = String(await send('script', 'load', script))
  for (const brings of [
    ['eval', script, '1', '{x}b'],
    ['script', 'load', script],
  ]) {
    await send('script', 'flush')
    const replies = await multi(['get', '{x}a'], brings, ['evalsha', hash, '1', '{x}c'])
    expect(replies).toEqual([null, expect.anything(), expect.any(Number)])
  }
})

it('scripts from EVAL evict each other from the script cache, but never a script from SCRIPT LOAD', async () => {
  const { send, multi } = open()
  const loaded = String(await send('script', 'load', 'return "loaded"'))
  await send('eval', 'return 1', '0')
  for (let number = 2; number <= 1_001; number += 1) await send('eval', `return ${number}`, '0')
  expect(await send('script', 'exists', loaded, 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db')).toEqual([1, 0])
  expect(await multi(['evalsha', loaded, '0'])).toEqual(['loaded'])
})
