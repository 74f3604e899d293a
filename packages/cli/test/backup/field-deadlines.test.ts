// Backups of hashes whose fields expire. The table of features (packages/harness/test/features) restores real ones.
import { deadlineSummaryAt } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { MemoryHost } from '../../../redis-commands/test/memory-host.ts'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { CollectionWriter } from '../../src/backup/collection-writer.ts'
import { inspectTarget, RedisContent } from '../../src/backup/restore-target.ts'

const host = new MemoryHost()
host.send('HSETEX', '{a}', 'EX', '3600', 'FIELDS', '1', 'field', 'value')
const key = Buffer.from('{a}')
const { value, expiresAt } = host.read(key)
const head = { key, value: Buffer.concat([Buffer.of(0), value.bytes]), pinned: false, version: 1, expiresAt }

test('a hash whose fields expire needs format 5', () => {
  expect(new BackupWriter().entries([head]).toString('latin1')).toContain('{"format":5}')
})

test("a restore corrects the deadlines of fields by the lead of the key's own shard", async () => {
  const written = []
  const cache = { transact: async (changes) => (written.push(...changes), { applied: true }) }
  const clocks = { clock: () => host.now + 2_000, clockLeadMs: 2_000, clockLeadOf: () => 5_000 }
  await new CollectionWriter({ cache, call: {}, replaces: true, ...clocks }, head).finish([])
  expect(written.at(-1).ttl).toBe(3_600_000)
  expect(deadlineSummaryAt(written.at(-1).value).last).toBe(expiresAt + 5_000)
})

test('a restore of expiring fields is refused until the upgrade is finalized', async () => {
  const content = new RedisContent()
  content.add(head)
  const inspectAt = (cluster: number) => {
    const status = { id: 'n1', shards: [], level: { supported: 17, cluster } }
    return inspectTarget({ cache: { status: async () => [{ status }] }, call: {}, bytesMax: 0 }, content)
  }
  await expect(inspectAt(16)).rejects.toThrow('nothing was restored')
  await expect(inspectAt(17)).resolves.toBeDefined()
})
