// A process that opens more than its limit of open files cannot write its log. Connections must never bring a node there, whatever port they
// come to.
import { connect, type Cache } from '@quorate/client'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect as dial, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { binPath } from '../../cli/src/bin-path.ts'
import { freePort, type Running, start, until } from '../../cli/test/support/shell.ts'

const root = mkdtempSync(path.join(tmpdir(), 'quorate-idle-'))
const OPEN_FILES_MAX = 400
const CONNECTIONS = 450
let node: Running
let cache: Cache
let ports: { readonly clients: number; readonly peers: number; readonly http: number; readonly redis: number }
const sockets: Socket[] = []

beforeAll(async () => {
  ports = {
    clients: await freePort(),
    peers: await freePort(),
    http: await freePort(),
    redis: await freePort(),
  }
  const at = (port: number): string => `127.0.0.1:${port}`
  const listening = [
    '--listen',
    at(ports.clients),
    '--peer-listen',
    at(ports.peers),
    '--http',
    at(ports.http),
  ]
  const others = [
    '--redis',
    at(ports.redis),
    '--bootstrap',
    `n1=${at(ports.peers)}`,
    '--segment-bytes',
    '1048576',
  ]
  const args = ['serve', '--id', 'n1', '--data', path.join(root, 'data'), ...listening, ...others]
  const limited = `ulimit -n ${OPEN_FILES_MAX} && exec "$0" "$@"`
  node = start(['sh', '-c', limited, process.execPath, binPath, ...args])
  cache = await connect(at(ports.clients), { timeout: 30_000 })
  await cache.set('warm up', 0)
})
afterAll(async () => {
  for (const socket of sockets) socket.destroy()
  await cache.close()
  node.child.kill('SIGTERM')
  expect(await node.exit, node.err()).toBe(0)
  rmSync(root, { recursive: true })
})

/** Connects, says `words` and nothing more. */
async function idle(port: number, words = ''): Promise<Socket> {
  const socket = dial({ port, host: '127.0.0.1' })
    .on('error', () => undefined)
    .resume()
  sockets.push(socket)
  await new Promise((next) => void socket.once('connect', next).once('close', next))
  if (words !== '' && socket.writable) socket.write(words)
  return socket
}

async function isAnswered(port: number): Promise<boolean> {
  const socket = await idle(port, 'PING\r\n')
  const answer = await new Promise((next) => void socket.once('data', next).once('close', next))
  socket.destroy()
  return String(answer) === '+PONG\r\n'
}

/** Writes enough for new segments of the log, which are new files. */
async function expectWrites(): Promise<void> {
  const value = 'x'.repeat(200_000)
  for (let at = 0; at < 20; at += 1) await cache.set(`large:${at}`, value)
  expect(await cache.get('large:19')).toBe(value)
  expect(node.child.exitCode, node.err()).toBe(null)
}

test(`${CONNECTIONS} idle connections to each port lock no client out, with a limit of ${OPEN_FILES_MAX} open files`, async () => {
  for (const port of Object.values(ports))
    await Promise.all(Array.from({ length: CONNECTIONS }, () => idle(port)))
  await expectWrites()
  const health = await fetch(`http://127.0.0.1:${ports.http}/healthz`)
  expect(health.status).toBe(200)
  expect(await isAnswered(ports.redis)).toBe(true)
  const another = await connect(`127.0.0.1:${ports.clients}`)
  expect(await another.get('warm up')).toBe(0)
  await another.close()
})

test('the Redis port limits its connections, so that active Redis clients cannot use up the open files', async () => {
  const clients = await Promise.all(Array.from({ length: CONNECTIONS }, () => idle(ports.redis, 'PING\r\n')))
  await expectWrites()
  const open = (): number => clients.filter(({ destroyed }) => !destroyed).length
  await until(
    () => (open() < 0.7 * OPEN_FILES_MAX ? true : undefined),
    () => `${open()} are open`,
  )
  expect(open()).toBeGreaterThan(OPEN_FILES_MAX / 4)
  expect(node.err()).toContain(`"code":"connections_full"`)
  for (const client of clients) client.destroy()
  await until(
    async () => ((await isAnswered(ports.redis)) ? true : undefined),
    () => 'nobody is let in',
  )
})
