// With lock prefixes, the name of a key alone decides whether it is a lock.
import { expect, it } from 'vitest'
import { bytes, MemoryHost } from '../memory-host.ts'

const settings = { isCluster: true, lockPrefixes: [bytes('lock:'), bytes('mutex:')] }

const writes = (key: string): string[][] => [
  ['set', key, 'owner'],
  ['set', key, 'owner', 'nx', 'px', '100'],
  ['set', key, 'x'.repeat(200), 'nx'],
  ['setnx', key, 'owner'],
  ['setex', key, '10', 'owner'],
  ['mset', key, 'owner'],
  ['getset', key, 'owner'],
  ['append', key, 'owner'],
  ['incr', key],
  ['incrbyfloat', key, '1.5'],
  ['rename', '{a}source', key],
  ['copy', '{a}source', key],
  ['eval', "redis.call('set', KEYS[1], 'owner', 'px', 100)", '1', key],
]

function pinsOf(command: readonly string[]): boolean[] {
  const host = new MemoryHost()
  host.send('set', '{a}source', 'owner')
  const { effects } = host.run([command], { settings })
  return effects.flatMap((effect) => (effect.op === 'put' ? effect.pinned : []))
}

it.each(writes('mutex:{a}').map((command) => [command.join(' ').slice(0, 60), command] as const))(
  'under a lock prefix, "%s" writes a lock',
  (_, command) => expect(pinsOf(command)).toEqual([true]),
)

it.each(writes('cache:lock:{a}').map((command) => [command.join(' ').slice(0, 60), command] as const))(
  'outside the lock prefixes, "%s" writes an evictable entry',
  (_, command) => expect(pinsOf(command)).toEqual([false]),
)

it('a large value is pinned with all its pages when it is written or renamed under a lock prefix', () => {
  const host = Object.assign(new MemoryHost(), { rowBytes: 128 })
  host.enlarge()
  const pins = [
    ['set', 'lock:{a}', 'x'.repeat(1_000)],
    ['rename', 'lock:{a}', '{a}'],
    ['rename', '{a}', 'mutex:{a}'],
  ].map((command) => {
    const puts = host.run([command], { settings }).effects.filter((effect) => effect.op === 'put')
    return [puts.length > 8, ...new Set(puts.map(({ pinned }) => pinned))]
  })
  expect(pins).toEqual([
    [true, true],
    [true, false],
    [true, true],
  ])
})

const members = Array.from({ length: 300 }, (_, at) => `member number ${at}`)

/** Returns whether the rows are pinned, by whether there are pages. */
const pinsOfRows = ({ entries }: MemoryHost): [boolean, ...boolean[]] => [
  entries.size > 1,
  ...new Set([...entries.values()].map(({ pinned }) => pinned)),
]

it.each([
  ['rpush', 'x'],
  ['hset', 'owner', '1'],
  ['sadd', 'x'],
  ['zadd', '1', 'x'],
  ['xadd', '*', 'owner', '1'],
])('under a lock prefix, %s creates a lock, and elsewhere an evictable entry', (name, ...args) => {
  expect(pinsOf([name, 'lock:{a}', ...args])).toEqual([true])
  expect(pinsOf([name, 'other:{a}', ...args])).toEqual([false])
})

it('a collection under a lock prefix is pinned with all its pages', () => {
  const host = new MemoryHost()
  for (const member of members) host.run([['sadd', 'lock:{a}', member]], { settings })
  expect(pinsOfRows(host)).toEqual([true, true])
})

it.each(['rename', 'copy'])('%s gives a collection and its pages the pin of the new name', (name) => {
  const host = new MemoryHost()
  host.run([
    ['rpush', '{a}', ...members],
    ['pexpire', '{a}', '500'],
    ['rpush', 'lock:{a}', 'older'],
  ])
  const replaces = name === 'copy' ? ['replace'] : []
  const pins = [
    ['{a}', 'lock:{a}'],
    ['lock:{a}', 'free:{a}'],
  ].map((keys) => {
    const { effects } = host.run([[name, ...keys, ...replaces]], { settings })
    const puts = effects.filter((effect) => effect.op === 'put')
    return [puts.length > 2, ...new Set(puts.map(({ pinned }) => pinned))]
  })
  expect(pins).toEqual([
    [true, true],
    [true, false],
  ])
  expect([host.send('lrange', 'free:{a}', '0', '-1'), host.send('pttl', 'free:{a}')]).toEqual([members, 500])
})

it('a collection stays a lock after its prefix is removed', () => {
  const host = new MemoryHost()
  host.run([['sadd', 'lock:{a}', ...members]], { settings })
  host.send('sadd', 'lock:{a}', 'one more')
  expect(pinsOfRows(host)).toEqual([true, true])
})

it('a command that stores its result under a lock prefix creates a lock, whatever was there', () => {
  const host = new MemoryHost()
  host.run([
    ['sadd', 'lock:{a}', 'older'],
    ['sadd', '{a}', ...members],
  ])
  const { effects } = host.run([['sunionstore', 'lock:{a}', '{a}']], { settings })
  expect(new Set(effects.map(({ pinned }) => pinned))).toEqual(new Set([true]))
})

it('a collection that is older than its lock prefix stays evictable', () => {
  const host = new MemoryHost()
  host.send('sadd', 'lock:{a}', ...members)
  host.run([['sadd', 'lock:{a}', 'one more']], { settings })
  expect(pinsOfRows(host)).toEqual([true, false])
})

it('a lock prefix applies to the name of a key, without the prefix of its database', () => {
  const { effects } = new MemoryHost().run(
    [['eval', "redis.call('select', 3) redis.call('set', 'lock:{a}', 1)", '0']],
    { settings },
  )
  expect(effects).toMatchObject([{ key: bytes('\0db3\0lock:{a}'), pinned: true }])
})
