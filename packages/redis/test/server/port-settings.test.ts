// A node must not serve commands with settings that changed while it was down.
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import { defaultRedisSettings } from '@quorate/protocol'
import { Redis } from 'ioredis'
import { expect, it, onTestFinished } from 'vitest'
import { PLAN_WAIT_MS, PortSettings, type WatchSettings } from '../../src/server/port-settings.ts'
import { openRedisServer } from '../../src/server/server.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'

const standalone = { ...defaultRedisSettings, standalone: true }

it('a write that waits for the plan is not done if the plan has another standalone mode', async () => {
  const listeners: Parameters<WatchSettings>[0][] = []
  const writes: unknown[] = []
  const writeInOrder = async (key: unknown) => [{ type: 'written', count: writes.push(key) }]
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: async () =>
      ({ close: async () => undefined, shardOf: () => 1, writeInOrder }) as unknown as Cache,
    watchSettings: (listener) => {
      listeners.push(listener)
      listener(defaultRedisSettings, false)
    },
    openMessages: () => expect.unreachable(),
    openShare: unthrottledFlow,
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: (error) => expect.unreachable(String(error)),
  })
  onTestFinished(() => server.close())
  const options = {
    enableReadyCheck: false,
    disableClientInfo: true,
    retryStrategy: null,
    protocol: 2,
  } as const
  const redis = new Redis(`redis://${server.address}`, options)
  onTestFinished(() => redis.disconnect())
  const reply = redis.set('k', 'v').catch((error: Error) => error.message)
  await expect.poll(() => server.clients()[0]?.underWay, { interval: 5 }).toBe(1)
  for (const listener of listeners) listener(standalone, true)
  expect([await reply, writes]).toEqual([
    expect.stringMatching(/^ERR standalone mode .*nothing was done$/),
    [],
  ])
})

it('a port that hears no plan uses the stored settings after the wait', async () => {
  const timers: [number, () => void][] = []
  const settings = new PortSettings({
    isCluster: false,
    watch: (listener) => listener(standalone, false),
    changed: () => undefined,
    after: (ms, run) => void timers.push([ms, run]),
  })
  const known = settings.whenKnown().then(() => settings.current.isStandalone)
  expect([await Promise.race([known, nextTurn('waits')]), timers[0]?.[0]]).toEqual(['waits', PLAN_WAIT_MS])
  timers[0]?.[1]()
  expect(await known).toBe(true)
})

it('the cluster port takes the lock prefixes, but never standalone mode', () => {
  const { current } = new PortSettings({
    isCluster: true,
    watch: (listener) => listener({ ...standalone, lockPrefixes: ['lock:'] }, true),
    changed: () => undefined,
    after: () => undefined,
  })
  expect(current).toEqual({ isStandalone: false, lockPrefixes: [Buffer.from('lock:')] })
})
