// The commands with which a Redis port of 0.11.0 runs KEYS, FLUSHDB and their relatives in a MULTI. During a rolling upgrade, such a port
// sends them to leaders of this release.
import { keyKindOf } from '@quorate/protocol'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { sampleOf } from '../draft-entry.ts'
import { typeOf } from './keys.ts'

function kindOf(context: CommandContext, name: Buffer): 'missing' | 'lock' | 'data' {
  const key = keyOf(context, name)
  const value = context.draft.get(key)?.value
  if (value === undefined) return 'missing'
  return keyKindOf(key, sampleOf(value)) === 'lock' ? 'lock' : 'data'
}

/** Both commands reply with the name and type of each key that a scan would list afterwards. */
export const databaseWideCommands: KeyCommands = {
  listkeys: {
    keys: 'all',
    arguments: [0, Infinity],
    isReadOnly: true,
    run: (names, context) =>
      names.filter((name) => kindOf(context, name) === 'data').map((name) => [name, typeOf(context, name)]),
  },
  flushkeys: {
    keys: 'all',
    arguments: [0, Infinity],
    run: (names, context) => {
      for (const name of names)
        if (kindOf(context, name) !== 'lock') context.draft.delete(keyOf(context, name))
      return []
    },
  },
}
