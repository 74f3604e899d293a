// The command table for hashes, sets, sorted sets, lists and streams.
import type { KeyCommands } from '../command.ts'
import { fieldExpiryCommands } from './commands/field-expiry.ts'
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
  ...fieldExpiryCommands,
  ...setCommands,
  ...sortedSetCommands,
  ...rangeCommands,
  ...algebraCommands,
  ...scanCommands,
  ...listCommands,
  ...streamCommands,
}
