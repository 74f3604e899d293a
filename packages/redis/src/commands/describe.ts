// COMMAND: libraries in cluster mode ask for it to find the keys of a command, and so the node for it.
import type { Command, Commands } from '../context.ts'
import { MapReply, type Reply, StatusReply } from '../protocol/reply.ts'
import { unsupported, CommandError } from './arguments.ts'

/** A description has a dozen values, and a name may be repeated. */
const NAMES_MAX = 1_000

/** All others may write, and go to the node that leads. */
const reads = new Set(
  'get mget strlen getrange substr getbit bitcount bitpos exists type ttl pttl expiretime pexpiretime keys scan dbsize randomkey'.split(
    ' ',
  ),
)

/** First, last and step of the keys, as Redis counts them: the name is 0, and -1 the last argument. */
function keyPositionsOf({ keyAt, keys }: Command): readonly [first: number, last: number, step: number] {
  if (keys === 'all') return [1, -1, 1]
  if (keys === 'all but the first') return [2, -1, 1]
  if (keys === 'first two') return [1, 2, 1]
  if (keys === 'every second') return [1, -1, 2]
  return keyAt === undefined ? [0, 0, 0] : [keyAt + 1, keyAt + 1, 1]
}

function describeCommand(name: string, command: Command): Reply {
  const [min, max] = command.arguments
  const keyPositions = keyPositionsOf(command)
  // The keys of scripts stand behind their number.
  const flags = [
    command.pubsub === undefined ? (reads.has(name) ? 'readonly' : 'write') : 'pubsub',
    ...(/^(?:eval|fcall)/.test(name) ? ['movablekeys'] : []),
  ]
  const arity = min === max ? min + 1 : -(min + 1)
  return [name, arity, flags.map((flag) => new StatusReply(flag)), ...keyPositions, [], [], [], []]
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
          return unsupported(`ERR unknown subcommand '${String(subcommand)}'. Try COMMAND HELP.`)
      }
    },
  },
})
