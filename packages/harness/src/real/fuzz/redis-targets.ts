// The fuzz targets for the Redis port: the protocol, command arguments and scripts. Each input is one connection to a real node.
import assert from 'node:assert/strict'
import { connect as connectSocket } from 'node:net'
import { connect } from '@quorate/client'
import { openRedisServer, redisCodec } from '@quorate/redis'
import { Redis } from 'ioredis'
import { MIB } from './caps.ts'
import { bytesOf, type FuzzRandom } from './fuzz-random.ts'
import { crash, startLocalNode } from './local-node.ts'
import { scriptOf } from './lua-scripts.ts'
import { mutate } from './mutate.ts'
import {
  ARGUMENT_BYTES_MAX,
  ARGUMENT_COST_BYTES,
  type Command,
  commandOf,
  encodeCommand,
  keyOf,
  numbered,
  setUp,
} from './redis-commands.ts'
import { ReplyChecker } from './redis-replies.ts'
import type { FuzzTarget, Outcome } from './target.ts'

const HOST = '127.0.0.1'
/** The maximum number of copies of a command or script in a pipeline or transaction. The CPU time cap covers all copies together. */
const COMMAND_COPIES_MAX = 200
const SCRIPT_COPIES_MAX = 4
/** These commands change how many replies a connection gets. A blocked client that closes its side gets no more. */
const UNCOUNTED = /subscribe$|^client$|^b[lrz]|^xread/

interface Stream {
  readonly bytes: Buffer
  /** The expected number of replies, if known. */
  readonly replies?: number
}

export const respTarget: FuzzTarget = redisTarget('resp', (random, names) => {
  const command = (): Command => commandOf(random, random.pick(names))
  const quoted = (word: string): string => random.pick([word, word, `"${word}"`, `'${word}'`])
  const piece = (): string =>
    random.oneOf(
      () => encodeCommand(command()),
      () => encodeCommand(command()),
      () => command().map(quoted).join(' ') + random.pick(['\r\n', '\n']),
      () => `${random.pick(['*', '*1\r\n$', 'echo ', 'echo "', 'GET / HTTP/1.1'])}${random.text(70_000)}\r\n`,
      () => random.repeated(random.pick(['\r\n', '*0\r\n', '*1\r\n', '*-1\r\n', 'ping\n']), MIB / 4),
      () => {
        const count = random.count(MIB + 1, 6)
        return `*${count + 1}\r\n$4\r\n${random.pick(['ping', 'info', 'mget'])}\r\n${'$0\r\n\r\n'.repeat(count)}`
      },
    )
  const bytes = bytesOf(piece() + random.many(3, 1, piece).join(''))
  return { bytes: random.chance(0.7) ? mutate(random, bytes, 5 * MIB) : bytes }
})

export const commandsTarget: FuzzTarget = redisTarget('commands', (random, names) => {
  const next = (): Command[] => copiesOf(random, commandOf(random, random.pick(names)), COMMAND_COPIES_MAX)
  return streamOf(random, [...next(), ...random.many(2, 1, next).flat()])
})

export const scriptsTarget: FuzzTarget = redisTarget('scripts', (random) => {
  const script = scriptOf(random)
  const text = random.chance(0.15) ? mutate(random, bytesOf(script), 16_000).toString('latin1') : script
  const keys = random.pick([[keyOf(random)], [keyOf(random), '{a}2']])
  const given = [random.text(ARGUMENT_BYTES_MAX), ...random.many(200_000, 8, () => 'x')]
  const command = ['eval', text, String(keys.length), ...keys].concat(given)
  // A script that calls commands gets at most one copy, because on long values it may legitimately run for seconds.
  return streamOf(random, copiesOf(random, command, script.includes('redis.') ? 1 : SCRIPT_COPIES_MAX))
})

/** Returns the command and some copies of it. The copies use the same keys, other keys in the same slot, or keys in other slots. */
function copiesOf(random: FuzzRandom, command: Command, max: number): Command[] {
  const prefix = random.pick([null, '{a}', 'k'])
  const copy = (index: number): Command =>
    prefix === null ? command : numbered(command, `${prefix}${index}`)
  return [
    command,
    ...random.many(max, encodeCommand(command).length + command.length * ARGUMENT_COST_BYTES, copy),
  ]
}

function streamOf(random: FuzzRandom, commands: readonly Command[]): Stream {
  const all = [...setUp(random), ...(random.chance(0.4) ? [['multi'], ...commands, ['exec']] : commands)]
  const encoded = all.map(encodeCommand)
  const isCounted = !all.some(([name = '']) => UNCOUNTED.test(name))
  return { bytes: bytesOf(encoded.join('')), ...(isCounted && { replies: all.length }) }
}

/** `generate` gets the names of all commands that the port lists, so that no new command is left out. */
function redisTarget(
  name: string,
  generate: (random: FuzzRandom, names: readonly string[]) => Stream,
): FuzzTarget {
  return {
    name,
    isInNode: true,
    open: async (directory) => {
      const port = await openPort(directory)
      const redis = new Redis(port, HOST)
      const listed = (await redis.call('command', 'list')) as string[]
      const names = listed.filter((one) => one !== 'quit' && !one.includes('|')).toSorted()
      return async (random) => {
        // Reset the cluster so that inputs are independent of each other. This also verifies that the node is still serving.
        await redis.config('SET', 'notify-keyspace-events', '')
        await redis.flushall()
        const stream = generate(random, names)
        return { bytes: stream.bytes, feed: () => send(port, stream) }
      }
    },
  }
}

async function openPort(directory: string): Promise<number> {
  const node = await startLocalNode(directory)
  let port = 0
  const server = await openRedisServer({
    host: HOST,
    port,
    connect: () => connect(node.clientAddress, { codec: redisCodec }),
    openMessages: (token, listener) => node.openMessages(token, listener),
    openShare: (address, resume) => node.openShare(address, resume),
    ownAddress: node.clientAddress,
    endpointOf: () => ({ host: HOST, port }),
    failed: crash,
  })
  port = Number(server.address.split(':').at(-1))
  return port
}

/** Sends the bytes and half-closes the socket. The port answers every command that it received and then closes the connection. */
async function send(port: number, { bytes, replies }: Stream): Promise<Outcome> {
  const checker = new ReplyChecker()
  for await (const chunk of connectSocket(port, HOST).end(bytes)) checker.push(chunk as Buffer)
  checker.end()
  if (replies !== undefined)
    assert.equal(checker.replies, replies, `${checker.replies} replies to ${replies} commands`)
  return checker.hasError ? 'refused' : 'accepted'
}
