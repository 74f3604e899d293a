// Between distant nodes, a program waits for its own commit only, as a plain SET does. The times are virtual, so no load can change them.
import { limits, slotOf } from '@quorate/protocol'
import { beforeAll, describe, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { SimulatedPorts } from '../../src/simulator/seed/simulated-ports.ts'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { isError, PortConnection } from '../../src/shared/workload/port-connection.ts'
import { type Argv, evalOf } from '../../src/shared/workload/program-calls.ts'
import { defaultTenant, nativeKeyOf } from '../../src/shared/workload/tenant.ts'
import { NearWorld } from '../support/near-world.ts'

const ROUND_TRIP_MS = 70
const CLIENTS = 50
const CALLS = 12
/** The first calls also open sessions. */
const WARM_UP_CALLS = 4
/** Without pauses, the clients would fall into step, and all their programs would share one batch. */
const PAUSE_MS_MAX = 20
const LIMITER = `local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end
  return count`

interface Load {
  key(client: number): string
  command(key: string, client: number, call: number): Argv
}

const set: Load = { key: (client) => `string-${client}`, command: (key, _, call) => ['SET', key, call] }
const programs: Readonly<Record<string, Load>> = {
  HSET: { key: (client) => `hash-${client}`, command: (key, _, call) => ['HSET', key, 'field', call] },
  'a script': { key: (client) => `limit-${client}`, command: (key) => evalOf(LIMITER, [key]) },
  'ZADD to one key': { key: () => 'board', command: (key, client, call) => ['ZADD', key, call, client] },
}

describe.each([
  ['cluster', 0],
  ['plain', 16],
] as const)('at the %s port', (port, database) => {
  const tenant = { ...defaultTenant, database }
  const random = new SeededRandom(propertySeed(1), 'pauses')
  let near: NearWorld
  let ports: SimulatedPorts
  let setAloneMs: number

  beforeAll(async () => {
    near = await NearWorld.start({ seed: propertySeed(1), shards: 2 })
    await near.until(() => near.cluster.slotsOwned() === limits.slots)
    const names = near.cluster.machines.map(({ name }) => name)
    const delaysFrom = (from: string) =>
      Object.fromEntries(names.map((to) => [to, to === from ? 0 : ROUND_TRIP_MS / 2]))
    near.world.linkDelays = Object.fromEntries(names.map((from) => [from, delaysFrom(from)]))
    ports = new SimulatedPorts(near.world, near.cluster)
    setAloneMs = await near.wait(medianMs(set, CLIENTS))
  })

  /** A client calls the node that leads its key, so that every call takes one round trip. */
  function leaderOf(key: string): string {
    const slot = slotOf(Buffer.from(nativeKeyOf(tenant, key)))
    const owner = near.cluster
      .leaders()
      .find(({ group, leader }) => near.cluster.machine(leader).slotOwner(group, slot)?.state === 'owned')
    return owner?.leader ?? expect.unreachable()
  }

  async function runClient(load: Load, client: number): Promise<number[]> {
    const { time, process } = near.world
    const key = load.key(client)
    const connection = new PortConnection(ports, leaderOf(key), {
      port,
      token: null,
      database: 0,
      isPipelined: false,
    })
    const latenciesMs: number[] = []
    for (let call = 0; call < WARM_UP_CALLS + CALLS; call += 1) {
      // The last call of the warm-up spreads the clients over a whole round trip.
      const pauseMs = random.between(0, call === WARM_UP_CALLS - 1 ? ROUND_TRIP_MS : PAUSE_MS_MAX)
      await new Promise<void>((resolve) => void process.schedule(pauseMs, 'pause', resolve))
      const startedAt = time.nowMs
      const replies = await connection.send([load.command(key, client, call)])
      expect(replies.filter(isError)).toEqual([])
      latenciesMs.push(time.nowMs - startedAt)
    }
    connection.close()
    return latenciesMs.slice(WARM_UP_CALLS)
  }

  async function medianMs(load: Load, clients: number): Promise<number> {
    const all = await Promise.all(Array.from({ length: clients }, (_, client) => runClient(load, client)))
    const sorted = all.flat().toSorted((one, other) => one - other)
    return sorted[Math.floor(sorted.length / 2)] ?? NaN
  }

  it('SET takes about one round trip', () => {
    expect(setAloneMs).toBeGreaterThan(ROUND_TRIP_MS)
    expect(setAloneMs).toBeLessThan(1.25 * ROUND_TRIP_MS)
  })

  it.each(Object.entries(programs))('%s takes at most 1.15 times as long as SET', async (_, load) => {
    expect(await near.wait(medianMs(load, CLIENTS))).toBeLessThanOrEqual(1.15 * setAloneMs)
  })

  it.each(Object.entries(programs))('SET beside %s is as quick as alone', async (_, load) => {
    const [besideMs] = await near.wait(Promise.all([medianMs(set, CLIENTS), medianMs(load, CLIENTS)]))
    expect(besideMs).toBeLessThanOrEqual(1.05 * setAloneMs)
  })
})
