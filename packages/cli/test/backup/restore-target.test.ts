import { encodeValue, levels, pinnedDatabases } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { MemoryHost } from '../../../commands/test/memory-host.ts'
import { checkBackup } from '../../src/backup/restore-entries.ts'
import { inspectTarget, RedisContent } from '../../src/backup/restore-target.ts'
import { selectionOf } from '../../src/backup/selection.ts'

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
  await expect(inspectTarget(clusterWith(12, 5), content)).rejects.toThrow('holds 5.2 MB of other data')
  expect((await inspectTarget(clusterWith(12, 5, 1), content)).occupied.size).toBe(0)
})

/** Checks a backup of a small hash and the key `{a}large` against a cluster at level 11, whose nodes support the given levels. */
async function inspectLarge(write: readonly string[], supported: readonly number[], except: string[] = []) {
  const host = new MemoryHost().enlarge()
  host.send('HSET', '{a}small', 'one', 'x'.repeat(5_000), 'two', 'x'.repeat(5_000))
  host.send(...write)
  const entries = [...host.entries]
    .map(([name, entry]) => ({ ...entry, key: Buffer.from(name, 'latin1'), value: encodeValue(entry.value) }))
    .toSorted((one, other) => Buffer.compare(one.key, other.key))
  const items = () => [
    { type: 'header', header: {} },
    { type: 'part', part: { lastVersion: 0, clock: 0 } },
    { type: 'entries', entries },
    { type: 'partEnd' },
  ]
  const select = selectionOf({ except })
  const { content } = await checkBackup({ items }, select)
  const status = async () =>
    supported.map((level, at) => ({
      status: { id: `n${at + 1}`, shards: [], level: { cluster: levels.programs, supported: level } },
    }))
  return inspectTarget({ cache: { status }, select, bytesMax: 0 }, content)
}

it.each([
  ['large value', ['SET', '{a}large', 'x'.repeat(MIB + 1_000)]],
  ['large member', ['HSET', '{a}large', 'field', 'x'.repeat(MIB + 1_000)]],
  ['consumer group', ['XGROUP', 'CREATE', '{a}large', 'g', '0', 'MKSTREAM']],
])('a restore of a %s writes nothing while a node is too old for it', async (_, write) => {
  await expect(inspectLarge(write, [12, 11, 12])).rejects.toMatchObject({
    code: 'MIXED_VERSIONS',
    message: expect.stringContaining('n2 must be upgraded first: nothing was restored'),
  })
  await expect(inspectLarge(write, [11])).rejects.toThrow('n1 must be upgraded')
  await expect(inspectLarge(write, [12, 12, 12])).resolves.toBeDefined()
  await expect(inspectLarge(write, [12, 11, 12], ['{a}large'])).resolves.toBeDefined()
})
