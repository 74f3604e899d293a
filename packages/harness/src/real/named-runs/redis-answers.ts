// Sends the commands in packages/redis/suite/answers to redis-server, and records its replies.
import { writeFileSync } from 'node:fs'
import { startRedisServer } from '../redis-comparison/redis-server.ts'
import { requireReferenceRedis } from '../redis-comparison/reference-redis.ts'
import { replay } from '../redis-comparison/replay.ts'
import { readTranscripts } from '../redis-comparison/transcript-files.ts'
import { withAnswers } from '../redis-comparison/transcript.ts'
import { checkRun } from '../command-line/check-run.ts'
import { installFlag, text as textFlag } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { printLine } from '../../shared/command-line/output.ts'

export const redisAnswers: NamedRun = checkRun({
  name: 'redis-answers',
  about: 'record the replies of redis-server to the commands in packages/redis/suite/answers',
  flags: {
    file: textFlag(
      'record only the file of this name, with the redis-server on the PATH if it is of another server',
    ),
    install: installFlag,
  },
  check: async ({ file, install }) => {
    const files = readTranscripts().filter(({ name, isFromOtherServer }) =>
      file === '' ? !isFromOtherServer : name === file,
    )
    if (files.length === 0) throw new HarnessUsageError(`packages/redis/suite/answers has no file ${file}`)
    const server = await startRedisServer(
      files[0]?.isFromOtherServer === true ? undefined : await requireReferenceRedis(install),
    )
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
