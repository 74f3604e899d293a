// Replays the recorded answers of packages/redis/suite/answers against the Redis port of a node in memory.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stepsSent, wrongAnswers } from '../../src/answers/replay.ts'
import { readTranscripts } from '../../src/answers/transcript-files.ts'
import { ways } from '../../src/answers/transcript.ts'
import { startMemoryServer, type TestRedisServer } from '../support/redis-test-server.ts'

let server: TestRedisServer
beforeAll(async () => {
  server = await startMemoryServer()
})
afterAll(() => server.close())

describe.each(readTranscripts().map((file) => [file.name, file] as const))('%s', (_, file) => {
  const usedWays = ways.filter((way) => file.sections.some((section) => stepsSent(section, way).length > 0))
  test.each(usedWays)('the port gives the recorded answer to each command that is sent %s', async (way) => {
    expect((await wrongAnswers(file, server.port, 'port', way)).join('\n')).toBe('')
  })
})
