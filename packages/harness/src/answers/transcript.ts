// Replays the transcript of commands and replies in packages/redis/suite/answers.txt. That file's header describes its format.
import { fileURLToPath } from 'node:url'
import { RespClient, splitArgs } from './resp-client.ts'

export const answersFile: string = fileURLToPath(new URL('../../../redis/suite/answers.txt', import.meta.url))

const PORT_MARK = 'port: '
/** A pseudo-command that sends nothing and reads the next message. */
const NEXT = '...'
const COMMAND = /^(?<rough>~?)(?<client>2?)> (?<command>.+)$/

/**
 * The server whose replies are recorded: Redis, or Quorate's Redis port, whose reply may differ if the transcript has a `port: ` line for
 * it.
 */
export type Side = 'redis' | 'port'

/**
 * Sends the transcript's commands to the server at `port`, and resolves with the transcript rewritten with that server's replies. The text
 * is identical if no reply has changed.
 */
export async function replay(table: string, port: number, side: Side): Promise<string> {
  const lines = table.split('\n')
  const clients = new Map<string, RespClient>()
  const closeAll = (): void => {
    for (const client of clients.values()) client.close()
    clients.clear()
  }
  const clientOf = async (name: string): Promise<RespClient> => {
    const client = clients.get(name) ?? (await RespClient.open(port))
    clients.set(name, client)
    return client
  }
  try {
    for (let at = 0; at < lines.length; at += 1) {
      const line = lines[at] ?? ''
      if (line.startsWith('## ')) {
        closeAll()
        const first = await clientOf('')
        await first.request([Buffer.from('FLUSHALL')])
        if (line.endsWith('(RESP3)')) await first.request(splitArgs('HELLO 3'))
      }
      const { rough, client = '', command } = COMMAND.exec(line)?.groups ?? {}
      if (command === undefined) continue
      const connection = await clientOf(client)
      const answer = await (command === NEXT
        ? connection.next()
        : connection.request(splitArgs(command), rough === '~'))
      const isOther = side === 'port' && lines[at + 2]?.startsWith(PORT_MARK)
      if (isOther) lines[at + 2] = PORT_MARK + answer
      else lines[at + 1] = answer
    }
    return lines.join('\n')
  } finally {
    closeAll()
  }
}
