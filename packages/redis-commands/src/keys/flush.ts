// FLUSHDB of a pinned database, as a command of a program (docs/internals/flush.md).
import { OK } from '@quorate/protocol'
import { keywordOf, syntaxError } from '../arguments.ts'
import type { KeyCommands } from '../command.ts'
import { isPinnedDatabase, prefixOf } from '../databases.ts'
import { CommandError } from '../errors.ts'

/** Every kind of flush takes SYNC, ASYNC or nothing. */
export const areFlushOptions = (options: readonly Buffer[]): boolean =>
  options.length <= 1 && options.every((option) => ['SYNC', 'ASYNC'].includes(keywordOf(option)))

export const flushCommands: KeyCommands = {
  flushdb: {
    arguments: [0, Infinity],
    run: (options, { draft, database }) => {
      if (!areFlushOptions(options)) syntaxError()
      if (!isPinnedDatabase(database))
        throw new CommandError('ERR a program can flush only a database that lies in one slot')
      draft.flush(prefixOf(database))
      return OK
    },
  },
}
