// The delays are lower bounds, which no stall of the machine can break.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test, type TestContext, vi } from 'vitest'
import { type Machine, machineNamed } from '../../../src/shared/lab/machine.ts'
import { openPlainLab } from '../../../src/real/lab/open-lab.ts'
import { delayCountsOf, meanDelays, type SteadyDelays } from '../../../src/real/lab/steady-delays.ts'
import { UnsupportedEnvironmentError } from '../../../src/shared/os/errors.ts'
import { type Server, startServers } from '../../../src/real/store/servers.ts'
import { skipWithout } from '../../support/skip.ts'

/** Echoes at its peer port. At its client port, it answers each piece of data with its process id, after both kinds of sync. */
const PROGRAM = `
  const [fs, net] = [require('node:fs'), require('node:net')]
  const [client, peer] = process.argv.slice(1).map((address) => Number(address.split(':')[1]))
  const file = fs.openSync('data', 'w')
  const listen = (port, serve, then) => net.createServer((socket) => serve(socket.on('error', () => {}))).listen(port, '127.0.0.1', then)
  const sync = (socket) => fs.fsync(file, () => fs.fdatasync(file, () => socket.write(String(process.pid))))
  listen(peer, (socket) => socket.pipe(socket), () => listen(client, (socket) => socket.on('data', () => sync(socket))))`

const server: Server = {
  ports: ['client', 'peer'],
  command: (machine) => ({
    program: process.execPath,
    arguments: ['-e', PROGRAM, ...server.ports.map((port) => machine.address(port).listen)],
  }),
}

function newDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-delays-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

async function startMachine(context: TestContext, delays: SteadyDelays): Promise<Machine> {
  skipWithout(context, { gcc: 'cc', 'libc6-dev': '/usr/include/linux/seccomp.h' })
  const servers = await startServers(server, 1, newDirectory(), delays)
  onTestFinished(() => servers.kill())
  return machineNamed(servers.machines, 'n1')
}

async function dial(address: string): Promise<Socket> {
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  await once(socket, 'connect')
  return socket
}

async function ask(socket: Socket): Promise<{ answer: string; ms: number }> {
  const sentAtMs = performance.now()
  socket.write('?')
  const [answer] = (await once(socket, 'data')) as [Buffer]
  return { answer: answer.toString(), ms: performance.now() - sentAtMs }
}

test('the peer port delays each round trip, keeps a large stream intact, and closes with its server', async (context) => {
  const machine = await startMachine(context, { roundTripMs: 40, syncMs: 0 })
  const { advertise } = machine.address('peer')
  const socket = await dial(advertise)
  expect((await ask(socket)).ms).toBeGreaterThanOrEqual(40)

  // The relay buffers less than this, so it has to stop reading, and to write chunks in parts.
  const sent = randomBytes(24 * 2 ** 20)
  const stream = await dial(advertise)
  stream.write(sent)
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of stream as AsyncIterable<Buffer>) {
    pieces.push(piece)
    bytes += piece.length
    if (bytes >= sent.length) break
  }
  expect(Buffer.concat(pieces).equals(sent)).toBe(true)
  expect(meanDelays(delayCountsOf([machine])).roundTripMs).toBeGreaterThanOrEqual(40)

  await Promise.all([once(socket, 'close'), machine.kill()])
  machine.start()
  await vi.waitFor(() => dial(machine.address('client').listen), { timeout: 60_000 })
  expect((await ask(await dial(advertise))).answer).toBe('?')
})

test('fsync and fdatasync are delayed and counted in every thread, and the server keeps its process id', async (context) => {
  const machine = await startMachine(context, { roundTripMs: 0, syncMs: 30 })
  const { answer, ms } = await ask(await dial(machine.address('client').listen))
  expect(ms).toBeGreaterThanOrEqual(60)
  expect(Number(answer)).toBe(machine.pid)
  await expect.poll(() => delayCountsOf([machine]).syncs.count, { timeout: 60_000 }).toBe(2)
  expect(meanDelays(delayCountsOf([machine])).syncMs).toBeGreaterThanOrEqual(30)
})

test('a lab refuses delays if it finds no compiler', async () => {
  const directory = newDirectory()
  vi.stubEnv('PATH', directory)
  onTestFinished(() => void vi.unstubAllEnvs())
  const opened = openPlainLab({
    nodes: 1,
    ports: server.ports,
    directory,
    delays: { roundTripMs: 0, syncMs: 1 },
  })
  await expect(opened).rejects.toThrow(UnsupportedEnvironmentError)
  await expect(opened).rejects.toThrow(/^delays need (?:a C compiler|Linux)/)
})
