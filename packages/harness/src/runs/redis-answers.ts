// Sends the commands in packages/redis/suite/answers.txt to redis-server, and records its replies.
import { readFileSync, writeFileSync } from 'node:fs'
import { checkRun } from '../command/check-run.ts'
import type { NamedRun } from '../command/named-run.ts'
import { redisPackage, startRedisServer } from '../answers/redis-server.ts'
import { answersFile, replay } from '../answers/transcript.ts'
import { printLine } from '../process/report.ts'

export const redisAnswers: NamedRun = checkRun({
  name: 'redis-answers',
  about: 'record the replies of redis-server to the commands in packages/redis/suite/answers.txt',
  flags: {},
  packages: redisPackage,
  check: async () => {
    const server = await startRedisServer()
    try {
      const before = readFileSync(answersFile, 'utf8')
      const table = await replay(before, server.port, 'redis')
      writeFileSync(answersFile, table)
      printLine(
        table === before ? 'the replies of redis-server match the recorded ones' : `written: ${answersFile}`,
      )
    } finally {
      await server.stop()
    }
    return []
  },
})
