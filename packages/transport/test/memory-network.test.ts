import {
  type Connection,
  type ConnectionHandlers,
  type Timers,
  createSeededRandom,
  VirtualTime,
} from '@quorate/runtime'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { networkConformance } from '../src/conformance.ts'
import { type MemoryHub, createMemoryNetwork } from '../src/index.ts'

const realTimers: Timers = {
  after: (delayMs, callback) => {
    const handle = setTimeout(callback, delayMs)
    return { cancel: () => clearTimeout(handle) }
  },
  endOfTurn: (callback) => void setImmediate(callback),
}

networkConformance('the memory network', async () => {
  const hub = createMemoryNetwork({ timers: realTimers, random: createSeededRandom(1) })
  return {
    dialler: hub.networkFor('client'),
    acceptor: hub.networkFor('server'),
    freeAddress: 'server:0',
    deadAddress: 'server:1',
    turn: () => new Promise((resolve) => setTimeout(resolve, 1)),
    dispose: async () => {
      hub.disconnect('client')
      hub.disconnect('server')
    },
  }
})

test('the accepting side of the memory network sees the token of the dialling network', async () => {
  const hub = createMemoryNetwork({ timers: realTimers, random: createSeededRandom(1) })
  const ignore: ConnectionHandlers = { frame: () => {}, closed: () => {} }
  const tokens: (string | undefined)[] = []
  await hub.networkFor('server').listen('server:7', ({ token }) => (tokens.push(token), ignore))
  for (const token of ['secret', undefined]) hub.networkFor('client', token).dial('server:7', ignore)
  await expect.poll(() => tokens).toEqual(['secret', undefined])
})

interface Recorded {
  readonly log: string[]
  readonly connection: () => Connection
}

const noting = (log: string[], name: string, time: VirtualTime): ConnectionHandlers => ({
  opened: () => log.push(`${time.nowMs} ${name} opened`),
  frame: (bytes) => log.push(`${time.nowMs} ${name} got ${bytes[0] ?? 'nothing'}`),
  closed: (reason) => log.push(`${time.nowMs} ${name} closed ${reason.split(':')[0] ?? ''}`),
})

async function pair(options: { latencyMs?: number; seed?: number } = {}): Promise<{
  hub: MemoryHub
  time: VirtualTime
  near: Connection
  far: Recorded
  log: string[]
}> {
  const time = new VirtualTime()
  const hub = createMemoryNetwork({
    timers: time.timers,
    random: createSeededRandom(options.seed ?? 1),
    latencyMs: options.latencyMs ?? 2,
  })
  const log: string[] = []
  let accepted: Connection | null = null
  await hub.networkFor('b').listen('b:1', (connection) => {
    accepted = connection
    return noting(log, 'b', time)
  })
  const near = hub.networkFor('a').dial('b:1', noting(log, 'a', time))
  await time.run(Infinity)
  const far: Recorded = {
    log,
    connection: () => {
      if (accepted === null) throw new Error('not accepted')
      return accepted
    },
  }
  log.length = 0
  return { hub, time, near, far, log }
}

describe('faults of the memory network', () => {
  test('a delayed frame holds back later frames, so the stream stays in order', async () => {
    const { hub, time, near, log } = await pair()
    hub.setFault((_from, _to, frame) => [frame[0] === 1 ? 50 : 1])
    for (const byte of [1, 2, 3]) near.send(Uint8Array.of(byte))
    await time.run(Infinity)
    expect(log).toEqual(['52 b got 1', '52 b got 2', '52 b got 3'])
  })

  test('a lost frame resets the connection on both sides', async () => {
    const { hub, time, near, log } = await pair()
    hub.setFault(() => [])
    near.send(Uint8Array.of(1))
    expect(log).toEqual([])
    await time.run(Infinity)
    expect(log).toEqual(['4 a closed ECONNRESET', '4 b closed ECONNRESET'])
  })

  test('a lossy link can lose, repeat and reorder frames', async () => {
    const { hub, time, near, log } = await pair()
    const delays = new Map([
      [1, [30, 5]],
      [2, []],
      [3, [1]],
    ])
    hub.setFault(
      (_from, _to, frame) => delays.get(frame[0] ?? 0) ?? [],
      () => true,
    )
    for (const byte of [1, 2, 3]) near.send(Uint8Array.of(byte))
    await time.run(Infinity)
    expect(log).toEqual(['3 b got 3', '7 b got 1', '32 b got 1'])
  })

  test('the distance of a lossy link does not let a close overtake the last frame', async () => {
    const { hub, time, near, log } = await pair()
    hub.setFault(
      () => [20.5],
      () => true,
      () => 20,
    )
    near.send(Uint8Array.of(1))
    near.close()
    await time.run(Infinity)
    expect(log).toContainEqual(expect.stringContaining('b got 1'))
  })

  test('a partition holds frames back, and they are delivered when it heals', async () => {
    const { hub, time, near, far, log } = await pair()
    hub.partition((from, to) => from === 'a' && to === 'b')
    near.send(Uint8Array.of(1))
    far.connection().send(Uint8Array.of(2))
    await time.run(Infinity)
    expect(log).toEqual(['4 a got 2'])
    expect(near.bufferedBytes).toBe(1)
    hub.partition(null)
    await time.run(Infinity)
    expect(log).toEqual(['4 a got 2', '4 b got 1'])
    expect(near.bufferedBytes).toBe(0)
  })

  test('a black hole drops one direction of one connection, and spares other connections between the same hosts', async () => {
    const time = new VirtualTime()
    const hub = createMemoryNetwork({ timers: time.timers, random: createSeededRandom(1), latencyMs: 2 })
    const log: string[] = []
    await hub.networkFor('b').listen('b:1', (connection) => ({
      frame: (bytes) => {
        log.push(`b got ${bytes[0] ?? ''}`)
        connection.send(Uint8Array.of(100 + (bytes[0] ?? 0)))
      },
      closed: () => log.push('b closed'),
    }))
    const dial = (): Connection => hub.networkFor('a').dial('b:1', noting(log, 'a', new VirtualTime()))
    const [one, other] = [dial(), dial()]
    one.send(Uint8Array.of(1))
    other.send(Uint8Array.of(2))
    await time.run(Infinity)
    log.length = 0
    hub.blackHole(({ dialler, acceptor, opening }, from) => {
      expect([dialler, acceptor]).toEqual(['a', 'b'])
      return opening?.[0] === 1 && from === 'b'
    })
    for (const connection of [one, other]) connection.send(Uint8Array.of(3))
    await time.run(Infinity)
    expect(log).toEqual(['b got 3', 'b got 3', '0 a got 103'])
    hub.blackHole(null)
    await time.run(Infinity)
    expect(log).toEqual(['b got 3', 'b got 3', '0 a got 103', '0 a got 103'])
    // The other side hears of a close in a black hole when the hole heals.
    log.length = 0
    hub.blackHole(({ opening }, from) => opening?.[0] === 1 && from === 'a')
    one.send(Uint8Array.of(4))
    one.close()
    await time.run(Infinity)
    expect(log).toEqual(['0 a closed closed by this side'])
    hub.blackHole(null)
    await time.run(Infinity)
    expect(log).toEqual(['0 a closed closed by this side', 'b got 4', 'b closed'])
  })

  test('a dial into a partition hangs until its timeout, and opens if the partition heals first', async () => {
    const time = new VirtualTime()
    const hub = createMemoryNetwork({
      timers: time.timers,
      random: createSeededRandom(1),
      dialTimeoutMs: 100,
    })
    const log: string[] = []
    await hub.networkFor('b').listen('b:1', () => noting(log, 'b', time))
    hub.partition(() => true)
    hub.networkFor('a').dial('b:1', noting(log, 'first', time))
    await time.run(99)
    expect(log).toEqual([])
    await time.run(101)
    expect(log).toEqual(['100 first closed ETIMEDOUT'])
    hub.networkFor('a').dial('b:1', noting(log, 'second', time))
    await time.run(50)
    hub.partition(null)
    await time.run(Infinity)
    expect(log.at(-1)).toMatch(/second opened/)
  })

  test('a crashed process receives nothing more, its peers see their connections close, and its addresses are freed', async () => {
    for (const seed of [1, 2, 3, 4]) {
      const { hub, time, near, far, log } = await pair({ seed })
      far.connection().send(Uint8Array.of(1))
      near.send(Uint8Array.of(2))
      hub.disconnect('b')
      await time.run(Infinity)
      const recorded = log.map((line) => line.slice(line.indexOf(' ') + 1))
      // A frame that was on its way may still arrive; the dead process gets nothing.
      expect([['a closed ECONNRESET'], ['a got 1', 'a closed ECONNRESET']]).toContainEqual(recorded)
      const reborn: string[] = []
      await hub.networkFor('b').listen('b:1', () => noting(reborn, 'b', time))
      hub.networkFor('a').dial('b:1', noting(reborn, 'a', time))
      await time.run(Infinity)
      expect(reborn).toHaveLength(1)
    }
  })

  test('the network of a dead process calls no handlers and resolves no promises', async () => {
    const time = new VirtualTime()
    const hub = createMemoryNetwork({ timers: time.timers, random: createSeededRandom(1) })
    const dead = hub.networkFor('a')
    hub.disconnect('a')
    const log: string[] = []
    dead.dial('b:1', noting(log, 'a', time)).send(Uint8Array.of(1))
    let answered = false
    void dead.listen('a:1', () => noting(log, 'a', time)).then(() => (answered = true))
    await time.run(Infinity)
    await new Promise<void>((resolve) => setImmediate(resolve))
    expect([log, answered]).toEqual([[], false])
  })

  test('cut closes the connections between two hosts on both sides', async () => {
    const { hub, time, log } = await pair()
    hub.cut((from, to) => from === 'a' && to === 'c')
    await time.run(Infinity)
    expect(log).toEqual([])
    hub.cut((from, to) => from === 'b' && to === 'a')
    await time.run(Infinity)
    expect(log).toEqual(['4 a closed ECONNRESET', '4 b closed ECONNRESET'])
  })

  test('the memory network overwrites a delivered frame after its handler returns', async () => {
    const time = new VirtualTime()
    const hub = createMemoryNetwork({ timers: time.timers, random: createSeededRandom(1) })
    const kept: Uint8Array[] = []
    await hub
      .networkFor('b')
      .listen('b:1', () => ({ frame: (bytes) => kept.push(bytes), closed: () => undefined }))
    const sent = Uint8Array.of(1, 2)
    hub
      .networkFor('a')
      .dial('b:1', noting([], 'a', time))
      .send(sent)
    await time.run(Infinity)
    expect([...(kept[0] ?? [])]).toEqual([0xdb, 0xdb])
    expect([...sent]).toEqual([1, 2])
  })

  test.each([
    [4_095, 0xdb],
    [4_096, 0],
  ])('only the accepting side may keep a frame, from 4 KiB on: %i bytes', async (length, byte) => {
    const time = new VirtualTime()
    const hub = createMemoryNetwork({ timers: time.timers, random: createSeededRandom(1) })
    const kept: Uint8Array[] = []
    await hub.networkFor('b').listen('b:1', (connection) => ({
      frame: (bytes) => {
        kept.push(bytes)
        connection.send(new Uint8Array(length))
      },
      closed: () => undefined,
    }))
    hub
      .networkFor('a')
      .dial('b:1', { frame: (bytes) => kept.push(bytes), closed: () => undefined })
      .send(new Uint8Array(length))
    await time.run(Infinity)
    expect(kept.map((bytes) => bytes[0])).toEqual([byte, 0xdb])
  })

  test('two runs with the same seed and faults produce the same events', async () => {
    await fc.assert(
      fc.property(
        fc.integer(),
        fc.array(
          fc.tuple(
            fc.boolean(),
            fc.integer({ min: 0, max: 255 }),
            fc.constantFrom('send', 'cut', 'partition', 'heal'),
          ),
          { maxLength: 30 },
        ),
        async (seed, steps) => {
          const run = async (): Promise<string[]> => {
            const { hub, time, near, far, log } = await pair({ seed })
            const random = createSeededRandom(seed)
            hub.setFault(() => [random.next() * 10])
            for (const [fromNear, byte, action] of steps) {
              if (action === 'send') (fromNear ? near : far.connection()).send(Uint8Array.of(byte))
              if (action === 'cut' && byte < 20) hub.cut(() => true)
              if (action === 'partition') hub.partition((from) => (from === 'a') === fromNear)
              if (action === 'heal') hub.partition(null)
              await time.run(byte / 20)
            }
            await time.run(Infinity)
            return log
          }
          expect(await run()).toEqual(await run())
        },
      ),
      { numRuns: 50 },
    )
  })
})
