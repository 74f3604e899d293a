// A bounded cluster of real nodes: what is evicted, what is refused, and that nothing is lost without a report.
import {
  type ClientReply,
  type Command,
  encodeSection,
  limits,
  type OperationAnswer,
} from '@quorate/protocol'
import type { Removal } from '@quorate/state-machine'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { codeOf, type TestClient, valueIn, written } from '../support/test-client.ts'

const LIMIT = 20_000
const CEILING = LIMIT * 1.25
const VALUE_BYTES = 100
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const textOf = (key: Uint8Array): string => new TextDecoder().decode(key)

interface World {
  readonly cluster: TestCluster
  /** `key#version` of every entry that any replica reported as evicted. */
  readonly evicted: Set<string>
  readonly removals: Removal[]
  /** The newest acknowledged version, by key. */
  readonly acknowledged: Map<string, number>
  /** Checks every replica: none is ever above the ceiling. */
  readonly watch: () => void
}

async function started(maxBytes = LIMIT): Promise<World & { readonly client: TestClient }> {
  const cluster = new TestCluster()
  const removals: Removal[] = []
  const evicted = new Set<string>()
  cluster.start({
    maxBytes,
    removed: (_, some) => {
      removals.push(...some)
      for (const { cause, key, removedVersion } of some)
        if (cause === 'evicted') evicted.add(`${textOf(key)}#${removedVersion}`)
    },
  })
  const watch = (): void => {
    for (const machine of cluster.machines)
      expect(machine.shard(1)?.bytes ?? 0).toBeLessThanOrEqual(maxBytes * 1.25)
  }
  const leader = await cluster.served()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  return { cluster, removals, evicted, acknowledged: new Map(), watch, client }
}

/**
 * Writes keys, many at once, and notes what was acknowledged. Tries refused writes again, 200 times at most. Returns the number
 * of refusals.
 */
async function flood(
  { cluster, acknowledged, watch }: World,
  client: TestClient,
  names: readonly string[],
): Promise<number> {
  let refusals = 0
  const open = new Set<Promise<void>>()
  const send = async (batch: readonly string[]): Promise<void> => {
    for (let attempt = 0; attempt < 200; attempt += 1) {
      const reply = await client.commands((sequence) => batch.map((name, at) => set(name, sequence + at)))
      if (reply.type === 'answers') return note(reply, batch, acknowledged)
      if (reply.type === 'open') return
      refusals += 1
      await cluster.sleep(2)
    }
  }
  for (let at = 0; at < names.length; at += 5) {
    const sent: Promise<void> = send(names.slice(at, at + 5)).finally(() => open.delete(sent))
    open.add(sent)
    if (open.size < 16) continue
    await cluster.until('one of the batches ends', () => open.size < 16)
    watch()
  }
  for (let left = 0; left < 4_000 && open.size > 0; left += 1) {
    await cluster.run(5)
    watch()
  }
  return refusals
}

function set(name: string, sequence: number, options: { readonly evict?: false } = {}): Command {
  return {
    op: 'set',
    sequence,
    notAfter: Number.MAX_SAFE_INTEGER,
    key: bytes(name),
    value: { type: 'bytes', bytes: new Uint8Array(VALUE_BYTES).fill(97) },
    condition: { type: 'always' },
    ttl: 0,
    ...options,
  }
}

function note(
  reply: Extract<ClientReply, { type: 'answers' }>,
  batch: readonly string[],
  acknowledged: Map<string, number>,
): void {
  for (const [at, name] of batch.entries()) {
    const answer = reply.answers[at]
    if (answer?.type !== 'applied' || answer.result.type !== 'written')
      throw new Error(JSON.stringify(answer))
    acknowledged.set(name, Math.max(acknowledged.get(name) ?? 0, answer.result.version))
  }
}

/** Checks rule 23: an acknowledged value is there, or its eviction was reported. Returns how many are there. */
async function nothingIsLost({ cluster, acknowledged, evicted }: World): Promise<number> {
  const reader = await cluster.client((await cluster.served()).name)
  const lost: string[] = []
  let found = 0
  for (const [name, version] of acknowledged) {
    const there = valueIn(await cluster.wait(reader.get(name))) !== null
    if (there) found += 1
    else if (!evicted.has(`${name}#${version}`)) lost.push(`${name}#${version}`)
  }
  expect(lost).toEqual([])
  return found
}

const named = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, at) => `key-${String(from + at).padStart(6, '0')}`)

describe('a bounded shard', () => {
  it('rule 23: a bounded shard evicts to stay within 1.25 times its limit, and every replica reports each eviction', async () => {
    const world = await started()
    const { cluster, client, removals, evicted } = world
    await flood(world, client, named(1_000))
    await cluster.until('what was too much has gone', () =>
      cluster.machines.every((machine) => (machine.shard(1)?.bytes ?? Infinity) <= LIMIT),
    )
    await cluster.converged()
    const status = cluster.machines.map((machine) => machine.shard(1))
    for (const shard of status) {
      expect(shard?.bytesMax).toBe(LIMIT)
      expect(shard?.bytes).toBeLessThanOrEqual(LIMIT)
      expect(shard?.bytes).toBeGreaterThan(LIMIT / 2)
      expect(shard?.evictions).toBe(evicted.size)
      expect(shard?.keys).toBe(1_000 - evicted.size)
    }
    expect(world.acknowledged.size).toBe(1_000)
    expect(removals).toHaveLength(3 * evicted.size)
    expect(await nothingIsLost(world)).toBe(1_000 - evicted.size)
    const leader = await cluster.served()
    expect(leader.shard(1)).toMatchObject({ hits: 1_000 - evicted.size, misses: evicted.size })
  })

  it('a shard shrinks to a lowered limit under load, a new leader keeps that limit, and a raised limit applies at once', async () => {
    const world = await started(8 * LIMIT)
    const { cluster, client } = world
    await flood(world, client, named(800))
    const change = async (maxBytes: number): Promise<OperationAnswer> => {
      const { node } = await cluster.served()
      if (node === null) throw new Error('unreachable')
      return cluster.wait(node.operate({ do: 'change', change: { maxBytes } }), 60_000)
    }
    const answer = await change(LIMIT)
    expect(answer).toMatchObject({ ok: true, view: { maxBytes: LIMIT } })
    const before = world.evicted.size
    expect(await flood(world, client, named(100, 800))).toBe(0)
    const withinLimit = (): boolean =>
      cluster.machines.every((machine) => (machine.shard(1)?.bytes ?? Infinity) <= LIMIT)
    await cluster.until('what is too much has gone', withinLimit)
    expect(world.evicted.size - before).toBeGreaterThan(500)
    await nothingIsLost(world)
    const leader = await cluster.served()
    leader.crash({ powerLoss: true })
    leader.start()
    const next = await cluster.served()
    await cluster.until('it knows the limit', () => next.shard(1)?.bytesMax === LIMIT)
    expect(await change(8 * LIMIT)).toMatchObject({ ok: true, view: { forecast: { bytes: 0 } } })
    const { size } = world.evicted
    const again = await cluster.client((await cluster.served()).name)
    await cluster.wait(again.open())
    await flood(world, again, named(300, 1_000))
    expect(world.evicted.size).toBe(size)
  })

  it('a shard shrinks to a lowered limit without refusing writes, even under a heavy write load', async () => {
    const world = await started(80 * LIMIT)
    const { cluster, client } = world
    await flood(world, client, named(6_000))
    const { node } = await cluster.served()
    const changed = node?.operate({ do: 'change', change: { maxBytes: 40 * LIMIT } })
    expect(await cluster.wait(changed ?? Promise.reject(new Error('it does not run')))).toMatchObject({
      ok: true,
    })
    let refusals = 0
    const largest = (): number => Math.max(...cluster.machines.map((one) => one.shard(1)?.bytes ?? Infinity))
    const before = largest()
    expect(before).toBeGreaterThan(1.2 * 40 * LIMIT)
    // Five thousand a second, of which an eviction for each pause would remove half.
    for (let batch = 0; batch < 400 && largest() > 40 * LIMIT; batch += 1) {
      refusals += await flood(world, client, named(50, 10_000 + 50 * batch))
      await cluster.run(5)
    }
    expect({ refusals, isSmaller: largest() <= 40 * LIMIT }).toEqual({ refusals: 0, isSmaller: true })
  })

  it('a frequently read key is not evicted while other keys are', async () => {
    const world = await started()
    const { cluster, client } = world
    await flood(world, client, ['wanted'])
    for (let round = 0; round < 40; round += 1) {
      expect(valueIn(await cluster.wait(client.get('wanted')))).not.toBeNull()
      await flood(world, client, named(25, round * 25))
    }
    expect(world.evicted.size).toBeGreaterThan(800)
  })

  it('entries with evict: false are never evicted, and are refused beyond a tenth of the limit', async () => {
    const world = await started()
    const { cluster, client } = world
    const pin = (name: string): Promise<ClientReply> =>
      cluster.wait(client.commands((sequence) => [set(name, sequence, { evict: false })]))
    let pinned = 0
    while (pinned < 100 && written(await pin(`lock-${pinned}`))) pinned += 1
    expect(pinned).toBeGreaterThan(5)
    expect(codeOf(await pin('one-more'))).toBe('refused OVERLOADED')
    const leader = await cluster.served()
    expect(leader.shard(1)?.pinnedBytes).toBeLessThanOrEqual(LIMIT / 10)
    await flood(world, client, named(500))
    for (let at = 0; at < pinned; at += 1)
      expect(valueIn(await cluster.wait(client.get(`lock-${at}`)))).not.toBeNull()
    // A delete is always admitted, and then there is room again.
    expect(written(await cluster.wait(client.del('lock-0')))).toBe(true)
    expect(written(await pin('one-more'))).toBe(true)
  })

  it('a shard evicts to make room for a large write, and keeps refusing only a write that can never fit', async () => {
    const world = await started()
    const { cluster, client } = world
    await flood(world, client, named(200))
    const large = (size: number): Promise<ClientReply> =>
      cluster.wait(client.set('large', new Uint8Array(size)))
    let reply = await large(15_000)
    for (let attempt = 0; attempt < 50 && codeOf(reply) === 'refused OVERLOADED'; attempt += 1) {
      await cluster.run(20)
      reply = await large(15_000)
    }
    expect(written(reply)).toBe(true)
    world.watch()
    expect(codeOf(await large(CEILING))).toBe('refused OVERLOADED')
    expect((await cluster.served()).node?.measures()?.overloads.eviction).toBeGreaterThan(0)
    await cluster.run(500)
    expect((await cluster.served()).shard(1)?.keys).toBeGreaterThan(10)
  })
})

describe('the limit', () => {
  it('a node refuses a maxBytes that leaves a shard too small for the largest write', () => {
    const start = (maxBytes: number): void => {
      const settings = { shardBytesMin: limits.shardBytesMin }
      const cluster = new TestCluster({ names: ['n1'], shards: 2, settings })
      cluster.start({ maxBytes })
    }
    for (const maxBytes of [2 * limits.shardBytesMin - 1, 1, -1, Number.NaN])
      expect(() => start(maxBytes), String(maxBytes)).toThrow(RangeError)
    start(2 * limits.shardBytesMin)
    start(0)
  })

  it('the limit holds across leader changes during a flood of writes, and no acknowledged write is lost', async () => {
    const world = await started()
    const { cluster } = world
    let { client } = world
    for (let round = 0; round < 4; round += 1) {
      const leader = await cluster.served()
      client = await cluster.client(leader.name)
      await cluster.wait(client.open())
      const writing = flood(world, client, named(300, round * 300))
      await cluster.run(40)
      leader.crash({ powerLoss: round % 2 === 0 })
      await cluster.run(1_500)
      leader.start({
        removed: (_, some) => {
          for (const { key, removedVersion } of some) world.evicted.add(`${textOf(key)}#${removedVersion}`)
        },
      })
      void writing.catch(() => {})
      await cluster.served()
      world.watch()
    }
    const last = await cluster.served()
    client = await cluster.client(last.name)
    await cluster.wait(client.open())
    await flood(world, client, named(300, 5_000))
    await cluster.converged()
    world.watch()
    expect(await nothingIsLost(world)).toBeGreaterThan(20)
    expect(last.shard(1)?.evictions).toBeGreaterThan(100)
  })

  it('a follower that got the shard from a snapshot enforces the limit when it becomes leader', async () => {
    const world = await started()
    const { cluster, client } = world
    const pinned = await cluster.wait(
      client.commands((sequence) => [set('pinned', sequence, { evict: false })]),
    )
    expect(written(pinned)).toBe(true)
    const [away] = cluster.followers()
    if (away === undefined) throw new Error('a follower')
    away.crash({ powerLoss: false })
    await flood(world, client, named(1_600))
    await cluster.until('the log was compacted', () => (cluster.leader()?.shard(1)?.firstIndex ?? 0) > 100)
    away.start({ removed: (_, some) => world.removals.push(...some) })
    await cluster.converged()
    expect(away.shard(1)?.snapshotsInstalled).toBe(1)
    await cluster.until('it leads', () => {
      const leader = cluster.leader()
      if (leader !== null && leader !== away) leader.node?.transferLeadership(1)
      return leader === away
    })
    const next = await cluster.client(away.name)
    await cluster.wait(next.open())
    await flood(world, next, named(500, 5_000))
    world.watch()
    expect(away.shard(1)?.evictions).toBeGreaterThan(300)
    expect(valueIn(await cluster.wait(next.get('pinned')))).not.toBeNull()
    expect(await nothingIsLost(world)).toBeGreaterThan(50)
    await cluster.converged()
  })

  it('after all nodes restart, the limit is enforced by evicting entries that are only in the store', async () => {
    const world = await started()
    const { cluster, client } = world
    await flood(world, client, named(150))
    await cluster.until('a checkpoint has it all', () =>
      cluster.machines.every((machine) => {
        const shard = machine.shard(1)
        return shard !== null && shard.checkpointIndex === shard.appliedIndex
      }),
    )
    for (const machine of cluster.machines) machine.crash({ powerLoss: true })
    for (const machine of cluster.machines)
      machine.start({
        memory: 1,
        removed: (_, some) => {
          for (const { key, removedVersion } of some) world.evicted.add(`${textOf(key)}#${removedVersion}`)
        },
      })
    const leader = await cluster.served()
    expect(leader.shard(1)?.bytesMax).toBe(LIMIT)
    const before = leader.shard(1)?.evictions ?? 0
    const next = await cluster.client(leader.name)
    await cluster.wait(next.open())
    await flood(world, next, named(60, 1_000))
    expect(leader.shard(1)?.evictions).toBeGreaterThan(before)
    // Nothing has been read, so the small queue holds the newest entries, and evicts the ones before them.
    expect([...world.evicted].filter((name) => name < 'key-001000').length).toBeGreaterThan(before)
    for (const name of named(5, 1_055)) expect(valueIn(await cluster.wait(next.get(name)))).not.toBeNull()
    await nothingIsLost(world)
  })
})

describe('a client', () => {
  it('an evict section from a client is refused', async () => {
    const { cluster, client, acknowledged, ...world } = await started()
    await flood({ cluster, acknowledged, ...world }, client, ['k'])
    const victims = [{ key: bytes('k'), version: acknowledged.get('k') ?? 0 }]
    const reply = await cluster.wait(client.write(encodeSection({ kind: 'evict', group: 1, victims })))
    expect(codeOf(reply)).toBe('refused BAD_FRAME')
    expect(valueIn(await cluster.wait(client.get('k')))).not.toBeNull()
  })
})
