import { pinnedDatabases } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { inspectTarget, RedisContent } from '../../src/backup/restore-target.ts'

const MIB = 2 ** 20

it('a restore reports that a database does not fit before it advises flushing that database', async () => {
  const content = new RedisContent()
  content.databaseBytes.set(pinnedDatabases[0], 13 * MIB)
  const cache = { scan: () => [{ key: pinnedDatabases[0].prefix }], shardMap: () => ({ slots: [] }) }
  const inspect = (bytesMax: number) => inspectTarget({ cache, select: () => null, bytesMax }, content)
  await expect(inspect(24 * MIB)).rejects.toMatchObject({ hint: expect.stringMatching(/--max-bytes 33MiB$/) })
  expect([...(await inspect(33 * MIB)).occupied]).toEqual([pinnedDatabases[0]])
})

it('the size limit that a restore suggests is large enough for every database', async () => {
  const content = new RedisContent()
  content.databaseBytes.set(pinnedDatabases[0], 13 * MIB).set(pinnedDatabases[1], 40 * MIB)
  const deps = { cache: { scan: () => [] }, select: () => null, bytesMax: 24 * MIB }
  await expect(inspectTarget(deps, content)).rejects.toMatchObject({
    hint: expect.stringMatching(/ 100MiB$/),
  })
})

/** A cluster with a limit of 24 MiB, whose database 16 has no selected key and reports these sizes one after another. */
function clusterWith(...sizes: number[]) {
  const status = async () => {
    const databases = [{ database: 16, bytes: (sizes.length > 1 ? sizes.shift() : sizes[0]) * MIB }]
    return [{ name: 'n1', status: { id: 'n1', shards: [{ group: 1, servesReads: true, databases }] } }]
  }
  const cache = { status, scan: () => [], shardMap: () => ({ slots: [] }) }
  return { cache, select: () => null, bytesMax: 24 * MIB, sleep: async () => {} }
}

it('a restore counts the other data of a database, unless the cluster is still freeing that data', async () => {
  const content = new RedisContent()
  content.databaseBytes.set(pinnedDatabases[0], 10 * MIB)
  await expect(inspectTarget(clusterWith(12, 5), content)).rejects.toThrow('holds 5.0 MiB of other data')
  expect((await inspectTarget(clusterWith(12, 5, 1), content)).occupied.size).toBe(0)
})
