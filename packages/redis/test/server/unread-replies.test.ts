// The port does no work for a reply that nobody reads (rule 54).
import { execFileSync } from 'node:child_process'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { QuorateError } from '@quorate/client'
import type { Program } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { createSharedState } from '../../src/server/shared-state.ts'
import { openSocketPort, until } from '../support/socket-port.ts'

it('the waiting reads of a client whose socket is gone are dropped, and the writes between them run', async () => {
  const { connect, hold, leader, server } = await openSocketPort()
  const { socket, atPort } = await connect()
  const release = hold()
  socket.write('hincrby h f 1\r\n')
  await until(() => leader.writes).toHaveLength(1)
  socket.write('hgetall h\r\nkeys *\r\nhdel h f\r\nwait 0 0\r\nmulti\r\nhlen h\r\nsadd s m\r\nexec\r\n')
  await until(() => atPort.bytesRead).toBe(socket.bytesWritten)
  socket.resetAndDestroy()
  await until(() => atPort.closed).toBe(true)
  release()
  await until(() => server.clients()).toHaveLength(0)
  expect([leader.reads, leader.writes]).toEqual([0, ['hincrby', 'hdel', 'hlen', 'sadd']])
})

it('the reads of a client that has reset its socket before it was accepted are dropped', async () => {
  const { leader, server } = await openSocketPort()
  const client = `const socket = net.connect(${server.address.split(':')[1]}, '127.0.0.1', () =>
    socket.write(process.argv[1], () => socket.resetAndDestroy()))`
  execFileSync(process.execPath, ['-e', client, 'hgetall h\r\nwait 0 0\r\nselect 0\r\nhdel h f\r\n'])
  await until(() => leader.writes).toEqual(['hdel'])
  expect(leader.reads).toBe(0)
})

it('a client that has closed its side gets the reply of a read that has waited for a slow write', async () => {
  let now = 0
  // Other clients have taken the exemptions.
  const shared = { ...createSharedState(), exemptSockets: new Set([{}, {}]) }
  const { connect, hold, leader } = await openSocketPort({ now: () => now, shared })
  const { socket, atPort } = await connect()
  const release = hold()
  socket.write('hincrby h f 7\r\n')
  await until(() => leader.writes).toHaveLength(1)
  socket.end('hlen h\r\n')
  await until(() => atPort.readableEnded).toBe(true)
  now += 6_000
  release()
  expect(await text(socket)).toBe(':7\r\n:1\r\n')
})

/** Opens a port whose listings and programs take one step in each turn, and end only if the port stops them. */
async function openEndless() {
  const state = { now: 0, steps: 0, isRunning: false }
  const step = async (): Promise<void> => {
    state.isRunning = true
    state.steps += 1
    await nextTurn()
  }
  const cache = {
    close: async () => undefined,
    shardOf: () => 1,
    countKeys: async () => null,
    async *scanKeys() {
      try {
        for (;;) yield await step().then(() => ({ keys: [], examined: 0, listedUpTo: null }))
      } finally {
        state.isRunning = false
      }
    },
    async runProgram(program: Program) {
      while (program.isAborted?.(false) !== true) await step()
      state.isRunning = false
      throw new QuorateError('ABORTED', 'not-done', 'aborted')
    },
  }
  const port = await openSocketPort({ connect: async () => cache, now: () => state.now })
  return { state, ...port, ...(await port.connect()) }
}

it.each(['keys *', 'scan 0', 'dbsize', 'randomkey', 'hgetall h', 'hlen h\r\nmulti\r\nhlen h\r\nexec'])(
  '%j stops after CLIENT KILL',
  async (commands) => {
    const { state, socket, connect } = await openEndless()
    socket.write(`${commands}\r\n`)
    await until(() => state.isRunning).toBe(true)
    expect(await (await connect()).ask(`client kill addr 127.0.0.1:${socket.localPort}`)).toBe(':1\r\n')
    await until(() => state.isRunning).toBe(false)
  },
)

it.each(['keys *', 'hgetall h'])(
  '%s goes on for two clients that have closed their side, and for five seconds for any other',
  async (command) => {
    const { state, connect, ask } = await openEndless()
    const pass = async (ms: number) => {
      state.now += ms
      state.steps = 0
      await until(() => state.steps).toBeGreaterThan(20)
    }
    const halfClosed = async () => {
      const { socket, atPort } = await connect()
      const client = { port: socket.localPort, reply: '' }
      socket.on('data', (chunk) => (client.reply += chunk))
      socket.resume().end(`${command}\r\n`)
      await until(() => atPort.readableEnded).toBe(true)
      await pass(5_000)
      expect(client.reply).toBe('')
      await pass(1)
      return client
    }
    const [first, second, third] = [await halfClosed(), await halfClosed(), await halfClosed()]
    await until(() => third.reply).toMatch(/^-ERR ABORTED: the client closed its connection/)
    await ask(`client kill addr 127.0.0.1:${first.port}`)
    const fourth = await halfClosed()
    await pass(60_000)
    expect([first.reply, second.reply, fourth.reply]).toEqual(['', '', ''])
    for (const { port } of [second, fourth]) await ask(`client kill addr 127.0.0.1:${port}`)
  },
)
