// OBJECT, MEMORY and WAIT, which report how data is stored and replicated. Most tools and libraries only check that these commands succeed.
import { type Commands, type Context, keyOf } from '../context.ts'
import type { Reply } from '../protocol/reply.ts'
import { parseInteger, toRedisString } from '../keyspace/values.ts'
import { integerOf, unsupported, CommandError, syntaxError, keywordOf } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)
/** The memory overhead of an entry, excluding its key and value. */
const ENTRY_BYTES = 100
/** Redis uses the `embstr` encoding for strings up to this length, and `raw` for longer strings. */
const EMBEDDED_BYTES_MAX = 44

/** Builds the handler for a command whose subcommands each take a key as their first argument. */
const keySubcommands =
  (
    command: string,
    subcommands: Readonly<Record<string, (text: Buffer, key: Buffer) => Reply>>,
  ): Commands[string]['run'] =>
  async ([subcommand, key, ...rest], context: Context) => {
    const name = keywordOf(subcommand)
    const handler = Object.hasOwn(subcommands, name) ? subcommands[name] : undefined
    if (handler === undefined || key === undefined)
      return unsupported(
        `ERR unknown subcommand or wrong number of arguments for '${String(subcommand)}'. Try ${command} HELP.`,
      )
    if (rest.length > 0 && (keywordOf(rest[0]) !== 'SAMPLES' || integerOf(rest[1]) < 0)) return syntaxError()
    const value = await context.cache.get(keyOf(context, key))
    return value === undefined ? null : handler(toRedisString(value), key)
  }

/** Returns how many followers have a write on disk when it is acknowledged. This is constant, because every write waits for a majority. */
function copiesOf({ cache }: Context): number {
  const copies = (cache.shardMap?.().groups ?? []).map(({ replicas }) => replicas.length)
  return Math.floor(Math.min(...copies) / 2)
}

export const inspectingCommands: Commands = {
  object: {
    keyAt: 1,
    arguments: [1, 2],
    run: keySubcommands('OBJECT', {
      ENCODING: (text) =>
        parseInteger(text) === null ? (text.length > EMBEDDED_BYTES_MAX ? 'raw' : 'embstr') : 'int',
      REFCOUNT: () => 1,
      // Access times are not recorded. Report every key as just used, so that no tool deletes it for being idle.
      IDLETIME: () => 0,
    }),
  },
  memory: {
    keyAt: 1,
    arguments: [1, 4],
    run: keySubcommands('MEMORY', { USAGE: (text, key) => key.length + text.length + ENTRY_BYTES }),
  },
  wait: {
    arguments: [2, 2],
    run: ([count = EMPTY_BUFFER, timeout], context) => {
      integerOf(count)
      if (integerOf(timeout) < 0) throw new CommandError('ERR timeout is negative')
      return copiesOf(context)
    },
  },
}
