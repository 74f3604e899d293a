import type { NodeEvent, QuorateNode } from '@quorate/node'
import { QuorateError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { exitCodeOfServer } from '../../../cli/src/serve/start-server.ts'
import { type Port, type Process, runNode } from '../../src/process/run-node.ts'
import { stopSignals } from '../../src/process/stop-signals.ts'

const forever = new Promise<never>(() => undefined)

function play(node: Partial<QuorateNode>, openHttp?: Port['open']) {
  const events: NodeEvent[] = []
  const lines: string[] = []
  let stop: (reason: string) => void = () => undefined
  let hurry: () => void = () => undefined
  let deadline: () => void = () => undefined
  const process: Process = {
    log: (event) => events.push(event),
    err: (text) => lines.push(text),
    stopTimeoutMs: 120_000,
    onStop: (given, again) => {
      stop = given
      hurry = again
    },
    delay: () =>
      new Promise((resolve) => {
        deadline = resolve
      }),
  }
  const whole: QuorateNode = {
    endpoint: 'quorate://127.0.0.1:1',
    clientAddress: 'c:1',
    peerAddress: 'p:1',
    start: async () => undefined,
    leave: async () => undefined,
    stop: async () => undefined,
    record: async () => [],
    halted: forever,
    status: () => {
      throw new Error('not asked for here')
    },
    admits: () => true,
    openMessages: () => expect.unreachable(),
    hotKeyCounts: () => null,
    portLink: () => expect.unreachable(),
    openShare: () => expect.unreachable(),
    tokenName: () => null,
    clients: () => [],
    hotKeys: () => forever,
    measures: () => null,
    slotOwner: () => null,
    isPartlyApplied: () => false,
    slotMoves: () => [],
    readiness: () => [],
    transferLeadership: () => false,
    changeMembership: () => forever,
    cancelMembershipChange: () => forever,
    removeNode: () => forever,
    operate: () => forever,
    ...node,
  }
  const code = runNode(
    whole,
    process,
    openHttp === undefined ? [] : [{ code: 'http_listening', open: openHttp }],
  ).then(exitCodeOfServer)
  return {
    code,
    events,
    lines,
    stop: () => stop('SIGTERM'),
    hurry: () => hurry(),
    deadline: () => deadline(),
  }
}

test('a node exits 0 after a requested stop', async () => {
  const played = play({})
  played.stop()
  expect(await played.code).toBe(0)
  expect(played.events.map(({ code }) => code)).toEqual(['listening', 'stopping', 'stopped'])
  expect(played.lines).toEqual([])
})

test('a stop waits until the node may leave safely, or until the next signal', async () => {
  const order: string[] = []
  const played = play({
    leave: (timeoutMs) => {
      order.push(`leaves within ${timeoutMs} ms`)
      return forever
    },
    stop: async () => void order.push('stops'),
  })
  played.stop()
  while (order.length === 0) await Promise.resolve()
  expect(order).toEqual(['leaves within 120000 ms'])
  played.hurry()
  expect(await played.code).toBe(0)
  expect(order).toEqual(['leaves within 120000 ms', 'stops'])
})

test('a node that halts prints one error line and exits 7', async () => {
  const played = play({ halted: Promise.resolve(new Error('fdatasync failed\nEIO')) })
  expect(await played.code).toBe(7)
  expect(played.lines).toEqual(['error: the node has halted: Error: fdatasync failed EIO\n'])
})

test('a node that cannot start exits 1 and prints the error code', async () => {
  const refusal = Object.assign(new Error('listen 127.0.0.1:7400'), { code: 'EADDRINUSE' })
  const played = play({ start: () => Promise.reject(refusal) })
  expect(await played.code).toBe(1)
  expect(played.lines[0]).toContain('EADDRINUSE')
})

test('a node exits 7 for an error that a restart would repeat, and 1 for a transient error', async () => {
  const failure = (code: string, cause?: Error) => Object.assign(new Error('no', { cause }), { code })
  const start = (code: string) => play({ start: () => Promise.reject(failure(code)) }).code
  for (const code of ['WRONG_IDS', 'NEWER_FORMAT', 'DAMAGED', 'LOG_ENDED', 'RESTORED', 'REMOVED'])
    expect(await start(code), code).toBe(7)
  for (const code of ['IN_USE', 'READ_ONLY', 'NO_SPACE', 'EADDRINUSE', 'EACCES', 'EMFILE'])
    expect(await start(code), code).toBe(1)
  const halt = (reason: Error) => play({ halted: Promise.resolve(reason) }).code
  for (const code of ['EIO', 'RESTORED', 'LOG_ENDED']) expect(await halt(failure(code)), code).toBe(7)
  // The full disk is the cause behind the store's own error.
  for (const code of ['ENOSPC', 'EDQUOT', 'ENOMEM'])
    expect(await halt(failure('FAILED', failure(code))), code).toBe(1)
  // LevelDB gives the cause only in its message.
  const ofLevel = (text: string) =>
    Object.assign(new Error(`IO error: state/000005.log: ${text}`), { code: 'LEVEL_IO_ERROR' })
  for (const text of ['No space left on device', 'Disk quota exceeded', 'Too many open files'])
    expect(await halt(failure('FAILED', ofLevel(text))), text).toBe(1)
  expect(await halt(failure('FAILED', ofLevel('Input/output error')))).toBe(7)
})

test('a node with an invalid setting exits 2 and prints a hint', async () => {
  const hint = 'say where clients reach this node'
  const refusal = new QuorateError('ARGUMENT_INVALID', 'not-done', '0.0.0.0:1 is every address', { hint })
  const played = play({ start: () => Promise.reject(refusal) })
  expect(await played.code).toBe(2)
  expect(played.lines).toEqual([expect.stringContaining('every address'), `hint: ${hint}\n`])
})

test('the operator port opens before the node starts, and closes after the node stops', async () => {
  const order: string[] = []
  const played = play(
    {
      start: async () => void order.push('start'),
      stop: async () => void order.push('stop'),
    },
    async () => {
      order.push('open')
      return { address: 'h:1', close: async () => void order.push('close') }
    },
  )
  played.stop()
  expect(await played.code).toBe(0)
  expect(order).toEqual(['open', 'start', 'stop', 'close'])
  expect(played.events[0]).toEqual({ code: 'http_listening', address: 'h:1' })
})

test('the node does not start if its operator port is in use', async () => {
  let started = false
  const busy = Object.assign(new Error('listen EADDRINUSE'), { code: 'EADDRINUSE' })
  const played = play({ start: async () => void (started = true) }, () => Promise.reject(busy))
  expect(await played.code).toBe(1)
  expect(played.lines).toEqual([expect.stringMatching(/cannot start.*EADDRINUSE/)])
  expect(played.events).toEqual([expect.objectContaining({ code: 'start_failed' })])
  expect(started).toBe(false)
})

test('a node exits 1 if its stop does not finish by the deadline', async () => {
  const played = play({ stop: () => forever })
  played.stop()
  // The deadline is armed a few promise turns after the stop was asked for.
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve()
  played.deadline()
  expect(await played.code).toBe(1)
  expect(played.lines[0]).toContain('did not stop')
})

test('a second SIGINT within a second, as npm sends it, does not force the stop, but a later SIGINT does', () => {
  const calls: string[] = []
  let now = 0
  const signal = stopSignals({ stop: () => calls.push('stop'), force: () => calls.push('force') }, () => now)
  signal('SIGINT')
  now = 3
  signal('SIGINT')
  now = 5000
  signal('SIGTERM')
  expect(calls).toEqual(['stop'])
  signal('SIGINT')
  expect(calls).toEqual(['stop', 'force'])
})

test('a later SIGTERM speeds up a stop that is waiting for other nodes', () => {
  const calls: string[] = []
  let now = 0
  const handlers = {
    stop: () => calls.push('stop'),
    force: () => calls.push('force'),
    fastStop: () => calls.push('hurry'),
  }
  const signal = stopSignals(handlers, () => now)
  signal('SIGTERM')
  signal('SIGTERM')
  now = 1_000
  signal('SIGTERM')
  expect(calls).toEqual(['stop', 'hurry'])
})

test('a removed node says so without an error, and exits 7 so that nothing restarts it', async () => {
  const played = play({ halted: Promise.resolve(Object.assign(new Error('no'), { code: 'REMOVED' })) })
  expect(await played.code).toBe(7)
  expect(played.lines).toEqual([expect.stringMatching(/^the node has stopped, because it was removed/)])
})
