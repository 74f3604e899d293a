// SCAN at the ports of several nodes, on a real node in virtual time.
import { expect, it } from 'vitest'
import { createSharedState } from '../../src/server/shared-state.ts'
import { startNodes } from '../support/node-ports.ts'
import { PortMesh } from '../support/port-mesh.ts'

const namesTo = (count: number, prefix: string): string[] =>
  Array.from({ length: count }, (_, at) => prefix + at)

it('a cursor within a large slot can be repeated and used at another node, and without its node it misses no key', async () => {
  const mesh = new PortMesh()
  const { cluster, open } = await startNodes(['n1'], 3)
  const openAt = (number: number) => open(createSharedState(undefined, { link: mesh.link(number) }))
  const [one, other] = [await openAt(1), await openAt(2)]
  // The slots of these tags are in three shards, which a SCAN lists side by side.
  const names = ['{a}', '{b}', '{c}'].flatMap((tag) => namesTo(tag === '{b}' ? 12_500 : 1_500, tag))
  for (let at = 0; at < names.length; at += 1_000)
    await cluster.wait(one.cache.setMany(names.slice(at, at + 1_000).map((name) => [name, 1])))
  const step = async ({ ask }: typeof one, from: string) => {
    const [, cursor = '', , ...found] = await ask(`SCAN ${from}`)
    return { cursor, found }
  }
  const first = await step(one, '0')
  expect(Number(first.cursor)).toBeGreaterThanOrEqual(16_384)
  expect(Number.isSafeInteger(Number(first.cursor))).toBe(true)
  const second = await step(one, first.cursor)
  expect([await step(one, first.cursor), await step(other, first.cursor)]).toEqual([second, second])
  mesh.down.add(1)
  expect((await step(other, first.cursor)).found).toEqual(expect.arrayContaining(first.found.slice(0, 1)))
  mesh.down.clear()
  // Deleting the keys behind the cursor must not shift its position.
  await cluster.wait(one.cache.delMany(first.found.slice(-500)))
  const all = [...first.found]
  for (let { cursor } = first, calls = 0; cursor !== '0'; calls += 1) {
    const page = await step(calls % 2 === 0 ? other : one, cursor)
    all.push(...page.found)
    cursor = page.cursor
  }
  expect(all.toSorted()).toEqual(names.toSorted())
})

it('a cursor that no node remembers skips no key', async () => {
  const { cluster, open } = await startNodes(['n1'], 3)
  const { cache, ask } = await open()
  const names = namesTo(40, 'key:')
  await cluster.wait(cache.setMany(names.map((name) => [name, 1])))
  // Release 0.4.0 numbered its cursors from 16,385 on, and SCAN in a script has cursors of 32 bits.
  for (const cursor of [16_384, 28_388, 2 ** 32 - 1, Number.MAX_SAFE_INTEGER]) {
    const [, next, , ...found] = await ask(`SCAN ${cursor} COUNT 10000`)
    expect([next, found.toSorted()]).toEqual(['0', names.toSorted()])
  }
})

it('SCAN in a script, HSCAN, SSCAN and ZSCAN begin again at a cursor that is too large to be their own', async () => {
  const { open } = await startNodes(['n1'])
  const { ask } = await open({ port: 'plain' })
  const members = namesTo(200, 'x'.repeat(50))
  const pairs = members.map((member, at) => `${at} ${member}`).join(' ')
  await ask(`HSET hash ${pairs}`, `SADD set ${members.join(' ')}`, `ZADD zset ${pairs}`)
  for (const scan of ['HSCAN hash', 'SSCAN set', 'ZSCAN zset']) {
    const first = await ask(`${scan} 0`)
    expect(first[1]).not.toBe('0')
    expect(await ask(`${scan} ${2 ** 50}`)).toEqual(first)
  }
  expect(await ask(`EVAL "return #redis.call('SCAN', ARGV[1])[2]" 0 ${2 ** 32}`)).toEqual([':3'])
})
