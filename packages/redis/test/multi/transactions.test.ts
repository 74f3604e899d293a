// Cases of MULTI and scripts that the model of atomicity.test.ts does not have.
import { QuorateError } from '@quorate/client'
import { expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const crossSlot = expect.stringMatching(/^-CROSSSLOT/)
const setFirst = (...keys: string[]) => ['eval', `redis.call('set', KEYS[1], 5)`, '2', ...keys]
const setEach = (...keys: string[]) => [
  'eval',
  `for _, key in ipairs(KEYS) do redis.call('set', key, 5) end`,
  '2',
  ...keys,
]

function open() {
  const store = new ModelStore()
  return { store, ...modelClient(store) }
}

it('WAIT gives the same reply inside MULTI as outside', async () => {
  const { store, multi } = open()
  Object.assign(store, { shardMap: () => ({ groups: [{ replicas: [1, 2, 3] }] }) })
  expect(await multi(['set', 'a', '1'], ['wait', '1', '0'])).toEqual(['OK', 1])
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

it.each([
  ['RENAME', [['rename', '{x}next', '{y}live']]],
  ['MSETNX', [['msetnx', '{x}a', '1', '{y}a', '1']]],
  ['SUNIONSTORE', [['sunionstore', '{x}a', '{x}b', '{y}b']]],
  ['BRPOP', [['brpop', '{x}a', '{y}a', '0']]],
  ['COPY to another database', [['copy', 'a', 'a', 'DB', '1']]],
  ['a script', [setEach('{x}a', '{y}a')]],
  ['a script after DBSIZE', [['dbsize'], setEach('{z}a', '{y}a')]],
  ['the second of two scripts', [setFirst('{x}a', '{y}a'), setEach('{z}a', '{y}a')]],
])('a MULTI commits nothing if %s names keys of two slots', async (_, commands) => {
  const { store, multi, messages } = open()
  store.write([['{y}live', 'old']])
  const before = [
    ['del', '{y}live'],
    ['set', '{x}next', 'new'],
    ['publish', 'news', 'replaced'],
  ]
  expect(await multi(...before, ...commands)).toEqual(crossSlot)
  expect([store.commits, messages]).toEqual([[], []])
})

it('a MULTI of one slot commits nothing if its script uses declared keys of two slots', async () => {
  const { store, multi } = open()
  expect(await multi(['incr', '{x}a'], setEach('{x}a', '{y}a'))).toEqual(crossSlot)
  expect(await multi(setEach('{x}a', '{y}a'))).toEqual(crossSlot)
  expect(store.commits).toEqual([])
})

it('a script in MULTI may declare a key of another slot that it does not use', async () => {
  const { multi } = open()
  const replies = await multi(['incr', '{y}a'], setFirst('{x}a', '{y}a'), ['mget', '{x}a', '{y}a'])
  expect(replies).toEqual([1, null, ['5', '1']])
})

it('a script in MULTI never overtakes an earlier command on the slot of its second key', async () => {
  const { store, multi } = open()
  const setSecond = ['eval', `redis.call('set', KEYS[2], 5)`, '2', '{x}a', '{y}a']
  expect(await multi(['set', '{y}a', '1'], setSecond)).toEqual(crossSlot)
  expect(store.commits).toEqual([])
  expect(await multi(['set', '{z}a', '1'], setSecond)).toEqual(['OK', null])
})

it('a MULTI checks the slots of a command in the database that its SELECT has chosen', async () => {
  const { multi } = open()
  expect(await multi(['select', '16'], ['msetnx', 'a', '1', 'b', '2'])).toEqual(['OK', 1])
  expect(await multi(['select', '0'], ['msetnx', 'a', '1', 'b', '2'])).toEqual(crossSlot)
})

it('KEYS and SCAN in MULTI list the keys as of their position in the transaction', async () => {
  const { store, multi } = open()
  store.write([['{x}old', 1]])
  const listing = [
    ['keys', '*'],
    ['keys', 'other*'],
    ['scan', '0'],
  ]
  const replies = await multi(['rename', '{x}old', '{x}now'], ...listing, ['rename', '{x}now', '{x}new'])
  expect(replies).toEqual(['OK', ['{x}now'], [], ['0', ['{x}now']], 'OK'])
  expect(store.commits).toHaveLength(1)
})

it('a MULTI is refused if it has more than 16 commands such as DBSIZE between two commands on the same slot', async () => {
  const { store, multi } = open()
  const reply = await multi(['incr', 'a'], ...Array.from({ length: 17 }, () => ['dbsize']), ['incr', 'a'])
  expect([reply, store.commits]).toEqual([expect.stringMatching(/at most 16 .* nothing was done/), []])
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

it('DEL of keys of one slot finishes even if other clients keep creating and deleting them', async () => {
  const { store, send } = open()
  let operations = 0
  // The key appears or vanishes after each read of it.
  const transact = store.transact.bind(store)
  store.transact = (changes) => {
    store.write([['{x}a', store.state.has('{x}a') ? undefined : (operations += 1)]])
    return transact(changes)
  }
  store.write([['{x}b', 1]])
  expect(await send('del', '{x}a', '{x}b')).toEqual(expect.any(Number))
  expect([store.state.size, store.commits.length]).toEqual([0, 1])
})

it.each([
  ['the token may not read', 'getEntry', 'NOT_ALLOWED'],
  ['the disks are full', 'transact', 'DISK_FULL'],
] as const)('DEL of keys of one slot works if %s', async (_, method, code) => {
  const { store, send } = open()
  store.write([['{x}a', 1]])
  store[method] = () => Promise.reject(new QuorateError(code, 'not-done', 'refused'))
  expect([await send('del', '{x}a', '{x}b'), store.state.size]).toEqual([1, 0])
})

it('EVALSHA finds a script that an earlier command of the same MULTI loaded, even for another slot', async () => {
  const { send, multi } = open()
  const script = `return redis.call('incr', KEYS[1])`
  const hash = String(await send('script', 'load', script))
  for (const brings of [
    ['eval', script, '1', '{x}b'],
    ['script', 'load', script],
  ]) {
    await send('script', 'flush')
    const replies = await multi(['get', '{x}a'], brings, ['evalsha', hash, '1', '{y}a'])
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

it('DEL of more keys than a transaction holds deletes and counts them all', async () => {
  const { store, send } = open()
  const keys = Array.from({ length: 1_002 }, (_, at) => `{x}${at}`)
  store.write(keys.slice(1).map((key) => [key, 1]))
  expect([await send('del', ...keys), store.state.size, store.commits.length]).toEqual([1_001, 0, 2])
})
