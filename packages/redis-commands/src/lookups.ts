// Says which keys of a command count as hits or misses, and whether the command protects its keys from eviction. Both follow Valkey, where
// `lookupKeyRead` counts, `lookupKeyWrite` does not, and `LOOKUP_NOTOUCH` leaves the time of the last access alone.
import { keywordOf } from './arguments.ts'
import { type KeyCommand, type KeyCommands, keysIn } from './command.ts'

/** A command with the rules for its lookups. */
export interface CountedCommand extends KeyCommand {
  /** Returns the keys that count. A key that the command has not looked up, as after a syntax error, does not count even so. */
  readonly countedKeys: (args: readonly Buffer[]) => readonly Buffer[]
  /** False if the command protects nothing from eviction. */
  readonly touches: boolean
}

type Selector = (keys: readonly Buffer[], args: readonly Buffer[]) => readonly Buffer[]

const NO_KEYS: readonly Buffer[] = []
const hasWord = (args: readonly Buffer[], from: number, word: string): boolean =>
  args.some((one, at) => at >= from && one.length === word.length && keywordOf(one) === word)

const all: Selector = (keys) => keys
const first: Selector = (keys) => keys.slice(0, 1)
const sources: Selector = (keys) => keys.slice(1)
const none = null

/** Any other command counts all its keys if it is read-only, and none if it writes. */
const exceptions: Readonly<Record<string, Selector | typeof none>> = {
  getex: all,
  getdel: all,
  getset: all,
  set: (keys, args) => (hasWord(args, 2, 'GET') ? keys : NO_KEYS),
  bitfield: (keys, args) => (hasWord(args, 1, 'SET') || hasWord(args, 1, 'INCRBY') ? NO_KEYS : keys),
  pfcount: all,
  pfmerge: all,
  xack: all,
  xclaim: all,
  xautoclaim: all,
  xreadgroup: all,
  copy: first,
  sort: first,
  bitop: sources,
  sinterstore: sources,
  sunionstore: sources,
  sdiffstore: sources,
  zinterstore: sources,
  zunionstore: sources,
  zdiffstore: sources,
  zrangestore: sources,
  memory: none,
  // Only the port and the native client send these. The client has been counted for the head of the large value that it fetches.
  xundelivered: none,
  getvalue: none,
}

const untouching = new Set('exists type ttl pttl expiretime pexpiretime object memory'.split(' '))

export function withLookupRules(commands: KeyCommands): ReadonlyMap<string, CountedCommand> {
  return new Map(
    Object.entries(commands).map(([name, command]) => {
      const select = Object.hasOwn(exceptions, name) ? exceptions[name] : command.isReadOnly && all
      const countedKeys: CountedCommand['countedKeys'] = select
        ? (args) => select(keysIn(command, args), args)
        : () => NO_KEYS
      // All commands get one hidden class, because every call of a script reads these fields.
      const { arguments: counts, subcommands, keyAt, keys, isReadOnly, run } = command
      return [
        name,
        {
          arguments: counts,
          subcommands,
          keyAt,
          keys,
          isReadOnly,
          run,
          countedKeys,
          touches: !untouching.has(name),
        },
      ]
    }),
  )
}
