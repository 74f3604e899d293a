// A few rounds of `redis-compare`. The nightly tier runs fifty, with fresh seeds.
import { expect, it } from 'vitest'
import { compareRounds, type Round } from '../../../src/real/redis-comparison/compare-rounds.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../../src/real/processes/work-directory.ts'
import { INSTALL_MS_MAX, skipWithoutReferenceRedis } from '../../support/skip.ts'

const rounds: readonly Round[] = [
  { seed: 1, hasPrefixToken: false, database: 19 },
  { seed: 2, hasPrefixToken: true, database: 16 },
  { seed: 5, hasPrefixToken: true, database: 3 },
]

it(
  'pipelines get the replies of redis-server with a prefix token, in other databases and at both ports',
  async (context) => {
    await skipWithoutReferenceRedis(context)
    const directory = makeWorkDirectory('redis-compare')
    const lines: string[] = []
    expect(await compareRounds(directory, rounds, (line) => lines.push(line))).toEqual([])
    expect(lines).toEqual([
      'seed 1, no token, database 19 at the plain port: equal',
      'seed 2, prefix token, database 16 at the plain port: equal',
      'seed 5, prefix token, database 3 at the cluster port: equal',
    ])
    removeWorkDirectory(directory)
  },
  2 * INSTALL_MS_MAX,
)
