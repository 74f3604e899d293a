// WAIT in a script. As in Valkey, it never blocks.
import { longOf, refuse } from './collections/commands/parsing.ts'
import type { KeyCommand } from './command.ts'

/** Replies with 0, because no replica has a script's writes before the script has ended. */
export const wait: KeyCommand = {
  arguments: [2, 2],
  isReadOnly: true,
  run: ([replicas, timeout]) => {
    longOf(replicas)
    if (longOf(timeout, 'ERR timeout is not an integer or out of range') < 0)
      refuse('ERR timeout is negative')
    return 0
  },
}
