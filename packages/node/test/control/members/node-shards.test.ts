// Shards come and go in a running cluster: operators ask, the leader of the meta group opens and retires them, and the slots follow with all
// that is in them.
import { type ClusterView, type PlanChange, type ShardMap, slotOf } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { type TestClient, valueIn, written } from '../../support/test-client.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

type ShardChange = NonNullable<PlanChange['shards']>

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text))
const KEYS = Array.from({ length: 120 }, (_, at) => `key ${at}`)

class Growing extends TestCluster {
  constructor(seed: number) {
    super({ shards: 2, seed })
  }

  get map(): ShardMap {
    const client = this.#client
    if (client === null) throw new Error('no client yet')
    return client.maps.at(-1)?.map as ShardMap
  }

  #client: TestClient | null = null

  async begun(): Promise<this> {
    await this.formed({ allowAdmin: true })
    await this.polled()
    for (const group of [1, 2]) {
      const client = await this.client((await this.served(group)).name)
      await this.wait(client.open(group))
      const own = KEYS.filter((key) => this.ownerOf(key) === group)
      const reply = client.commands(
        (sequence) =>
          own.map((key, at) => ({
            op: 'set' as const,
            sequence: sequence + at,
            notAfter: client.notAfter(),
            key: bytes(key),
            value: { type: 'bytes' as const, bytes: bytes(`value of ${key}`) },
            condition: { type: 'always' as const },
            ttl: 0,
          })),
        group,
      )
      expect(written(await this.wait(reply))).toBe(true)
    }
    return this
  }

  ownerOf(key: string): number {
    return this.map.slots[slotOf(bytes(key))] ?? 0
  }

  /** Asks anew, as the welcome of a new client has the newest map. */
  async polled(): Promise<void> {
    this.#client = await this.client((await this.served(0)).name)
  }

  /** Asks for a change, or for a view, until somebody answers; changes are safe to repeat here. */
  async view(shards?: ShardChange): Promise<ClusterView> {
    const change = { movesAtOnce: 2, ...(shards === undefined ? {} : { shards }) }
    for (;;) {
      const client = await this.client((await this.served(0)).name)
      const operation = shards === undefined ? ({ do: 'view' } as const) : ({ do: 'change', change } as const)
      const answer = await this.wait(client.operate(operation), 60_000)
      if (answer.ok && answer.view !== null) return answer.view
      if (!answer.ok && !['NO_LEADER', 'UNKNOWN'].includes(answer.code))
        throw new Error(JSON.stringify(answer))
    }
  }

  /** Resolves when every slot is where it shall be, and nothing is left of the moves. */
  async settled(): Promise<void> {
    const began = this.time.nowMs
    for (;;) {
      const { slots } = await this.view()
      if (slots === undefined || slots.left + slots.underWay.length === 0) return this.polled()
      if (this.time.nowMs - began > 120_000)
        throw new Error(`slots do not move: ${JSON.stringify(slots)}\n${this.describe()}`)
      await this.run(250)
    }
  }

  /** Reads all keys at the shards that have their slots. */
  async values(): Promise<(string | null)[]> {
    const values: (string | null)[] = []
    for (const key of KEYS) {
      const group = this.ownerOf(key)
      const client = await this.client((await this.served(group)).name)
      const reply = await this.wait(
        client.request((requestId) => ({ type: 'read', requestId, section: { group, keys: [bytes(key)] } })),
      )
      values.push(valueIn(reply))
    }
    return values
  }

  /** The groups that each node hosts. */
  get hosted(): string[] {
    return this.machines.map((machine) => {
      const groups = (machine.status()?.shards ?? []).map(({ group }) => group)
      return groups.toSorted((one, other) => one - other).join()
    })
  }
}

const all = KEYS.map((key) => `value of ${key}`)

describe('a shard', () => {
  it('every key keeps its value while shards are added, split, merged and removed', async () => {
    const cluster = await new Growing(1).begun()
    const { slots } = await cluster.view({ do: 'add' })
    expect(slots).toMatchObject({ left: 5_461, least: 5_461 })
    await cluster.settled()
    expect(new Set(cluster.map.slots)).toEqual(new Set([1, 2, 3]))
    expect(await cluster.values()).toEqual(all)
    await cluster.view({ do: 'split', shard: 3 })
    await cluster.settled()
    await cluster.view({ do: 'merge', shard: 1, into: 4 })
    await cluster.settled()
    expect(new Set(cluster.map.slots)).toEqual(new Set([2, 3, 4]))
    expect(await cluster.values()).toEqual(all)
    // Clients with open writes can still ask it.
    expect(cluster.hosted).toEqual(Array(3).fill('0,1,2,3,4'))
    await cluster.run(125_000)
    await cluster.until('the shard is retired everywhere', () =>
      cluster.hosted.every((groups) => groups === '0,2,3,4'),
    )
    expect(cluster.machines.flatMap((machine) => machine.saw('replica_condemned'))).toEqual([])
  })

  it.each([1, 2])(
    'every key keeps its value if leaders crash while a shard is added and removed (seed %d)',
    async (seed) => {
      const cluster = await new Growing(seed).begun()
      const crash = async (machine: Machine): Promise<void> => {
        machine.crash({ powerLoss: seed % 2 === 0 })
        await cluster.run(700)
        machine.start({ allowAdmin: true })
        await cluster.until('it is back', () => machine.started)
      }
      for (const change of [{ do: 'add' }, { do: 'remove', shard: 1 }] as const) {
        await cluster.view(change)
        for (const group of [0, 2, 0, 3]) {
          await cluster.run(40 * seed)
          const leader = cluster.leader(group)
          if (leader !== null) await crash(leader)
        }
        await cluster.settled()
        expect(await cluster.values()).toEqual(all)
      }
      expect(new Set(cluster.map.slots)).toEqual(new Set([2, 3]))
    },
  )
})
