// A port whose node hears of tokens when the test says so.
import { once } from 'node:events'
import type { Cache } from '@quorate/client'
import type { PortAccess, PortRefusal } from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openSocketPort, until } from '../support/socket-port.ts'

async function open(...tokens: string[]) {
  const listeners: (() => void)[] = []
  const node = {
    tokens,
    asked: new Set<string>(),
    refusals: [] as PortRefusal[],
    /** The tokens of the pool's open clients. */
    pooled: new Set<string | null>(),
    /** No client connects before this promise resolves. */
    held: Promise.resolve() as Promise<unknown>,
    hear(...known: string[]): void {
      node.tokens = known
      for (const listener of listeners) listener()
    },
  }
  const access: PortAccess = {
    refusalOf: (token) => (node.asked.add(token), node.tokens.includes(token) ? null : 'unknown'),
    nameOf: (token) => (node.tokens.includes(token) ? `name of ${token}` : null),
    watchTokens: (listener) => void listeners.push(listener),
    logRefusal: (refusal) => void node.refusals.push(refusal),
  }
  const { connect } = await openSocketPort({
    access,
    allowsAnonymous: () => false,
    connect: async (token) => {
      node.pooled.add(token)
      await node.held
      return { close: async () => void node.pooled.delete(token) } as unknown as Cache
    },
  })
  return { node, connect }
}

it('a revocation closes the connections and the pooled client of that token only', async () => {
  const { node, connect } = await open('old', 'new')
  const [old, renewed] = [await connect(), await connect()]
  const from = `127.0.0.1:${old.socket.localPort}`
  for (const { ask } of [old, renewed]) await ask('auth old')
  await renewed.ask('auth new')
  node.hear('new')
  expect([old.atPort.destroyed, await renewed.ask('ping')]).toEqual([true, '+PONG\r\n'])
  expect([...node.pooled]).toEqual(['new'])
  expect(node.refusals).toEqual([{ code: 'access_refused', by: 'name of old', from, reason: 'unknown' }])
  node.hear('new', 'old')
  expect([await renewed.ask('auth old'), ...node.pooled]).toEqual(['+OK\r\n', 'new', 'old'])
})

it('AUTH waits for a token that has not reached the node, through other changes of the plan', async () => {
  const { node, connect } = await open()
  const [{ ask }, other] = [await connect(), await connect()]
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const [late, wrong] = [ask('auth late'), other.ask('auth wrong')]
  while (node.asked.size < 2) await new Promise(setImmediate)
  node.hear('another')
  await vi.advanceTimersByTimeAsync(999)
  node.hear('another', 'late')
  expect(await late).toBe('+OK\r\n')
  vi.advanceTimersByTime(1)
  expect(await wrong).toMatch(/^-WRONGPASS/)
  expect([...node.pooled]).toEqual(['late'])
  expect(node.refusals).toMatchObject([{ by: null, from: `127.0.0.1:${other.socket.localPort}` }])
})

it('a token that is revoked while its AUTH waits for the cluster is refused', async () => {
  const { node, connect } = await open('old')
  const cluster = new EventTarget()
  node.held = once(cluster, 'reached')
  const reply = (await connect()).ask('auth old')
  await until(() => node.pooled.size).toBe(1)
  node.hear()
  cluster.dispatchEvent(new Event('reached'))
  expect(await reply).toMatch(/^-WRONGPASS/)
})

it('a revocation closes a connection that is trying another token', async () => {
  const { node, connect } = await open('old')
  const { ask, socket, atPort } = await connect()
  await ask('auth old')
  socket.write('auth next\r\n')
  await until(() => node.asked.has('next')).toBe(true)
  node.hear('next')
  expect(atPort.destroyed).toBe(true)
})
