// The command table for hashes, sets, sorted sets, lists and streams, and the list of their unsupported features.
import type { KeyCommands } from '../command.ts'
import { hashCommands } from './commands/hashes.ts'
import { listCommands } from './commands/lists.ts'
import { scanCommands } from './commands/scans.ts'
import { setCommands } from './commands/sets.ts'
import { algebraCommands } from './commands/sorted-set-algebra.ts'
import { rangeCommands } from './commands/sorted-set-ranges.ts'
import { sortedSetCommands } from './commands/sorted-sets.ts'
import { streamCommands } from './commands/streams.ts'

export const collectionCommands: KeyCommands = {
  ...hashCommands,
  ...setCommands,
  ...sortedSetCommands,
  ...rangeCommands,
  ...algebraCommands,
  ...scanCommands,
  ...listCommands,
  ...streamCommands,
}

const leftOut = {
  'the expiry of single fields':
    'hexpire hexpireat hexpiretime hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl',
  SORT: 'sort sort_ro',
  'geospatial indexes':
    'geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore',
  HyperLogLog: 'pfadd pfcount pfmerge',
}

/** The error message for each unsupported command. Client libraries recognize its prefix, and fall back to other commands. */
export const leftOutCommands: ReadonlyMap<string, string> = new Map(
  Object.entries(leftOut).flatMap(([feature, names]) =>
    names
      .split(' ')
      .map((name) => [name, `ERR unknown command '${name}': Quorate does not support ${feature}`]),
  ),
)
