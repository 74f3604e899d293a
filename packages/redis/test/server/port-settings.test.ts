// The plain port serves only while the cluster's plan allows it, and never guesses that.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { defaultRedisSettings, QuorateError, STANDALONE_COMMAND } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { PLAN_WAIT_MS, PortSettings, type WatchSettings } from '../../src/server/port-settings.ts'
import { openSocketPort, until } from '../support/socket-port.ts'

const standalone = { ...defaultRedisSettings, standalone: true }
const closed = new RegExp(`^-ERR .*${STANDALONE_COMMAND}; nothing was done\r\n$`)

async function openGate() {
  const listeners: Parameters<WatchSettings>[0][] = []
  const changes: boolean[] = []
  const port = await openSocketPort({
    watchSettings: (listener) => {
      listeners.push(listener)
      listener(standalone, true)
    },
    gateChanged: (isClosed) => void changes.push(isClosed),
  })
  const setGate = (isOpen: boolean, isConfirmed = true): void =>
    listeners[0]?.({ ...standalone, standalone: isOpen }, isConfirmed)
  return { ...port, changes, setGate }
}

it('while the plan lacks the bit, every command names the step, and the port serves once it is set', async () => {
  const { connect, leader, changes, setGate } = await openGate()
  const [refused, idle] = [await connect(), await connect()]
  setGate(false)
  for (const command of [
    'hello 3',
    'select 3',
    'hset h f 1',
    'get k',
    'ping',
    'info',
    'multi',
    'subscribe news',
  ])
    expect(await refused.ask(command)).toMatch(closed)
  expect(leader.writes).toEqual([])
  setGate(true)
  expect([await idle.ask('hset h f 1'), changes]).toEqual([':1\r\n', [true, false]])
})

it.each([
  ['a SELECT', [], 'select 3', 'hset b f 1'],
  ['a command of its transaction', ['multi', 'hset a f 1'], 'hset b f 1', 'exec'],
])(
  'a connection that has lost %s at the gate writes nothing after the gate has opened, and ends',
  async (_, before, lost, after) => {
    const { connect, leader, setGate } = await openGate()
    const { ask, atPort } = await connect()
    for (const command of before) await ask(command)
    setGate(false)
    expect(await ask(lost)).toMatch(closed)
    setGate(true)
    expect([await ask(after), leader.writes]).toEqual([expect.stringMatching(/^-ERR .*connect again/), []])
    await until(() => atPort.writableEnded || atPort.destroyed).toBe(true)
  },
)

it.each([
  ['serves if its stored plan has the bit', standalone, true],
  ['neither serves nor names the step if its stored plan lacks the bit', defaultRedisSettings, false],
])('a port that hears no plan waits, and then %s', async (_, stored, isKnown) => {
  const timers: [number, () => void][] = []
  const settings = new PortSettings({
    isCluster: false,
    watch: (listener) => listener(stored, false),
    changed: () => undefined,
    gateChanged: () => expect.unreachable(),
    after: (ms, run) => void timers.push([ms, run]),
  })
  const known = settings.whenKnown()
  expect([await Promise.race([known, nextTurn('waits')]), timers[0]?.[0]]).toEqual(['waits', PLAN_WAIT_MS])
  timers[0]?.[1]()
  expect([await known, settings.refusal]).toEqual([isKnown, null])
})

it('a port that has no plan yet names no step for the commands that need no cluster', async () => {
  const { connect } = await openSocketPort({
    watchSettings: (listener) => listener(defaultRedisSettings, false),
    connect: () => Promise.reject(new QuorateError('TIMEOUT', 'not-done', 'no leader')),
  })
  const { ask } = await connect()
  expect([await ask('select 3'), await ask('multi')]).toEqual(['+OK\r\n', '+OK\r\n'])
})

it('a port that has served closes if its plan loses the bit, even without a confirmation', async () => {
  const { connect, setGate } = await openGate()
  const { ask } = await connect()
  setGate(false, false)
  expect(await ask('hset h f 1')).toMatch(closed)
})

it.each([true, false])(
  'the bit changes neither the databases of a port nor whether the cluster port serves (%s)',
  (bit) => {
    const [plain, cluster] = [false, true].map(
      (isCluster) =>
        new PortSettings({
          isCluster,
          watch: (listener) => listener({ ...standalone, standalone: bit, lockPrefixes: ['lock:'] }, true),
          changed: () => undefined,
          gateChanged: () => undefined,
          after: () => undefined,
        }),
    )
    expect(plain?.current.isCluster).toBe(false)
    expect([cluster?.current, cluster?.refusal]).toEqual([
      { isCluster: true, lockPrefixes: [Buffer.from('lock:')] },
      null,
    ])
  },
)
