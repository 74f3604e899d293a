// Replays the recorded answers of packages/redis/suite/answers against the Redis port of a node in memory.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { replay, stepsSent, wrongAnswers } from '../../../src/real/redis-comparison/replay.ts'
import { readTranscripts } from '../../../src/real/redis-comparison/transcript-files.ts'
import { type Answers, ways } from '../../../src/real/redis-comparison/transcript.ts'
import { startMemoryServer, type TestRedisServer } from '../../support/redis-test-server.ts'

const transcripts = readTranscripts()
let server: TestRedisServer
beforeAll(async () => {
  server = await startMemoryServer()
})
afterAll(() => server.close())

describe.each(ways)('when commands are sent %s', (way) => {
  const files = transcripts.filter(({ sections }) =>
    sections.some((section) => stepsSent(section, way).length > 0),
  )
  let answers: Answers
  beforeAll(async () => {
    answers = await replay(
      files.flatMap(({ sections }) => sections),
      { side: 'port', port: server.port },
      way,
    )
  })

  test.each(files.map((file) => [file.name, file] as const))(
    'the port gives the answers that are recorded in %s',
    (_, file) => {
      expect(wrongAnswers(file, answers, 'port', way).join('\n')).toBe('')
    },
  )
})
