// Sends the commands in packages/redis/suite/answers to redis-server, and records its replies.
import { writeFileSync } from 'node:fs'
import { redisPackage, startRedisServer } from '../redis-comparison/redis-server.ts'
import { replay } from '../redis-comparison/replay.ts'
import { readTranscripts } from '../redis-comparison/transcript-files.ts'
import { withAnswers } from '../redis-comparison/transcript.ts'
import { checkRun } from '../command-line/check-run.ts'
import { text as textFlag } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { printLine } from '../../shared/command-line/output.ts'

export const redisAnswers: NamedRun = checkRun({
  name: 'redis-answers',
  about: 'record the replies of redis-server to the commands in packages/redis/suite/answers',
  flags: { file: textFlag('record only the file of this name, even if it needs a newer server') },
  packages: redisPackage,
  check: async ({ file }) => {
    const files = readTranscripts().filter(({ name, needsNewerServer }) =>
      file === '' ? !needsNewerServer : name === file,
    )
    if (files.length === 0) throw new HarnessUsageError(`packages/redis/suite/answers has no file ${file}`)
    const server = await startRedisServer()
    const redis = { side: 'redis', port: server.port } as const
    try {
      for (const { name, path, text, sections } of files) {
        const recorded = withAnswers(text, {
          alone: await replay(sections, redis, 'alone'),
          'in MULTI': await replay(sections, redis, 'in MULTI'),
          'in a script': await replay(sections, redis, 'in a script'),
        })
        if (recorded !== text) writeFileSync(path, recorded)
        printLine(`${name}: ${recorded === text ? 'unchanged' : 'written'}`)
      }
    } finally {
      await server.stop()
    }
    return []
  },
})
