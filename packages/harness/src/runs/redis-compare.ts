// Compares a node with redis-server on generated commands of the five types of collections, and of HyperLogLogs.
import { compareRound, ROUND_COMMANDS } from '../answers/compare-collections.ts'
import { compareHyperLogLogs } from '../answers/compare-hyperloglogs.ts'
import { redisPackage } from '../answers/redis-server.ts'
import { sideBySide } from '../answers/side-by-side.ts'
import { checkRun } from '../command/check-run.ts'
import { count } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import { printLine } from '../process/report.ts'

export const redisCompare: NamedRun = checkRun({
  name: 'redis-compare',
  about:
    'compare the replies of a node and of redis-server 7.0 to generated commands on collections and HyperLogLogs',
  flags: {
    seed: count('the seed of the first round', 1),
    rounds: count(`rounds, each with ${ROUND_COMMANDS} commands on collections`, 50),
  },
  packages: redisPackage,
  check: async ({ seed, rounds }, directory) => {
    const differences: string[] = []
    await sideBySide(directory, async ({ redis, quorate }) => {
      for (let round = 0; round < rounds; round += 1) {
        const difference =
          (await compareRound(seed + round, redis, quorate)) ??
          (await compareHyperLogLogs(seed + round, redis, quorate))
        if (difference !== null) differences.push(difference)
      }
    })
    printLine(`${rounds - differences.length} of ${rounds} rounds had no difference`)
    return differences
  },
})
