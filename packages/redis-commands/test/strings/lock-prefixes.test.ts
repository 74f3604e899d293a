// With lock prefixes, the name of a string alone decides whether it is a lock.
import { expect, it } from 'vitest'
import { bytes, MemoryHost } from '../memory-host.ts'

const settings = { isStandalone: false, lockPrefixes: [bytes('lock:'), bytes('mutex:')] }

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

it('a collection under a lock prefix stays evictable', () => {
  expect(new Set(pinsOf(['rpush', 'lock:{a}', 'x']))).toEqual(new Set([false]))
})

it('a lock prefix applies to the name of a key, without the prefix of its database', () => {
  const { effects } = new MemoryHost().run(
    [['eval', "redis.call('select', 3) redis.call('set', 'lock:{a}', 1)", '0']],
    { settings },
  )
  expect(effects).toMatchObject([{ key: bytes('\0db3\0lock:{a}'), pinned: true }])
})
