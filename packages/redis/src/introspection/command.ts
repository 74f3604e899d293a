// COMMAND. Cluster-mode libraries use it to find the keys of a command, so that they can route it to the right node.
import { MapReply, type Reply } from '@quorate/protocol'
import {
  acceptsCount,
  CommandError,
  EMPTY_BUFFER,
  keysIn,
  keywordOf,
  syntaxError,
  unsupported,
  wrongArgumentCount,
} from '@quorate/redis-commands'
import { help } from '../commands/help.ts'
import type { Commands } from '../context.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { encodeReply, type RespVersion, TranscodedReply } from '../protocol/reply.ts'
import { type Definition, definitionsOf, describeAll, type Description } from './descriptions.ts'

/** Limits the reply size of COMMAND INFO: a description has up to a few hundred values, and names may be repeated. */
const NAMES_MAX = 1_000

const lowerOf = (word: Buffer): string => word.toString('latin1').toLowerCase()

export function introspectionCommands(known: () => Commands): Commands {
  let table: CommandTable | undefined
  return {
    command: {
      arguments: [0, Infinity],
      run: (args, { client }) => {
        table ??= new CommandTable(known())
        return args.length === 0 ? table.encoded(client.version) : table.answer(args)
      },
    },
  }
}

class CommandTable {
  readonly #definitions: ReadonlyMap<string, Definition>
  readonly #descriptions: ReadonlyMap<string, Description>
  readonly #encoded: Partial<Record<RespVersion, TranscodedReply>> = {}

  constructor(commands: Commands) {
    this.#definitions = definitionsOf(commands)
    this.#descriptions = describeAll(this.#definitions)
  }

  /** Returns all descriptions. Cluster clients ask for them when they connect, and encoding them takes milliseconds. */
  encoded(version: RespVersion): TranscodedReply {
    const known = this.#encoded[version]
    if (known !== undefined) return known
    const bytes = encodeReply(this.#info([]), version)
    return (this.#encoded[version] = new TranscodedReply([bytes], bytes.length))
  }

  answer([subcommand, ...args]: readonly Buffer[]): Reply {
    switch (keywordOf(subcommand)) {
      case 'INFO':
        return this.#info(args)
      case 'COUNT':
        if (args.length > 0) throw new CommandError(wrongArgumentCount('command|count'))
        return this.#definitions.size
      case 'LIST':
        return this.#list(args)
      case 'GETKEYS':
        return this.#keysOf(args)
      case 'DOCS':
        return new MapReply([])
      case 'HELP':
        return help('command', args)
      default:
        return unsupported(`ERR unknown subcommand '${subcommand?.toString('latin1')}'. Try COMMAND HELP.`)
    }
  }

  #info(given: readonly Buffer[]): Reply {
    if (given.length > NAMES_MAX) throw new CommandError(`ERR COMMAND INFO takes at most ${NAMES_MAX} names`)
    const names = given.length === 0 ? [...this.#definitions.keys()] : given.map(lowerOf)
    return names.map((name) => this.#descriptions.get(name)?.reply ?? null)
  }

  #list(args: readonly Buffer[]): Reply {
    const names = [...this.#descriptions.keys()]
    if (args.length === 0) return names
    const [filterBy, kind, value = EMPTY_BUFFER] = args
    if (args.length !== 3 || keywordOf(filterBy) !== 'FILTERBY') return syntaxError()
    const wanted = lowerOf(value)
    switch (keywordOf(kind)) {
      case 'MODULE':
        return []
      case 'ACLCAT':
        return names.filter((name) => this.#descriptions.get(name)?.categories.includes(`@${wanted}`))
      case 'PATTERN': {
        const matches = matcherOf(Buffer.from(wanted, 'latin1'))
        return names.filter((name) => matches(Buffer.from(name)))
      }
      default:
        return syntaxError()
    }
  }

  #keysOf([word, ...args]: readonly Buffer[]): Reply {
    if (word === undefined) throw new CommandError(wrongArgumentCount('command|getkeys'))
    const command = this.#definitions.get(lowerOf(word))
    if (command === undefined) throw new CommandError('ERR Invalid command specified')
    if (!acceptsCount(command, args))
      throw new CommandError('ERR Invalid number of arguments specified for command')
    const keys = keysIn(command, args)
    if (keys.length === 0 && command.script === undefined)
      throw new CommandError('ERR The command has no key arguments')
    return keys
  }
}
