// Real sockets that misbehave on both ports of a running node are cut off in time, while another client is served throughout.
import { connect, type Cache } from '@quorate/client'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect as dial, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { binPath } from '../../cli/src/bin-path.ts'
import { freePort, type Running, start, until } from '../../cli/test/support/shell.ts'

const root = mkdtempSync(path.join(tmpdir(), 'quorate-sockets-'))
let node: Running
let cache: Cache
const ports: number[] = []
let httpPort: number
/** A slow handshake has five seconds, and everything else that is hostile ends at once. The rest is for a busy machine. */
const TIMEOUT_MS = 40_000

beforeAll(async () => {
  ports.push(await freePort(), await freePort())
  httpPort = await freePort()
  const [listen = '', peer = ''] = ports.map((port) => `127.0.0.1:${port}`)
  const addresses = ['--listen', listen, '--peer-listen', peer, '--bootstrap', `n1=${peer}`]
  addresses.push('--http', `127.0.0.1:${httpPort}`, '--allow-origin', 'http://localhost:3000')
  const data = ['--data', path.join(root, 'data'), '--shards', '2', '--segment-bytes', '1048576']
  node = start([process.execPath, binPath, 'serve', '--id', 'n1', ...addresses, ...data])
  cache = await connect(listen, { timeout: 30_000 })
  await cache.set('warm up', 0)
})

afterAll(async () => {
  await cache.close()
  node.child.kill('SIGTERM')
  expect(await node.exit, node.err()).toBe(0)
  rmSync(root, { recursive: true })
})

/** Opens a socket that says `words` and whatever `more` adds. Returns what the other side did about it. */
function hostile(
  port: number,
  words: string | Uint8Array,
  more: (socket: Socket) => void = () => {},
): { closed: boolean; received: string } {
  const seen = { closed: false, received: '' }
  const socket = dial({ port, host: '127.0.0.1' }, () => {
    socket.write(words)
    more(socket)
  })
  socket.on('data', (bytes) => (seen.received += bytes.toString('latin1')))
  // Writing to a side that has hung up is an error here, and the very thing that is wanted.
  socket.on('error', () => (seen.closed = true))
  socket.on('close', () => (seen.closed = true))
  return seen
}

const upgrade =
  'GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
  'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n'

/** Masks with zeros, as our own dialling side does. */
function frame(opcode: number, payload: Uint8Array): Buffer {
  return Buffer.concat([Buffer.of(0x80 | opcode, 0x80 | payload.length, 0, 0, 0, 0), payload])
}
const after = (bytes: Uint8Array) => (socket: Socket) => void socket.once('data', () => socket.write(bytes))

const cases: readonly (readonly [string, (port: number) => { closed: boolean; received: string }])[] = [
  ['garbage instead of HTTP', (port) => hostile(port, Buffer.alloc(3_000, 0xa5))],
  ['plain HTTP', (port) => hostile(port, 'GET /status HTTP/1.1\r\nHost: x\r\n\r\n')],
  ['a handshake that never ends', (port) => hostile(port, 'GET / HTTP/1.1\r\nHost: x\r\nX-Slow: ')],
  ['silence', (port) => hostile(port, '')],
  ['a handshake, then silence', (port) => hostile(port, upgrade)],
  ['a text frame', (port) => hostile(port, upgrade, after(frame(1, Buffer.from('hello'))))],
  [
    'a frame that claims 2^40 bytes',
    (port) => hostile(port, upgrade, after(Buffer.from([0x82, 0xff, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0]))),
  ],
  [
    'half a frame, then silence',
    (port) => hostile(port, upgrade, after(Buffer.from([0x82, 0xfe, 0x10, 0, 0, 0, 0, 0, 1]))),
  ],
  ['a reserved opcode', (port) => hostile(port, upgrade, after(frame(11, Buffer.of(1))))],
  ['an empty frame', (port) => hostile(port, upgrade, after(frame(2, Buffer.alloc(0))))],
  [
    'a million tiny frames',
    (port) =>
      hostile(
        port,
        upgrade,
        after(Buffer.concat(Array.from({ length: 1_000_000 }, () => frame(2, Buffer.of(3))))),
      ),
  ],
]

test.concurrent('an idle browser connection to the operator port outlasts silent connections to the other ports', async () => {
  const browser = dial(httpPort, '127.0.0.1')
  const reply = text(browser)
  for (const port of ports) await once(dial(port, '127.0.0.1').resume(), 'close')
  browser.write('GET /healthz HTTP/1.0\r\n\r\n')
  expect(await reply).toMatch(/^HTTP\/1\.1 200/)
})

// The cases run side by side, because four of them wait for a time limit of the node.
test.concurrent.each(cases)(
  'a node closes a bad connection on the client or peer port, and keeps serving other clients: %s',
  async (key, attack) => {
    const seen = ports.map(attack)
    let rounds = 0
    await until(
      async () => {
        rounds += 1
        await cache.set(key, rounds)
        expect(await cache.get(key)).toBe(rounds)
        return seen.every(({ closed }) => closed) ? true : undefined
      },
      () => JSON.stringify(seen),
      TIMEOUT_MS,
    )
    expect(node.child.exitCode).toBe(null)
    expect(node.err()).not.toContain('"halted"')
  },
)

test('every port refuses a request from a web origin that is not allowed, and logs that origin once', async () => {
  const answer = async (port: number, origin: string): Promise<string> => {
    const seen = hostile(port, upgrade.replace('Host: x', `Host: 127.0.0.1:${port}\r\nOrigin: ${origin}`))
    return until(
      () => /^HTTP\/1\.1 (\d+)/.exec(seen.received)?.[1],
      () => JSON.stringify(seen),
    )
  }
  for (const port of [...ports, httpPort]) {
    for (const origin of ['http://evil.example', 'http://localhost', 'http://evil.example'])
      expect(await answer(port, origin), `${origin} at ${port}`).toBe('403')
    expect(await answer(port, 'http://localhost:3000')).toBe(port === httpPort ? '200' : '101')
  }
  const reported = [
    ...node.err().matchAll(/"code":"origin_refused","origin":"([^"]+)","address":"127\.0\.0\.1:(\d+)"/g),
  ]
  expect(reported.map(([, origin, port]) => `${origin} ${port}`)).toEqual(
    [...ports, httpPort].flatMap((port) => [`http://evil.example ${port}`, `http://localhost ${port}`]),
  )
})

test('a node closes a hundred silent connections on each port, and keeps serving clients', async () => {
  const seen = ports.flatMap((port) =>
    Array.from({ length: 100 }, () => hostile(port, upgrade, (socket) => socket.pause())),
  )
  const silent = ports.flatMap((port) => Array.from({ length: 100 }, () => hostile(port, upgrade)))
  await until(
    async () => {
      await cache.set('key', 1)
      return silent.every(({ closed }) => closed) ? true : undefined
    },
    () => `${silent.filter(({ closed }) => !closed).length} of ${seen.length} are open`,
    TIMEOUT_MS,
  )
  expect(await cache.get('key')).toBe(1)
})
