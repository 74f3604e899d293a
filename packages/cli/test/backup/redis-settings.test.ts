// A restore warns if its cluster lacks the Redis settings under which the backup was made.
import { defaultRedisSettings, type RedisSettings } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { oldKeysNote, redisSettingsWarnings } from '../../src/backup/redis-settings.ts'

const saved: RedisSettings = { standalone: true, policies: { 17: 'allkeys-lru' }, lockPrefixes: ['lock:'] }

test('a restore names each saved setting that the cluster lacks, with the command that sets it', () => {
  expect(redisSettingsWarnings({ redis: saved }, defaultRedisSettings)).toEqual([
    expect.stringContaining('quorate redis --standalone on --force'),
    expect.stringContaining('quorate redis --eviction-policy 1=allkeys-lru'),
    expect.stringContaining('["lock:"]'),
  ])
  expect(redisSettingsWarnings({ redis: saved }, saved)).toEqual([])
})

test('only the backup of a cluster that was not standalone points to the copy of its keys', () => {
  expect(redisSettingsWarnings({}, saved)).toEqual([])
  for (const header of [{}, { redis: { ...saved, standalone: false } }])
    expect(oldKeysNote(header)).toContain('Open the Redis port')
  expect(oldKeysNote({ redis: saved })).toBeNull()
})

test('a restore warns if it puts the keys of a cache that never evicted into one that does', () => {
  const refusing = { ...saved, cachePolicy: 'noeviction' } as const
  expect(redisSettingsWarnings({ redis: refusing }, saved)).toEqual([
    expect.stringContaining('--eviction-policy cache=noeviction'),
  ])
  expect(redisSettingsWarnings({ redis: refusing }, refusing)).toEqual([])
})
