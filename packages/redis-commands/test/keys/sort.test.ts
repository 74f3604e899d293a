// The rules of SORT that Redis lacks. packages/redis/suite/answers/sort.txt has its replies.
import { encodeLockValue, isCollectionKey, PLACEHOLDER_BYTES, PLACEHOLDER_MARK } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { exceededLimit, MemoryHost } from '../memory-host.ts'

const numbers = (length: number): string[] => Array.from({ length }, (_, index) => String(index))

function hostWith(members: readonly string[]): MemoryHost {
  const host = new MemoryHost()
  expect(host.send('RPUSH', '{a}', ...members)).toBe(members.length)
  return host
}

it.each(['BY', 'GET'])(
  'a pattern of %s that leaves the slot fails with its cause and the remedies',
  (option) => {
    const host = hostWith(['1'])
    const refusal = /^-CROSSSLOT A pattern of BY or GET .*\{hash tag\}.*the plain Redis port/
    expect(host.send('SORT', '{a}', option, 'w*', 'STORE', '{a}to')).toMatch(refusal)
    const script = `redis.call('SET', '{a}to', 1) return redis.pcall('SORT', '{a}', '${option}', 'w*')`
    expect(host.send('EVAL', script, '0')).toMatch(refusal)
    expect(host.send('EXISTS', '{a}to')).toBe(0)
  },
)

it('in a pinned database, a pattern needs no hash tag', () => {
  const host = Object.assign(new MemoryHost(), { database: 16 })
  host.send('RPUSH', 'ids', '1', '2')
  host.send('MSET', 'w1', '9', 'w2', '8')
  expect(host.send('SORT', 'ids', 'BY', 'w*', 'GET', 'w*')).toEqual(['8', '9'])
})

it.each(['BY', 'GET'])('a pattern of %s reads no key that the token may not read', (option) => {
  const host = hostWith(['1'])
  host.send('SET', '{a}secret1', '5')
  host.may = (_, key) => !Buffer.from(key).includes('secret')
  for (const pattern of ['{a}secret*', '{a}secret*->field', '{a}secret-missing*'])
    expect(host.send('SORT_RO', '{a}', option, pattern)).toMatch(/^-NOPERM/)
})

it('locks, placeholders, pages and impossible keys are missing for a pattern', () => {
  const host = hostWith(numbers(2_000))
  const placeholder = new Uint8Array(PLACEHOLDER_BYTES)
  placeholder.set(PLACEHOLDER_MARK)
  const lock = encodeLockValue({ id: 'a'.repeat(32), ttl: 5_000, holder: 'holder' })
  for (const [name, bytes] of Object.entries({ '{a}lock': lock, '{a}loading': placeholder }))
    host.entries.set(name, { value: { type: 'bytes', bytes }, expiresAt: 0, pinned: true, version: 1 })
  const internal = [...host.entries.keys()].filter((name) => isCollectionKey(Buffer.from(name, 'latin1')))
  expect(internal.length).toBeGreaterThan(1)
  const names = ['{a}lock', '{a}loading', ...internal, '', '{a}'.padEnd(20_000, 'x')]
  host.send('RPUSH', '{a}names', ...names)
  expect(host.send('SORT', '{a}names', 'BY', 'nosort', 'GET', '*')).toEqual(names.map(() => null))
})

it('a long sort asks for a large program before it reads a page, and finishes in one', () => {
  const host = hostWith(numbers(20_000))
  const sort = ['SORT', '{a}', 'BY', '{a}w*', 'GET', '#', 'GET', '{a}v*', 'DESC']
  const read = vi.spyOn(host, 'read')
  expect(exceededLimit(host.run([sort]))).toBe('command_work')
  expect(read).toHaveBeenCalledOnce()
  read.mockRestore()
  expect(host.enlarge().send(...sort, 'LIMIT', '0', '2')).toEqual(['9999', null, '9998', null])
})

it('without sorting, a LIMIT reads only its own pages', () => {
  const host = hostWith(numbers(20_000))
  const read = vi.spyOn(host, 'read')
  expect(host.send('SORT', '{a}', 'BY', 'nosort', 'DESC', 'LIMIT', '1', '2')).toEqual(['19998', '19997'])
  expect(read.mock.calls.length).toBeLessThan(6)
})

it('one run asks for the missing pages of all hashes, so that the leader fetches them together', () => {
  const host = hostWith(numbers(10))
  for (const id of numbers(10)) host.send('HSET', `{a}h${id}`, ...numbers(1_000))
  const stored = host.read.bind(host)
  const missed: Uint8Array[] = []
  host.read = (key) => (isCollectionKey(key) ? (missed.push(key), null) : stored(key))
  for (const option of ['BY', 'GET']) {
    host.send('SORT', '{a}', option, '{a}h*->2')
    expect(missed.splice(0).length).toBeGreaterThanOrEqual(10)
  }
})

it('members that all name one long value cannot multiply it beyond the limit of a reply', () => {
  const host = hostWith(Array.from({ length: 200 }, () => '1')).enlarge()
  host.send('SET', '{a}v1', 'x'.repeat(500_000))
  expect(host.send('SORT', '{a}', 'GET', '{a}v*', 'STORE', '{a}to')).toMatch(
    /^-ERR the values exceed .*\(limit: reply_bytes\)/,
  )
})
