// OBJECT and MEMORY, which report how data is stored. Most tools and libraries only check that these commands succeed.
import { type Reply, valueLength } from '@quorate/protocol'
import { EMPTY_BUFFER, integerOf, keywordOf, parseLong, syntaxError, unsupported } from '../arguments.ts'
import { describeCollection } from '../collections/whole-key.ts'
import { type CommandContext, type KeyCommand, type KeyCommands, keyOf } from '../command.ts'
import { helpOf } from '../help.ts'
import { isString, stringOrNull } from '../strings/access.ts'
import { largeHeadOf } from '../strings/large-value.ts'

/** The memory overhead of an entry, excluding its key and value. */
const ENTRY_BYTES = 100
/** Redis uses the `embstr` encoding for strings up to this length, and `raw` for longer strings. */
const EMBEDDED_BYTES_MAX = 44

interface Description {
  readonly encoding: string
  readonly bytes: number
}

function describe(context: CommandContext, key: Buffer): Description | null {
  const entry = context.draft.get(key)
  if (entry === null) return null
  if (!isString(entry.value)) return describeCollection(context, key)
  const head = largeHeadOf(entry.value)
  if (head !== null) return { encoding: 'raw', bytes: head.pageBytes }
  const text = stringOrNull(context, key, entry.value)
  if (text === null) return { encoding: 'raw', bytes: valueLength(entry.value) }
  const encoding = parseLong(text) === null ? (text.length > EMBEDDED_BYTES_MAX ? 'raw' : 'embstr') : 'int'
  return { encoding, bytes: text.length }
}

/** Builds the handler for a command whose subcommands each take a key as their first argument, except HELP. */
const keySubcommands =
  (
    command: string,
    subcommands: Readonly<Record<string, (value: Description, key: Buffer) => Reply>>,
  ): KeyCommand['run'] =>
  ([subcommand = EMPTY_BUFFER, key, ...rest], context) => {
    const name = keywordOf(subcommand)
    if (name === 'HELP')
      return helpOf(
        command,
        Object.keys(subcommands).map((one) => `${one} <key>`),
      )
    const handler = Object.hasOwn(subcommands, name) ? subcommands[name] : undefined
    if (handler === undefined || key === undefined)
      return unsupported(`ERR unknown subcommand '${subcommand.toString('latin1')}'. Try ${command} HELP.`)
    for (let at = 0; at < rest.length; at += 2)
      if (keywordOf(rest[at]) !== 'SAMPLES' || integerOf(rest[at + 1]) < 0) return syntaxError()
    const value = describe(context, keyOf(context, key))
    return value === null ? null : handler(value, key)
  }

export const inspectingCommands: KeyCommands = {
  object: {
    keyAt: 1,
    isReadOnly: true,
    arguments: [1, Infinity],
    subcommands: { encoding: [2, 2], refcount: [2, 2], idletime: [2, 2], help: [1, 1] },
    run: keySubcommands('OBJECT', {
      ENCODING: ({ encoding }) => encoding,
      REFCOUNT: () => 1,
      // Access times are not recorded. Report every key as just used, so that no tool deletes it for being idle.
      IDLETIME: () => 0,
    }),
  },
  memory: {
    keyAt: 1,
    isReadOnly: true,
    arguments: [1, Infinity],
    subcommands: { usage: [2, Infinity], help: [1, 1] },
    run: keySubcommands('MEMORY', { USAGE: ({ bytes }, key) => key.length + bytes + ENTRY_BYTES }),
  },
}
