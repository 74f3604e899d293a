// The commands without keys that a script may call.
import { type ChannelMessage, limits, OK, type Reply, StatusReply, TOPIC_BYTES_MAX } from '@quorate/protocol'
import { EMPTY_BUFFER } from './arguments.ts'
import type { KeyCommand, KeyCommands } from './command.ts'
import { parseDatabase } from './databases.ts'
import { CommandError } from './errors.ts'
import { wallTimeOf } from './host.ts'

const PUBLISH_WORK = 5

export const timeReply = (ms: number): Reply => [String(Math.floor(ms / 1_000)), String((ms % 1_000) * 1_000)]

const publish = (kind: ChannelMessage['kind']): KeyCommand => ({
  arguments: [2, 2],
  isReadOnly: true,
  run: ([channel = EMPTY_BUFFER, payload = EMPTY_BUFFER], { draft, budget }) => {
    // Check the length now, because the message is sent after the commit, when it is too late to refuse it.
    if (channel.length > TOPIC_BYTES_MAX)
      throw new CommandError(`ERR a channel name must not exceed ${TOPIC_BYTES_MAX} bytes`)
    if (payload.length > limits.publishedBytes)
      throw new CommandError(`ERR a message must not exceed ${limits.publishedBytes} bytes`)
    budget.charge(PUBLISH_WORK)
    return draft.publish({ kind, channel, payload, key: null })
  },
})

export const keylessCommands: KeyCommands = {
  publish: publish('channel'),
  spublish: publish('sharded'),
  ping: { arguments: [0, 1], isReadOnly: true, run: ([text]) => text ?? new StatusReply('PONG') },
  echo: { arguments: [1, 1], isReadOnly: true, run: ([text = null]) => text },
  time: { arguments: [0, 0], isReadOnly: true, run: (_, { host }) => timeReply(wallTimeOf(host)) },
  select: {
    arguments: [1, 1],
    isReadOnly: true,
    run: ([number], context) => {
      context.database = parseDatabase(number, context.settings)
      return OK
    },
  },
}
