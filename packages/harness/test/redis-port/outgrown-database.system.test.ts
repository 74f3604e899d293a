// The steps of docs/operations/grow-and-shrink.md, "Move a database to the cluster port", with the page's own commands.
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Cluster, Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { connectionsWith, JobLoad } from '../../src/real/named-runs/queues/job-load.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { runQuorate } from '../../src/real/store/quorate-serve.ts'
import { portOf } from '../../src/real/store/redis.ts'
import { WAIT } from '../support/copy-servers.ts'
import { startFollowing } from '../support/run-copy.ts'

const page = readFileSync(new URL('../../../../docs/operations/grow-and-shrink.md', import.meta.url), 'utf8')
const section = page.split('\n## ').find((one) => one.startsWith('Move a database to the cluster port')) ?? ''

test('a queue with a hash tag moves to the cluster port with all its jobs, and other keys stay', async () => {
  const directory = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-outgrown-'))
  const extraPorts = ['redis', 'redis-cluster']
  const cluster = await QuorateCluster.open({
    nodes: 1,
    shards: 2,
    directory: directory.path,
    extraPorts,
    flags: (machine) => ({
      'max-bytes': '24MiB',
      ...Object.fromEntries(extraPorts.map((name) => [name, machine.address(name).listen])),
    }),
  })
  onTestFinished(() => cluster.kill().then(() => directory.remove()))
  await cluster.start(WAIT.timeout)
  const [plain, sharded] = extraPorts.map((name) => portOf(cluster.machine('n1'), name))
  const commands = section
    .replace('cache1:7450', `${plain.host}:${plain.port}`)
    .replace('cache1:7460', `${sharded.host}:${sharded.port}`)
    .match(/(?<=^ +quorate ).*/gm)
    .map((line) => line.split(' '))
  const [copy, follow, ...copyFlags] = commands.pop()
  expect([copy, follow]).toEqual(['copy', '--follow'])

  const redis = new Redis(sharded)
  onTestFinished(() => redis.disconnect())
  await redis.set('page', 'cached')
  const before = new JobLoad(connectionsWith(plain), '{mail}', { autorun: false })
  await before.add(50, () => {})
  expect(await redis.info('memory')).toContain('maxmemory_policy:allkeys-lru')
  for (const words of commands) await runQuorate(words, cluster.endpoints)
  expect(await redis.info('memory')).toContain('maxmemory_policy:noeviction')
  const following = await startFollowing(...copyFlags)
  await before.add(50, () => {})
  await before.close()
  const result = await following.end()
  expect(result.code, result.err).toBe(0)
  expect(JSON.stringify(result)).not.toContain('evict')

  const after = new JobLoad(
    () => new Cluster([sharded], { redisOptions: { maxRetriesPerRequest: null } }),
    '{mail}',
  )
  onTestFinished(() => after.close())
  await expect.poll(() => after.processed, WAIT).toEqual(before.confirmed)
  expect(await redis.get('page')).toBe('cached')
})
