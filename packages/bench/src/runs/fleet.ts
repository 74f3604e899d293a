// Measures the load of a fleet of web servers: many clients, each with a request or two.
//
// Their batches are small, so the fixed cost of a frame, a read round and a log entry decides. Each system first runs the lines for 35 s,
// while Node compiles. The systems then take turns for five rounds of 2 s, without the light client. All clients of a system share one
// process, and each client of etcd or the ceiling uses one connection. The last table divides Quorate's figures by those of each other
// system.
//
// Only in these lines does the ceiling confirm its reads with a follower.
import {
  checkRun,
  count,
  amount,
  delayFlags,
  type NamedRun,
  optional,
  printLine,
  text,
} from '@quorate/harness'
import { parseBenchOptions } from '../arguments.ts'
import { compare } from '../compare.ts'
import { diskBackedDirectory } from '../host.ts'
import { FLEET_LINES } from '../lines.ts'
import { backgroundLoadLine, ratioTable } from '../report/report.ts'
import { Results } from '../report/results.ts'
import { besideFlag, otherBuild } from './full/subjects.ts'

export const fleet: NamedRun = checkRun({
  name: 'fleet',
  about: 'measure many clients with one request each, in turns with the ceiling, etcd and another build',
  flags: {
    beside: besideFlag,
    systems: text('comma-separated systems', 'quorate,ceiling,etcd'),
    lines: text('comma-separated lines', FLEET_LINES),
    rounds: count('rounds of each line; the median is reported', 5),
    seconds: amount('the measured time of a round', 2),
    settle: amount('seconds of load for each system before the first round', 35),
    shards: count('shards of the cluster', 8),
    ...delayFlags,
    external: optional(text('host:port of a running server that also gets the Redis lines')),
    json: optional(text('a file for one line of JSON for each measurement')),
  },
  check: async (values, directory) => {
    const { beside, systems, lines, rounds, seconds, settle, shards, external, json } = values
    const delays = { 'round-trip-delay': values.roundTripDelay, 'sync-delay': values.syncDelay }
    const flags = {
      systems,
      lines,
      runs: rounds,
      seconds,
      settle,
      shards,
      warm: 0.5,
      kills: 0,
      external,
      ...delays,
    }
    const given = parseBenchOptions([
      '--alone',
      ...Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : `--${flag}=${value}`)),
    ])
    const options: typeof given =
      beside === undefined
        ? given
        : {
            ...given,
            systems: [...given.systems, 'baseline'],
            against: { build: otherBuild(beside), shards },
          }
    const results = new Results(json, { seed: options.seed, runs: rounds, seconds, node: process.version })
    await compare(options, diskBackedDirectory(directory), results)
    printLine(
      `\n${ratioTable(results, options.loadSpecs, options.systems)}\n\n${backgroundLoadLine(results)}`,
    )
    return []
  },
})
