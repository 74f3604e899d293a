// Checks the recorded answers against a real redis-server. replay.test.ts checks the port against them.
import { expect, it, onTestFinished } from 'vitest'
import { startRedisServer } from '../../../src/real/redis-comparison/redis-server.ts'
import { requireReferenceRedis } from '../../../src/real/redis-comparison/reference-redis.ts'
import { replay, wrongAnswers } from '../../../src/real/redis-comparison/replay.ts'
import { readTranscripts, type TranscriptFile } from '../../../src/real/redis-comparison/transcript-files.ts'
import { ways } from '../../../src/real/redis-comparison/transcript.ts'
import { INSTALL_MS_MAX, skipWithoutReferenceRedis } from '../../support/skip.ts'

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
    await skipWithoutReferenceRedis(context)
    const server = await startRedisServer(await requireReferenceRedis())
    onTestFinished(() => server.stop())
    const files = readTranscripts().filter(({ isFromOtherServer }) => !isFromOtherServer)
    expect(await allWrongAnswers(files, server.port)).toBe('')
  },
  INSTALL_MS_MAX,
)
