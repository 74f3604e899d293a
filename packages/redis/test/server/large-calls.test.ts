// Large calls wait for room at the port, and for their shard (docs/correctness.md, rules 19, 20 and 32).
import { type RawClient, slotOf } from '@quorate/protocol'
import { beforeEach, describe, expect, it } from 'vitest'
import { LargeMemory } from '../../src/state/large-memory.ts'
import { TIMEOUT_MS } from '../support/fake-port.ts'
import { startNodes } from '../support/node-ports.ts'
import { commandOf } from '../support/scripted-port.ts'
import { testRuntime } from '../support/test-runtime.ts'

const LARGE_BYTES = 2_200_000
const largeSet = (key: string): string => commandOf('set', key, 'x'.repeat(LARGE_BYTES)).slice(0, -2)

describe('a worker that leaves while its blocking pop waits', async () => {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3'])
  let producer
  beforeEach(async () => {
    producer = await open({ port: 'plain' })
  })

  /** Opens a worker's connection, and counts the programs that the port has handed to its client. */
  async function openWorker(largeMemory = new LargeMemory(testRuntime.timers)) {
    const worker = await open({ port: 'plain', largeMemory })
    await worker.ask('DEL q', 'RPUSH q first', 'BRPOP q 0')
    const raw = worker.cache as unknown as RawClient
    const run = raw.runProgram.bind(raw)
    const programs = { begun: 0, ended: 0 }
    raw.runProgram = (program) => {
      programs.begun += 1
      return run(program).finally(() => (programs.ended += 1))
    }
    return { ...worker, programs }
  }

  it.each([
    ['takes no job', true, ':1'],
    ['is told apart from one that stays', false, ':0'],
  ])('for room %s', async (_, leaves, length) => {
    const largeMemory = new LargeMemory(testRuntime.timers)
    const worker = await openWorker(largeMemory)
    await producer.ask(commandOf('rpush', 'q', 'j'.repeat(LARGE_BYTES)).slice(0, -2))
    const others = largeMemory.output.reserve(Infinity, () => undefined)
    worker.send(['BRPOP q 0'])
    await cluster.until('the leader has found the pop too large', () => worker.programs.ended === 1)
    await cluster.run(TIMEOUT_MS)
    if (leaves) worker.socket.push(null)
    await cluster.run(10)
    others.release()
    await worker.answers()
    expect(await producer.ask('LLEN q')).toEqual([length])
  })

  it('for a leader takes no job', async () => {
    const worker = await openWorker()
    await producer.ask('RPUSH q job')
    cluster.hub.partition((from, to) => from !== to && !from.startsWith('client') && !to.startsWith('client'))
    await cluster.until('no node leads', () => cluster.leader() === null)
    await cluster.run(100)
    cluster.heal()
    worker.send(['BRPOP q 0'])
    await cluster.until('the pop has begun', () => worker.programs.begun === 1)
    expect(cluster.leader()).toBeNull()
    worker.socket.push(null)
    await worker.answers()
    await cluster.served()
    expect(await producer.ask('LLEN q')).toEqual([':1'])
  })
})

describe('beside a shard that has lost its majority', async () => {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3', 'n4', 'n5'], 5)
  let map
  const groupOf = (key: string): number => map.slots[slotOf(Buffer.from(key))] ?? 0
  const hostsOf = (key: string): string[] =>
    cluster.machines.filter((machine) => machine.shard(groupOf(key)) !== null).map(({ name }) => name)
  const followers = (): string[] =>
    hostsOf('dead').filter((name) => name !== cluster.leader(groupOf('dead'))?.name)

  /** Opens the connections of one port. Each has a session in the shard that is going to fail. */
  async function prepare(writers: number) {
    cluster.heal()
    for (let group = 1; group <= 5; group += 1) await cluster.served(group)
    const largeMemory = new LargeMemory(testRuntime.timers)
    const ports = []
    for (let at = 0; at <= writers; at += 1) ports.push(await open({ largeMemory }))
    for (const port of ports) await port.ask('SET dead small')
    map = ports[0].cache.shardMap()
    const away = followers()
    const healthy = Array.from({ length: 100 }, (_, at) => `key:${at}`).find(
      (key) => !away.every((name) => hostsOf(key).includes(name)),
    )
    const cut = (): void =>
      cluster.hub.partition(
        (from, to) =>
          from !== to &&
          [from, to].some((host) => away.includes(host)) &&
          ![from, to].some((host) => host.startsWith('client')),
      )
    const [other = expect.unreachable(), ...writing] = ports
    /** Returns the virtual time that a large write to a healthy shard takes. */
    const timeOfHealthyCall = async (): Promise<number> => {
      const startedAt = cluster.time.nowMs
      expect(await other.ask(largeSet(healthy))).toEqual(['+OK'])
      return cluster.time.nowMs - startedAt
    }
    return { cut, writing, timeOfHealthyCall }
  }

  it('large writes to it fail as small ones do, and leave their room to other shards', async () => {
    const { cut, writing, timeOfHealthyCall } = await prepare(2)
    cut()
    await cluster.until('the shard has no leader', () => cluster.leader(groupOf('dead')) === null)
    for (const { send } of writing) send([largeSet('dead')])
    await cluster.run(100)
    expect(await timeOfHealthyCall()).toBeLessThan(5_000)
    for (const { answers } of writing)
      expect(await answers()).toEqual([expect.stringMatching(/^-ERR NO_LEADER: .*nothing was done$/)])
  })

  it('large writes with an open outcome go on waiting, but without their room', async () => {
    const { cut, writing, timeOfHealthyCall } = await prepare(2)
    cut()
    for (const { send } of writing) send([largeSet('dead')])
    await cluster.run(100)
    expect(await timeOfHealthyCall()).toBeLessThan(6_000)
    cluster.heal()
    // The leader has appended the first write. The second may still have waited for the leader's worker.
    expect(await writing[0]?.answers()).toEqual(['+OK'])
  })
})
