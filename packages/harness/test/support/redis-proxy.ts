// Stands before a Redis port and changes some replies, to imitate other servers for `quorate copy`.
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { onTestFinished } from 'vitest'
import { ReplyParser } from '../../../cli/src/copy/reply-parser.ts'
import {
  type RespCommand,
  encodeCommand,
  KeyError,
  type RespReply,
  textsOf,
} from '../../../cli/src/copy/resp.ts'

/** By the name of a command. `forward` resolves with the reply of the real server. An override that throws closes the connection. */
export type Overrides = Readonly<
  Record<
    string,
    (
      args: RespCommand,
      forward: (command?: RespCommand) => Promise<RespReply>,
    ) => RespReply | Promise<RespReply>
  >
>

/** Integers become strings, which the copy does not tell apart. */
function encodeReply(reply: RespReply): string {
  if (reply === null) return '$-1\r\n'
  if (reply instanceof KeyError) return `-${reply.message}\r\n`
  if (typeof reply === 'string') return `$${reply.length}\r\n${reply}\r\n`
  return `*${reply.length}\r\n${reply.map(encodeReply).join('')}`
}

/** Resolves with the proxy's URL. */
export async function startProxy(port: number, overrides: Overrides): Promise<string> {
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ host: '127.0.0.1', port, noDelay: true })
    const [commands, replies] = [new ReplyParser(), new ReplyParser()]
    const waiting: ((reply: RespReply) => void)[] = []
    const send = (command: RespCommand): Promise<RespReply> =>
      new Promise((resolve) => {
        waiting.push(resolve)
        upstream.write(encodeCommand(command), 'latin1')
      })
    const answer = async (before: Promise<void>, command: RespCommand): Promise<void> => {
      await before
      const forward = (other = command): Promise<RespReply> => send(other)
      const override = overrides[command[0] ?? '']
      client.write(
        encodeReply(await (override === undefined ? forward() : override(command.slice(1), forward))),
        'latin1',
      )
    }
    let last = Promise.resolve()
    client.on('data', (chunk: Buffer) => {
      for (const command of commands.push(chunk)) last = answer(last, textsOf(command))
      last.catch(() => client.destroy())
    })
    upstream.on('data', (chunk: Buffer) => {
      for (const reply of replies.push(chunk)) {
        // A subscriber's messages answer no command.
        if (Array.isArray(reply) && reply[0] === 'message') client.write(encodeReply(reply), 'latin1')
        else waiting.shift()?.(reply)
      }
    })
    client.on('error', () => null).on('close', () => upstream.destroy())
    upstream.on('error', () => null).on('close', () => client.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `redis://127.0.0.1:${(server.address() as AddressInfo).port}`
}
