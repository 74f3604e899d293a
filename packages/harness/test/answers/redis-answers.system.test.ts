// Checks the recorded answers against a real redis-server, and the port's fallback against them. replay.test.ts checks the port's usual
// path.
import { expect, it, onTestFinished } from 'vitest'
import { redisPackage, startRedisServer } from '../../src/answers/redis-server.ts'
import { replay, wrongAnswers } from '../../src/answers/replay.ts'
import { readTranscripts, type TranscriptFile } from '../../src/answers/transcript-files.ts'
import { type Side, ways } from '../../src/answers/transcript.ts'
import { startTestServer, withoutPrograms } from '../support/redis-test-server.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

const transcripts = readTranscripts()

async function allWrongAnswers(files: readonly TranscriptFile[], port: number, side: Side): Promise<string> {
  const wrong: string[] = []
  const sections = files.flatMap((file) => file.sections)
  for (const way of ways) {
    const answers = await replay(sections, { side, port }, way)
    wrong.push(
      ...files.flatMap((file) => wrongAnswers(file, answers, side, way)).map((text) => `${way}, ${text}`),
    )
  }
  return wrong.join('\n')
}

it('the port gives the recorded answers when it runs commands in the fallback', async () => {
  const server = await startTestServer({ withSnapshot: withoutPrograms })
  onTestFinished(() => server.close())
  expect(await allWrongAnswers(transcripts, server.port, 'port')).toBe('')
})

it(
  'redis-server gives the recorded answers (`npm run harness -- run redis-answers` records them again)',
  async (context) => {
    skipWithout(context, redisPackage)
    const server = await startRedisServer()
    onTestFinished(() => server.stop())
    const files = transcripts.filter(({ needsNewerServer }) => !needsNewerServer)
    expect(await allWrongAnswers(files, server.port, 'redis')).toBe('')
  },
  INSTALL_MS_MAX,
)
