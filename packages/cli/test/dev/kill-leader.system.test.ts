// The example of real processes in `npm test`. dev.system.test.ts and the harness have the longer cases.
import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { startDevCluster } from '../../../keyv/test/support/dev-cluster.ts'
import { quorate, until } from '../support/shell.ts'

test('kill -9 of the leader loses no acknowledged write, and repeats no write that was in flight', async () => {
  const cluster = await startDevCluster(undefined, undefined, 3, 1)
  onTestFinished(() => cluster.stop())
  const at = (...args) => quorate(...args, '--endpoints', cluster.endpoints.join(','), '--timeout', '30s')
  expect((await at('set', 'name', 'Ada')).code).toBe(0)
  const leader = await until(
    async () =>
      JSON.parse((await at('status', '-o', 'json')).out).find(({ shards }) =>
        shards.some(({ group, role }) => group === 1 && role === 'leader'),
      ),
    () => 'the shard has no leader',
  )

  const counts = []
  const count = async () => {
    for (let step = 0; step < 25; step += 1)
      if (counts.push(await cluster.cache.incr('count')) === 50) process.kill(leader.pid, 'SIGKILL')
  }
  await Promise.all(Array.from({ length: 8 }, count))

  expect(counts.toSorted((one, other) => one - other)).toEqual(
    Array.from({ length: 200 }, (_, index) => index + 1),
  )
  expect(await at('get', 'name')).toMatchObject({ code: 0, out: 'Ada\n' })
  expect(await at('get', 'count')).toMatchObject({ code: 0, out: '200\n' })
})
