// Keys of up to 16 KiB at the Redis port and in the client, on real nodes in virtual time.
import { expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 60_000 })

const longKey = (name: string | number, bytes = 16_384): string => String(name).padStart(bytes, 'k')

it.each([0, 1, 15, 31])(
  'database %i takes keys of 16 KiB, and refuses a longer one by the limit',
  async (database) => {
    const { open } = await startNodes(['n1'])
    const { ask } = await open({ database })
    const [string, hash, tooLong] = [longKey('s'), longKey('h'), longKey('s', 16_385)]
    expect(await ask(`SET ${string} 1 EX 100`, `INCR ${string}`, `GET ${string}`)).toEqual(['+OK', ':2', '2'])
    expect(await ask(`HSET ${hash} f v`, `HGET ${hash} f`, 'KEYS *h', 'DBSIZE')).toEqual([
      ':1',
      'v',
      '*1',
      hash,
      ':2',
    ])
    const refusal = '-ERR a key must be 1 to 16384 bytes long'
    expect(await ask(`SET ${tooLong} 1`, `GET ${tooLong}`, `EVAL return 1 ${tooLong}`)).toEqual([
      refusal,
      refusal,
      refusal,
    ])
    expect(await ask('FLUSHDB', 'DBSIZE')).toEqual(['+OK', ':0'])
  },
)

it('DBSIZE inside MULTI counts a long key that a later command deletes', async () => {
  const { ask } = await (await startNodes(['n1'])).open({ port: 'plain' })
  const key = longKey(1, 2_000)
  const replies = await ask('MULTI', `SET ${key} v`, 'DBSIZE', `DEL ${key}`, 'EXEC')
  expect(replies.slice(-3)).toEqual(['+OK', ':1', ':1'])
})

it('one DEL takes more long keys of a slot than fit into a transaction', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { cache, socket, answers, send } = await open()
  const keys = Array.from({ length: 1_100 }, (_, at) => `{a}${longKey(at, 3_500)}`)
  await cluster.wait(cache.setMany(keys.slice(0, 10).map((key) => [key, 1])))
  socket.push(
    `*${keys.length + 1}\r\n${['DEL', ...keys].map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`.slice(
      0,
      -2,
    ),
  )
  send([''])
  expect(await answers()).toEqual([':10'])
})

it('the client scans and watches long keys whole, and refuses a lock with such a name', async () => {
  const { cluster, open } = await startNodes(['n1'], 2)
  const { cache } = await open()
  const keys = Array.from({ length: 150 }, (_, at) => `{a}${longKey(at, 16_381)}`).toSorted()
  const watch = cache.watch({ key: keys[0] ?? '' })
  await cluster.wait(watch.ready)
  const changed = watch[Symbol.asyncIterator]().next()
  await cluster.wait(cache.setMany(keys.map((key) => [key, 1])))
  expect((await cluster.wait(changed)).value).toMatchObject({ key: keys[0] })
  const scanned = async (): Promise<string[]> => {
    const found: string[] = []
    for await (const { key } of cache.scan('{a}')) found.push(key)
    return found
  }
  expect(await cluster.wait(scanned())).toEqual(keys)
  await expect(cache.lock(longKey(1, 1_025))).rejects.toThrow('the name of a lock must be at most 1024 bytes')
})
