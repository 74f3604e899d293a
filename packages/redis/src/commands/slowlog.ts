// SLOWLOG, with the replies and errors of Redis.
import { OK, type Reply } from '@quorate/protocol'
import {
  CommandError,
  keywordOf,
  parseInteger,
  unsupported,
  wrongArgumentCount,
} from '@quorate/redis-commands'
import type { Commands, Context } from '../context.ts'
import type { SlowEntry } from '../state/slow-log.ts'
import { help } from './help.ts'
import { shown } from '../protocol/failure-of.ts'

const DEFAULT_COUNT = 10

const replyOf = ({ id, at, durationMs, argv, address, name }: SlowEntry): Reply => [
  id,
  Math.floor(at / 1_000),
  Math.round(durationMs * 1_000),
  argv,
  address,
  Buffer.from(name, 'latin1'),
]

function slowlog([subcommand, ...args]: readonly Buffer[], { server: { slowLog } }: Context): Reply {
  const word = keywordOf(subcommand)
  if (word === 'GET') {
    if (args.length > 1)
      throw new CommandError(
        `ERR unknown subcommand or wrong number of arguments for '${shown(subcommand)}'. Try SLOWLOG HELP.`,
      )
    const count = args[0] === undefined ? DEFAULT_COUNT : parseInteger(args[0])
    if (count === null || count < -1)
      throw new CommandError('ERR count should be greater than or equal to -1')
    return slowLog
      .entries()
      .slice(0, count === -1 ? Infinity : count)
      .map(replyOf)
  }
  if (word === 'HELP') return help('slowlog', args)
  if (word !== 'LEN' && word !== 'RESET')
    return unsupported(`ERR unknown subcommand '${shown(subcommand)}'. Try SLOWLOG HELP.`)
  if (args.length > 0) throw new CommandError(wrongArgumentCount(`slowlog|${word.toLowerCase()}`))
  if (word === 'LEN') return slowLog.entries().length
  slowLog.reset()
  return OK
}

export const slowlogCommands: Commands = { slowlog: { arguments: [1, Infinity], run: slowlog } }
