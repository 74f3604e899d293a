import { VirtualTime } from '@quorate/runtime'
import { describe, expect, it } from 'vitest'
import { across, bothWays } from '../../../src/shared/lab/network.ts'
import { SeededRandom } from '../../../src/shared/seeded-random.ts'
import { SimulatedProcess } from '../../../src/simulator/cluster/simulated-process.ts'
import { Trace } from '../../../src/simulator/cluster/trace.ts'
import { World } from '../../../src/simulator/cluster/world.ts'
import { createProcessNetwork } from '../../../src/simulator/cluster/process-network.ts'

function start() {
  const trace = new Trace()
  const time = new VirtualTime(trace)
  return { trace, time, process: new SimulatedProcess('n1', time) }
}

describe('simulated processes', () => {
  it('an end-of-turn callback runs at the same instant, after the timers that were due', async () => {
    const { time, process } = start()
    const seen: string[] = []
    process.timers.after(5, () => {
      process.timers.endOfTurn(() => seen.push(`turn ${process.clock.monotonicMs()}`))
      seen.push('first')
    })
    process.timers.after(5, () => seen.push('second'))
    await time.run(10)
    expect(seen).toEqual(['first', 'second', 'turn 5'])
  })

  it('neither a cancelled timer nor a timer of a killed process fires', async () => {
    const { time, process } = start()
    const seen: string[] = []
    process.timers.after(5, () => seen.push('cancelled')).cancel()
    process.timers.after(5, () => seen.push('killed'))
    process.kill()
    await time.run(10)
    expect(seen).toEqual([])
  })

  it('a paused process gets its events when it resumes', async () => {
    const { time, process } = start()
    const seen: number[] = []
    process.timers.after(5, () => seen.push(time.nowMs))
    process.timers.after(6, () => seen.push(time.nowMs))
    process.pause()
    await time.run(50)
    expect(seen).toEqual([])
    process.resume()
    await time.run(10)
    expect(seen).toEqual([50, 50])
  })

  it('a resumed process gets the frames of each connection in order, and the connections in random order', async () => {
    const orders = new Set<string>()
    for (let seed = 1; seed <= 20; seed += 1) {
      const { time, process } = start()
      const [left, right] = [{}, {}]
      const seen: string[] = []
      process.pause()
      for (const [name, source] of [
        ['a', left],
        ['1', right],
        ['b', left],
        ['2', right],
      ] as const)
        process.receive('frame', 0, () => void seen.push(name), source)
      await time.run(10)
      process.resume(new SeededRandom(seed, 'order'))
      await time.run(20)
      orders.add(seen.join(''))
    }
    expect([...orders].toSorted()).toEqual(['12ab', 'ab12'])
  })

  it('a simulated monotonic clock can change its rate, but never goes back', async () => {
    const { time, process } = start()
    await time.run(100)
    process.skew({ rate: 2, wallOffsetMs: -5_000 })
    await time.run(100)
    expect(process.clock.monotonicMs()).toBe(300)
    process.skew({ rate: 0.5, wallOffsetMs: 0 })
    await time.run(100)
    expect(process.clock.monotonicMs()).toBe(350)
  })
})

describe('the trace', () => {
  const hashOf = async (delayMs: number) => {
    const { trace, time, process } = start()
    process.timers.after(delayMs, () => {})
    await time.run(100)
    return trace.digest()
  }
  it('the trace hash is equal for equal events, and differs for different events', async () => {
    expect(await hashOf(3)).toBe(await hashOf(3))
    expect(await hashOf(3)).not.toBe(await hashOf(4))
  })
})

describe('the simulated network', () => {
  function pair() {
    const world = new World(1, new Trace(), (host) => host.startsWith('n'))
    const [left, right] = ['n1', 'n2'].map((name) => new SimulatedProcess(name, world.time))
    if (left === undefined || right === undefined) throw new Error('two processes')
    const networkOf = (process: SimulatedProcess) =>
      createProcessNetwork(process, world.hub.networkFor(process.name), world)
    return { world, left, right, from: networkOf(left), to: networkOf(right) }
  }
  async function connected() {
    const { world, left, right, from, to } = pair()
    const received: string[] = []
    const kept: Uint8Array[] = []
    await Promise.all([
      to.listen('n2:1', () => ({
        frame: (bytes) => {
          kept.push(bytes)
          received.push(Buffer.from(bytes).toString())
        },
        closed: () => received.push('closed'),
      })),
      world.pass(1),
    ])
    const connection = from.dial('n2:1', { frame: () => {}, closed: () => {} })
    const send = (text: string) => connection.send(new Uint8Array(Buffer.from(text)))
    await world.pass(10)
    return { world, left, right, send, received, kept }
  }

  it('the network delivers frames in order, and overwrites a buffer that the receiver keeps', async () => {
    const { world, send, received, kept } = await connected()
    for (const text of ['hello', 'one', 'two']) send(text)
    await world.pass(100)
    expect(received).toEqual(['hello', 'one', 'two'])
    expect(kept[0]?.[0]).toBe(0xdb)
  })

  it('the network holds frames while a link is cut, and delivers them when the link heals', async () => {
    const { world, send, received } = await connected()
    const cut = world.impair([{ from: 'n1', to: 'n2' }], { cut: 'drop' })
    send('hello')
    await world.pass(500)
    expect(received).toEqual([])
    expect(await cut.evidence()).not.toBeNull()
    await cut.end()
    await world.pass(100)
    expect(received).toEqual(['hello'])
  })

  it('a link stays cut until the last fault that cuts it has ended', async () => {
    const { world, send, received } = await connected()
    const [first, second] = [1, 2].map(() => world.impair([{ from: 'n1', to: 'n2' }], { cut: 'drop' }))
    send('hello')
    await first?.end()
    await world.pass(100)
    expect(received).toEqual([])
    await second?.end()
    await world.pass(100)
    expect(received).toEqual(['hello'])
  })

  it('a slow link delays frames, and a link that carried no frames gives no evidence of the fault', async () => {
    const { world, send, received } = await connected()
    const slow = world.impair([{ from: 'n1', to: 'n2' }], { delayMs: 300 })
    const back = world.impair([{ from: 'n2', to: 'n1' }], { delayMs: 300 })
    for (const text of ['hello', 'late']) send(text)
    await world.pass(290)
    expect(received).toEqual(['hello'])
    await world.pass(100)
    expect(received).toEqual(['hello', 'late'])
    expect([await slow.evidence(), await back.evidence()]).toEqual([
      'frames or connections were affected 1 times',
      null,
    ])
  })

  it('a lossy network drops and duplicates frames between nodes, but never the first frame of a connection', async () => {
    const { world, send, received } = await connected()
    world.conditions.profile = { delayMsMean: 1, loss: 0.5, duplication: 0.5, overtakingMs: 5 }
    send('hello')
    for (let number = 0; number < 50; number++) send(`frame ${number}`)
    await world.pass(1_000)
    expect(received[0]).toBe('hello')
    expect(new Set(received).size).toBeLessThan(51)
    expect(new Set(received).size).toBeLessThan(received.length)
  })

  it('the distance between two machines delays every frame, including the first', async () => {
    const { world, send, received } = await connected()
    world.linkDelays = { n1: { n2: 40 }, n2: { n1: 1 } }
    for (const text of ['hello', 'next']) send(text)
    await world.pass(39)
    expect(received).toEqual([])
    await world.pass(20)
    expect(received).toEqual(['hello', 'next'])
  })

  it('a paused receiver gets its frames when it resumes', async () => {
    const { world, right, send, received } = await connected()
    right.pause()
    send('hello')
    await world.pass(100)
    expect(received).toEqual([])
    right.resume()
    await world.pass(1)
    expect(received).toEqual(['hello'])
  })
})

describe('seeded randomness', () => {
  it('each random stream of a seed has its own reproducible sequence', () => {
    const draw = (stream: string) =>
      Array.from({ length: 4 }, new SeededRandom(7, stream).next.bind(new SeededRandom(7, stream)))
    expect(draw('a')).toEqual(draw('a'))
    expect(draw('a')).not.toEqual(draw('b'))
  })
})

describe('a node that is cut off', () => {
  it('isolating a node also partitions every second client, except clients that know only one node', () => {
    const world = new World(1, new Trace(), (host) => host.startsWith('n'))
    const { conditions } = world
    world.impair(bothWays(across(['n1'], ['n2', 'n3'])), { cut: 'drop' })
    const severed = (client: string): string[] =>
      ['n1', 'n2', 'n3'].filter((node) => conditions.isSevered(client, node))
    expect(severed('c1')).toEqual(['n2', 'n3'])
    expect(severed('c3')).toEqual(['n1'])
    for (const client of ['c2', 'c0', 'c5-at-n1', 'c7-at-n3']) expect(severed(client)).toEqual([])
  })
})
