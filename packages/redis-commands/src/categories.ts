// The data type that each key command belongs to, under the name of its ACL category in Redis.
import { fieldExpiryCommands } from './collections/commands/field-expiry.ts'
import { hashCommands } from './collections/commands/hashes.ts'
import { listCommands } from './collections/commands/lists.ts'
import { setCommands } from './collections/commands/sets.ts'
import { algebraCommands } from './collections/commands/sorted-set-algebra.ts'
import { rangeCommands } from './collections/commands/sorted-set-ranges.ts'
import { sortedSetCommands } from './collections/commands/sorted-sets.ts'
import { streamCommands } from './collections/commands/streams.ts'
import { hyperLogLogCommands } from './strings/hyperloglog.ts'
import { copyCommands } from './keys/copy.ts'
import { genericCommands } from './keys/keys.ts'
import { bitCountCommands } from './strings/bit-counts.ts'
import { bitFieldCommands } from './strings/bit-fields.ts'
import { bitCommands } from './strings/bits.ts'
import { counterCommands } from './strings/counters.ts'
import { stringCommands } from './strings/strings.ts'

const namesOf = (...tables: readonly object[]): string[] => tables.flatMap((table) => Object.keys(table))

export const commandsByCategory: Readonly<Record<string, readonly string[]>> = {
  keyspace: [...namesOf(genericCommands, copyCommands), 'object'],
  string: namesOf(stringCommands, counterCommands),
  bitmap: namesOf(bitCommands, bitCountCommands, bitFieldCommands),
  hyperloglog: namesOf(hyperLogLogCommands),
  hash: [...namesOf(hashCommands, fieldExpiryCommands), 'hscan'],
  set: [...namesOf(setCommands), 'sscan'],
  sortedset: [...namesOf(sortedSetCommands, rangeCommands, algebraCommands), 'zscan'],
  list: namesOf(listCommands),
  stream: namesOf(streamCommands),
}
