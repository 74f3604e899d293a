// A restore warns if its cluster lacks the Redis settings under which the backup was made.
import { defaultRedisSettings, type RedisSettings } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { redisSettingsWarnings } from '../../src/backup/redis-settings.ts'

const saved: RedisSettings = { standalone: true, policies: { 17: 'allkeys-lru' }, lockPrefixes: ['lock:'] }

test('a restore names each saved setting that the cluster lacks, with the command that sets it', () => {
  expect(redisSettingsWarnings({ redis: saved }, defaultRedisSettings)).toEqual([
    expect.stringContaining('quorate redis --standalone on --force'),
    expect.stringContaining('quorate redis --eviction-policy 17=allkeys-lru'),
    expect.stringContaining('["lock:"]'),
  ])
  expect(redisSettingsWarnings({ redis: saved }, saved)).toEqual([])
})

test('a backup without settings causes a warning only in a cluster in standalone mode', () => {
  expect(redisSettingsWarnings({}, { ...saved, standalone: false })).toEqual([])
  expect(redisSettingsWarnings({}, saved)).toEqual([expect.stringContaining('which is on here')])
})
