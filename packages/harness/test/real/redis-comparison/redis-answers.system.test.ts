// Checks the recorded answers against a real redis-server. replay.test.ts checks the port against them.
import { expect, it, onTestFinished } from 'vitest'
import { redisPackage, startRedisServer } from '../../../src/real/redis-comparison/redis-server.ts'
import { replay, wrongAnswers } from '../../../src/real/redis-comparison/replay.ts'
import { readTranscripts, type TranscriptFile } from '../../../src/real/redis-comparison/transcript-files.ts'
import { ways } from '../../../src/real/redis-comparison/transcript.ts'
import { INSTALL_MS_MAX, skipWithout } from '../../support/skip.ts'

async function allWrongAnswers(files: readonly TranscriptFile[], port: number): Promise<string> {
  const wrong: string[] = []
  const sections = files.flatMap((file) => file.sections)
  for (const way of ways) {
    const answers = await replay(sections, { side: 'redis', port }, way)
    wrong.push(
      ...files.flatMap((file) => wrongAnswers(file, answers, 'redis', way)).map((text) => `${way}, ${text}`),
    )
  }
  return wrong.join('\n')
}

it(
  'redis-server gives the recorded answers (`npm run harness -- run redis-answers` records them again)',
  async (context) => {
    skipWithout(context, redisPackage)
    const server = await startRedisServer()
    onTestFinished(() => server.stop())
    const files = readTranscripts().filter(({ needsNewerServer }) => !needsNewerServer)
    expect(await allWrongAnswers(files, server.port)).toBe('')
  },
  INSTALL_MS_MAX,
)
