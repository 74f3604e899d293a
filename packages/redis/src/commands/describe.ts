// COMMAND. Cluster-mode libraries use it to find the keys of a command, so that they can route it to the right node.
import {
  acceptsCount,
  CommandError,
  EMPTY_BUFFER,
  keysIn,
  MapReply,
  type Reply,
  StatusReply,
  unsupported,
} from '@quorate/commands'
import type { Command, Commands } from '../context.ts'

/** Limits the reply size of COMMAND INFO: each description has about a dozen values, and names may be repeated. */
const NAMES_MAX = 1_000

/** Returns the first key position, last key position and step, in Redis's convention: 0 is the command name and -1 is the last argument. */
function keyPositionsOf({ keyAt, keys }: Command): readonly [first: number, last: number, step: number] {
  if (keys === 'all') return [1, -1, 1]
  if (keys === 'all but the first') return [2, -1, 1]
  if (keys === 'all but the last') return [1, -2, 1]
  if (keys === 'first two') return [1, 2, 1]
  if (keys === 'every second') return [1, -1, 2]
  return keyAt === undefined ? [0, 0, 0] : [keyAt + 1, keyAt + 1, 1]
}

function describeCommand(name: string, command: Command): Reply {
  const [min, max] = command.arguments
  const keyPositions = keyPositionsOf(command)
  // `movablekeys` tells a library that the positions of the keys depend on the arguments.
  const flags = [
    command.pubsub === undefined ? (command.isReadOnly ? 'readonly' : 'write') : 'pubsub',
    ...(typeof command.keys === 'function' ? ['movablekeys'] : []),
  ]
  const arity = min === max ? min + 1 : -(min + 1)
  return [name, arity, flags.map((flag) => new StatusReply(flag)), ...keyPositions, [], [], [], []]
}

function keysOfCommand(known: Commands, [word = EMPTY_BUFFER, ...args]: readonly Buffer[]): Reply {
  const name = word.toString('latin1').toLowerCase()
  const command = Object.hasOwn(known, name) ? known[name] : undefined
  if (command === undefined) throw new CommandError('ERR Invalid command specified')
  if (!acceptsCount(command, args))
    throw new CommandError('ERR Invalid number of arguments specified for command')
  const keys = keysIn(command, args)
  if (keys.length === 0 && command.script === undefined)
    throw new CommandError('ERR The command has no key arguments')
  return keys
}

export const introspectionCommands = (known: () => Commands): Commands => ({
  command: {
    arguments: [0, Infinity],
    run: ([subcommand, ...names]: readonly Buffer[]): Reply => {
      const commands = known()
      const wanted = (subcommand ?? '').toString('latin1').toLowerCase()
      switch (wanted) {
        case '':
          return Object.entries(commands).map(([name, command]) => describeCommand(name, command))
        case 'count':
          return Object.keys(commands).length
        case 'list':
          return Object.keys(commands)
        case 'getkeys':
          return keysOfCommand(commands, names)
        case 'docs':
          return new MapReply([])
        case 'info':
          if (names.length > NAMES_MAX)
            throw new CommandError(`ERR COMMAND INFO takes at most ${NAMES_MAX} names`)
          return names.map((given) => {
            const name = given.toString('latin1').toLowerCase()
            const command = Object.hasOwn(commands, name) ? commands[name] : undefined
            return command === undefined ? null : describeCommand(name, command)
          })
        default:
          return unsupported(`ERR unknown subcommand '${subcommand?.toString('latin1')}'. Try COMMAND HELP.`)
      }
    },
  },
})
