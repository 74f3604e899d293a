// Subscribers at the port for Redis clients: order, rights and slow readers. packages/redis/suite/answers has the commands' answers.
import { type Cache, connect } from '@quorate/client'
import { createNode, type NodeEvent } from '@quorate/node'
import type { Right } from '@quorate/protocol'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect as dial, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openRedisPort } from '../../src/redis-port/redis-port.ts'

const secret = 'secret-of-the-administrator'
const root = mkdtempSync(path.join(tmpdir(), 'quorate-redis-pubsub-'))
const node = createNode({
  name: 'n1',
  dataDirectory: root,
  shards: 2,
  tokens: { admin: secret },
  redisNotify: 'E$',
})
const events: NodeEvent[] = []
const sockets: Socket[] = []
let redisServer: Awaited<ReturnType<typeof openRedisPort>>
let admin: Cache
let everything = ''

const tokenFor = (name: string, rights: Right[], prefixes: string[] = []): Promise<string> =>
  admin.admin.createToken(name, { rights, prefixes })

beforeAll(async () => {
  await node.start()
  redisServer = await openRedisPort({
    address: '127.0.0.1:0',
    flags: {},
    node,
    log: (event) => void events.push(event),
  })
  admin = await connect(node.clientAddress, { token: secret })
  everything = await tokenFor('everything', ['read', 'write'])
})
afterAll(async () => {
  for (const socket of sockets) socket.destroy()
  await admin.close()
  await redisServer.close()
  await node.stop()
  rmSync(root, { recursive: true })
})

class Client {
  readonly socket = dial(Number(redisServer.address.split(':').at(-1)), '127.0.0.1')
  #text = ''
  #marks = 0

  constructor(token: string) {
    sockets.push(this.socket)
    this.socket.on('data', (chunk) => (this.#text += String(chunk))).on('error', () => undefined)
    this.socket.write(`HELLO 3 AUTH any ${token}\r\nECHO begin\r\n`)
  }

  /** Sends the lines at once. Returns the texts, numbers and errors that have arrived since the last call, messages among them. */
  async request(...lines: readonly string[]): Promise<string> {
    this.#marks += 1
    const mark = `mark${this.#marks}\r\n`
    this.socket.write([...lines, `ECHO ${mark}`].join('\r\n'))
    while (!this.#text.includes(mark)) await once(this.socket, 'data')
    const [before = '', after = ''] = this.#text.split(mark)
    this.#text = after
    const words = (before.split('begin\r\n').at(-1) ?? '').split('\r\n')
    return words.filter((word) => !/^(?:[$*>]\d+)?$/.test(word)).join(' ')
  }
}

test('pipelined commands keep their order, and messages arrive only between SUBSCRIBE and UNSUBSCRIBE', async () => {
  const client = new Client(everything)
  expect(
    await client.request('SUBSCRIBE a', 'PUBLISH a 1', 'PUBLISH a 2', 'UNSUBSCRIBE a', 'PUBLISH a 3'),
  ).toMatch(/^subscribe a :1 message a 1 (?::1 message a 2|message a 2 :1) :1 unsubscribe a :0 :0$/)
})

test('SUBSCRIBE confirms many channels in order, before the reply to the next command', async () => {
  const names = Array.from({ length: 1_200 }, (_, at) => `c${at}`)
  const answers = await new Client(everything).request(
    `SUBSCRIBE ${names.join(' ')}`,
    'SUBSCRIBE last',
    'UNSUBSCRIBE',
    'UNSUBSCRIBE c1',
  )
  const all = [...names, 'last']
  expect(answers.split(/ ?(?:un)?subscribe /).slice(1)).toEqual([
    ...all.map((name, at) => `${name} :${at + 1}`),
    ...all.map((name, at) => `${name} :${names.length - at}`),
    'c1 :0',
  ])
})

test('messages and writes keep their order, in a pipeline and in a transaction', async () => {
  const [subscriber, publisher] = [new Client(everything), new Client(everything)]
  await subscriber.request('SUBSCRIBE done __keyevent@0__:set')
  await publisher.request(
    'SET foo 1',
    'PUBLISH done 1',
    'MULTI',
    'PUBLISH done 2',
    'GET foo',
    'SET bar 2',
    'EXEC',
  )
  expect((await subscriber.request()).replaceAll(/message \S+ /g, '')).toBe('foo 1 bar 2')
})

test('the messages of a transaction keep the order of its commands', async () => {
  const [subscriber, publisher] = [new Client(everything), new Client(everything)]
  await subscriber.request('SUBSCRIBE turns')
  const script = `EVAL "redis.call('SET', KEYS[1], 1) redis.call('PUBLISH', 'turns', ARGV[1])" 1`
  await publisher.request('MULTI', `${script} foo 1`, `${script} bar 2`, 'PUBLISH turns 3', 'EXEC')
  expect((await subscriber.request()).replaceAll('message turns ', '')).toBe('1 2 3')
})

test('a token can use only its own channels, and receives notifications only for its own keys', async () => {
  const reader = new Client(await tokenFor('reader', ['read'], ['app:']))
  const writer = new Client(everything)
  await writer.request('SUBSCRIBE secret')
  for (const line of [
    'SUBSCRIBE b',
    'PUBLISH app:1 x',
    'PUBSUB NUMSUB secret',
    'CONFIG SET notify-keyspace-events KEA',
  ])
    expect(await reader.request(line)).toMatch(/^-NOPERM /)
  expect(await reader.request('PUBSUB CHANNELS', 'CONFIG SET notify-keyspace-events E$')).toBe('+OK')
  await reader.request('PSUBSCRIBE *')
  await writer.request('SET hidden 1', 'SET app:key 1', 'PUBLISH other no', 'PUBLISH app:1 yes')
  expect(await reader.request()).toBe('pmessage * __keyevent@0__:set app:key pmessage * app:1 yes')
  const closed = once(reader.socket, 'close')
  await admin.admin.revokeToken('reader')
  await closed
})

test('a subscriber is disconnected if it authenticates with a token that may not read its channel', async () => {
  const client = new Client(everything)
  await client.request('SUBSCRIBE theirs')
  const closed = once(client.socket, 'close')
  client.socket.write(`AUTH ${await tokenFor('other', ['read'], ['other:'])}\r\n`)
  await closed
  expect(await new Client(everything).request('PUBLISH theirs x')).toBe(':0')
})

test('a subscriber that does not read is disconnected, logged and counted', async () => {
  const [slow, publisher] = [new Client(everything), new Client(everything)]
  await slow.request('SUBSCRIBE flood')
  slow.socket.pause()
  const command = `*3\r\n$7\r\nPUBLISH\r\n$5\r\nflood\r\n$1000000\r\n${'x'.repeat(1_000_000)}`
  let sent = 0
  while ((await publisher.request(command)) === ':1' && sent < 100) sent += 1
  expect(sent).toBeGreaterThan(32)
  expect(events.map(({ code }) => code)).toEqual(['redis_subscriber_slow'])
  expect(node.measures()?.pubsub).toMatchObject({ slowSubscribers: 1, waitingBytes: 0 })
})
