// The port for Redis clients answers as redis-server does. A table holds the answers, and CI compares it with a real redis-server.
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { redisPackage, startRedisServer } from '../../src/answers/redis-server.ts'
import { answersFile, replay } from '../../src/answers/transcript.ts'
import { startTestServer, withoutPrograms } from '../support/redis-test-server.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

const table = readFileSync(answersFile, 'utf8')

it.each([
  ['at the leader', {}],
  ['in the fallback', { withSnapshot: withoutPrograms }],
])(
  '%s, the port answers each command of the table as Redis does, or differs as the table says',
  async (_, options) => {
    const testServer = await startTestServer(options)
    try {
      expect(await replay(table, testServer.port, 'port')).toBe(table)
    } finally {
      await testServer.close()
    }
  },
)

it(
  'redis-server answers as the table says (`npm run harness -- run redis-answers` writes it anew)',
  async (context) => {
    skipWithout(context, redisPackage)
    const server = await startRedisServer()
    try {
      expect(await replay(table, server.port, 'redis')).toBe(table)
    } finally {
      await server.stop()
    }
  },
  INSTALL_MS_MAX,
)

it('the table has no difference without a reason, and none that is gone', () => {
  const differences = [...table.matchAll(/^(.*)\nport: (.*)\n(.*)$/gm)].filter(
    ([line]) => !line.startsWith('#'),
  )
  expect(differences.length).toBeGreaterThan(0)
  for (const [, redis, port, reason] of differences) {
    expect(port).not.toBe(redis)
    expect(reason).toMatch(/^because \w/)
  }
})
