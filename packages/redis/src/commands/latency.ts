// LATENCY. Quorate has no latency monitor, so it replies as Redis does with its monitor and its latency tracking off. Monitoring tools
// send the command to every server, and log an error if it is unknown.
import { MapReply, type Reply } from '@quorate/protocol'
import { CommandError, keywordOf, unsupported, wrongArgumentCount } from '@quorate/redis-commands'
import type { Commands } from '../context.ts'
import { help } from './help.ts'
import { shown } from '../protocol/failure-of.ts'

interface Subcommand {
  readonly arguments: readonly [min: number, max: number]
  readonly run: (args: readonly Buffer[]) => Reply
}

const NO_MONITOR = "Quorate has no latency monitor. Use SLOWLOG GET, or the node's Prometheus metrics."

function graph([event]: readonly Buffer[]): never {
  throw new CommandError(`ERR No samples available for event '${shown(event)}'`)
}

const subcommands = new Map<string, Subcommand>([
  ['DOCTOR', { arguments: [0, 0], run: () => `${NO_MONITOR}\n` }],
  ['GRAPH', { arguments: [1, 1], run: graph }],
  ['HELP', { arguments: [0, 0], run: (args) => help('latency', args) }],
  ['HISTOGRAM', { arguments: [0, Infinity], run: () => new MapReply([]) }],
  ['HISTORY', { arguments: [1, 1], run: () => [] }],
  ['LATEST', { arguments: [0, 0], run: () => [] }],
  ['RESET', { arguments: [0, Infinity], run: () => 0 }],
])

function latency([name, ...args]: readonly Buffer[]): Reply {
  const word = keywordOf(name)
  const subcommand = subcommands.get(word)
  if (subcommand === undefined)
    return unsupported(`ERR unknown subcommand '${shown(name)}'. Try LATENCY HELP.`)
  const [min, max] = subcommand.arguments
  if (args.length < min || args.length > max)
    throw new CommandError(wrongArgumentCount(`latency|${word.toLowerCase()}`))
  return subcommand.run(args)
}

export const latencyCommands: Commands = { latency: { arguments: [1, Infinity], run: latency } }
