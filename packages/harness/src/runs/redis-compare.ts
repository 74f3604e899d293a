// Compares a node with redis-server on generated commands of the five types of collections.
import { compareRound, ROUND_COMMANDS } from '../answers/compare-collections.ts'
import { redisPackage, startRedisServer } from '../answers/redis-server.ts'
import { checkRun } from '../command/check-run.ts'
import { count } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import { freePorts } from '../process/free-ports.ts'
import { printLine } from '../process/report.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'

const SERVED_TIMEOUT_MS = 30_000

export const redisCompare: NamedRun = checkRun({
  name: 'redis-compare',
  about: 'compare the replies of a node and of redis-server 7.0 to generated commands on collections',
  flags: {
    seed: count('the seed of the first round', 1),
    rounds: count(`rounds of ${ROUND_COMMANDS} commands`, 50),
  },
  packages: redisPackage,
  check: async ({ seed, rounds }, directory) => {
    const [port = 0] = await freePorts(1)
    const cluster = await QuorateCluster.open({
      nodes: 1,
      shards: 1,
      directory,
      flags: { redis: `127.0.0.1:${port}` },
    })
    const redis = await startRedisServer()
    const differences: string[] = []
    try {
      await cluster.start(SERVED_TIMEOUT_MS)
      for (let round = 0; round < rounds; round += 1) {
        const difference = await compareRound(seed + round, redis.port, port)
        if (difference !== null) differences.push(difference)
      }
    } finally {
      await Promise.all([cluster.stop(), redis.stop()])
    }
    printLine(
      `${rounds - differences.length} of ${rounds} rounds of ${ROUND_COMMANDS} commands had no difference`,
    )
    return differences
  },
})
