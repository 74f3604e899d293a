// The network without namespaces: what a proxy does to a connection (src/real/lab/network/proxies.ts).
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import type { Machine } from '../../../../src/shared/lab/machine.ts'
import type { FaultHandle, Impairment } from '../../../../src/shared/lab/network.ts'
import { ProxiesNetwork } from '../../../../src/real/lab/network/proxies.ts'
import { inodeOf, ownerOf } from '../../../../src/real/lab/network/connection-owner.ts'
import { freePorts } from '../../../../src/real/processes/free-ports.ts'

const isLinux = process.platform === 'linux'
const there = { from: 'n1', to: 'n2' }
const back = { from: 'n2', to: 'n1' }

let network: ProxiesNetwork
let server: Server
let socket: Socket

/** n1 is this process, and talks to an echo on n2. */
beforeEach(async () => {
  const [port = 0, before = 0] = await freePorts(2)
  server = createServer((one) => one.on('error', () => {}).pipe(one)).listen(port, '127.0.0.1')
  await once(server, 'listening')
  network = new ProxiesNetwork()
  await network.open(before, 'n2', port)
  network.attach([{ name: 'n1', pid: process.pid } as Machine])
  socket = connect(before, '127.0.0.1')
  await once(socket, 'connect')
})

afterEach(async () => {
  socket.destroy()
  await network.dispose()
  server.close()
})

async function echo(text: string): Promise<string> {
  socket.write(text)
  const [answer] = (await once(socket, 'data')) as [Buffer]
  return answer.toString()
}

/** Resolves once the fault has met something. */
async function met(impaired: FaultHandle): Promise<string> {
  for (;;) {
    const effect = await impaired.evidence()
    if (effect !== null) return effect
    await new Promise((resolve) => setImmediate(resolve))
  }
}

test.runIf(isLinux)(
  'the bytes that a cut link has held back arrive in order when the link heals',
  async () => {
    expect(await echo('before')).toBe('before')
    const cutBack = await network.impair([back], { cut: 'drop' })
    const cutThere = await network.impair([there], { cut: 'drop' })
    socket.write('during, ')
    expect(await met(cutThere)).toBe('8 bytes held back')
    expect(await cutBack.evidence()).toBeNull()
    const answer = once(socket, 'data')
    for (const cut of [cutBack, cutThere]) await cut.end()
    expect(String((await answer)[0])).toBe('during, ')
    expect(await echo('after')).toBe('after')
  },
)

test.runIf(isLinux)('cutting one link does not affect other links', async () => {
  const other = await network.impair([{ from: 'n3', to: 'n2' }], { cut: 'reject' })
  expect(await echo('hello')).toBe('hello')
  expect(await other.evidence()).toBeNull()
})

test.runIf(isLinux)('a link that is cut with reject resets its connections', async () => {
  expect(await echo('before')).toBe('before')
  const failed = once(socket, 'error')
  const cut = await network.impair([there], { cut: 'reject' })
  expect(String((await failed)[0])).toMatch(/ECONNRESET/)
  expect(await cut.evidence()).toBe('1 connections reset')
})

test.runIf(isLinux)('a slow link delays traffic in both directions', async () => {
  const impairment: Impairment = { delayMs: 30 }
  const slow = await network.impair([there, back], impairment)
  const fromMs = performance.now()
  expect(await echo('hello')).toBe('hello')
  expect(performance.now() - fromMs).toBeGreaterThanOrEqual(60)
  expect(await slow.evidence()).toMatch(/^messages took up to \d+ ms$/)
})

/** Replaces the network by one whose look-ups of an origin end when the test calls `answer`. `dial` resolves once a look-up has begun. */
async function withSlowLookups(): Promise<{ dial: () => Promise<void>; answer: () => void }> {
  socket.destroy()
  await network.dispose()
  const lookups: ((pid: number) => void)[] = []
  network = new ProxiesNetwork(() => new Promise((resolve) => void lookups.push(resolve)))
  const [port = 0] = await freePorts(1)
  await network.open(port, 'n2', (server.address() as AddressInfo).port)
  network.attach([{ name: 'n1', pid: process.pid } as Machine])
  return {
    dial: async () => {
      socket = connect(port, '127.0.0.1').on('error', () => {})
      await expect.poll(() => lookups.length, { interval: 1, timeout: 10_000 }).toBe(1)
    },
    answer: () => lookups.pop()?.(process.pid),
  }
}

test('a connection works before its origin is known, and a later fault still meets it', async () => {
  const { dial, answer } = await withSlowLookups()
  await dial()
  expect(await echo('early')).toBe('early')
  const cutting = network.impair([there], { cut: 'reject' })
  answer()
  expect(await (await cutting).evidence()).toBe('1 connections reset')
})

test('a connection that is opened during a fault waits until its origin is known', async () => {
  const { dial, answer } = await withSlowLookups()
  const cut = await network.impair([there], { cut: 'reject' })
  await dial()
  answer()
  await nextTurn()
  expect(await cut.evidence()).toBe('1 connections reset')
})

test.runIf(isLinux)(
  'a look-up needs no turn of a busy event loop for each piece of the socket table',
  async () => {
    const { port } = server.address() as AddressInfo
    const idle: Socket[] = []
    onTestFinished(() => idle.forEach((one) => one.resetAndDestroy()))
    // Both ends of 1,000 connections fill 74 pieces.
    while (idle.length < 1_000) {
      const more = Array.from({ length: 100 }, () => connect(port, '127.0.0.1'))
      idle.push(...more)
      await Promise.all(more.map((one) => once(one, 'connect')))
    }
    const lookup = ownerOf(idle[0]?.localPort ?? 0, port, [process.pid])
    let turns = 0
    for (; (await Promise.race([lookup, nextTurn('busy')])) === 'busy'; turns += 1)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
    expect(await lookup).toBe(process.pid)
    expect(turns).toBeLessThan(70)
  },
)

test("inodeOf finds the socket between two ports in the kernel's socket table", () => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:1B59 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1121 1 0000 100 0 0 10 0
   1: 0100007F:D431 0100007F:1B59 01 00000000:00000000 00:00000000 00000000  1000        0 4711 1 0000 20 4 30 10 -1`
  expect(inodeOf(table, 0xd431, 0x1b59)).toBe('4711')
  expect(inodeOf(table, 0x1b59, 0xd431)).toBeNull()
})
