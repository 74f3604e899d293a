// The last copy of a shard, or of the meta group, has an old state, and slots have moved since: each of them has one owner again, and never
// two.
import { limits, slotOf } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { Dice } from '../../support/dice.ts'
import type { Machine } from '../../support/machine.ts'
import { hosts } from '../../support/members.ts'
import { recoverAll } from '../../support/recovery.ts'
import { valueIn } from '../../support/test-client.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

/** For a long run: RECOVERY_SEEDS=100. */
const SEEDS = Number(process.env['RECOVERY_SEEDS'] ?? 3)
const FIRST = Number(process.env['RECOVERY_SEED'] ?? 1)
/** With this seed, the meta group's leader crashes just before the moves are ordered. */
const LEADERLESS_SEED = 461_336_150

const settings = { replaceAfterMs: 0 }

class World extends TestCluster {
  get shards(): number[] {
    return Array.from({ length: this.options.shards }, (_, at) => at + 1)
  }

  slotsOf(group: number): number {
    return this.leader(group)?.shard(group)?.slots ?? -1
  }

  /** Orders a move, and waits until so many slots are there. */
  async move(from: number, to: number, slots: number): Promise<void> {
    const before = this.slotsOf(to)
    await this.order(from, to, slots)
    expect(await this.time.run(30_000, () => this.slotsOf(to) === before + slots, 50)).toBe(true)
  }

  /** Waits for the meta group's leader first, because the previous one may have crashed less than an election timeout ago. */
  async order(from: number, to: number, slots: number): Promise<void> {
    const { node } = this.leader(0) ?? (await this.served(0))
    if (node == null) throw new Error('nobody leads the meta group')
    const change = { shards: { do: 'move' as const, from, to, slots } }
    expect(await this.wait(node.operate({ do: 'change', change }))).toMatchObject({ ok: true })
  }

  /** Waits until no move is open for a second. Orders for a shard that is lost stand for ever. */
  async settledPolls(): Promise<void> {
    for (let left = 400, idle = 0; left > 0 && idle < 10; left -= 1) {
      const node = this.leader(0)?.node
      if (node == null) throw new Error('nobody leads the meta group')
      const answer = await this.wait(node.operate({ do: 'view' }))
      idle = answer.ok && answer.view?.slots?.underWay.length === 0 ? idle + 1 : 0
      await this.run(100)
    }
  }

  /** Returns how many slots have how many owners. */
  owners(): Map<number, number> {
    const nodes = this.shards.map((group) => [group, this.leader(group)?.node] as const)
    const counts = new Map<number, number>()
    for (let slot = 0; slot < limits.slots; slot += 1) {
      const owners = nodes.filter(([group, node]) => node?.slotOwner(group, slot)?.state === 'owned').length
      counts.set(owners, (counts.get(owners) ?? 0) + 1)
    }
    return counts
  }

  /** Waits until each slot has one owner. None ever has two. */
  async allServed(): Promise<void> {
    for (let left = 600; left > 0; left -= 1) {
      const owners = this.owners()
      expect([...owners.keys()].every((count) => count <= 1)).toBe(true)
      if (owners.get(1) === limits.slots) return
      await this.run(50)
    }
    throw new Error(
      `slots by their number of owners: ${JSON.stringify([...this.owners()])}\n${this.describe()}`,
    )
  }

  /** Returns the slots that nodes have named as lost. */
  named(): Set<number> {
    const strings = this.machines.flatMap((machine) =>
      machine.saw('slots_lost').map(({ which }) => String(which)),
    )
    const slots = new Set<number>()
    for (const range of strings.flatMap((text) => text.split(', '))) {
      const [first = 0, last = first] = range.split('-').map(Number)
      for (let slot = first; slot <= last; slot += 1) slots.add(slot)
    }
    return slots
  }

  /** Writes keys of the shard, and returns them. */
  async filled(group: number): Promise<string[]> {
    const client = await this.client(this.leader(group)?.name ?? '')
    await this.wait(client.open(group))
    const slots = client.maps.at(-1)?.map?.slots ?? new Uint32Array(0)
    const keys = Array.from({ length: 400 }, (_, at) => `key ${at}`).filter(
      (key) => slots[slotAt(key)] === group,
    )
    const value = { type: 'bytes', bytes: bytes('1') } as const
    const set = {
      op: 'set',
      notAfter: client.notAfter(),
      value,
      condition: { type: 'always' },
      ttl: 0,
    } as const
    const reply = await this.wait(
      client.commands(
        (first) => keys.map((key, at) => ({ ...set, sequence: first + at, key: bytes(key) })),
        group,
      ),
    )
    expect(reply.type).toBe('answers')
    return keys
  }

  /** Returns those of the keys that no shard has. */
  async missing(keys: readonly string[]): Promise<string[]> {
    const missing: string[] = []
    for (const group of this.shards) {
      const leader = this.leader(group)
      const own = keys.filter((key) => leader?.node?.slotOwner(group, slotAt(key))?.state === 'owned')
      if (own.length === 0) continue
      const client = await this.client(leader?.name ?? '')
      const section = { group, keys: own.map(bytes) }
      const reply = await this.wait(client.request((requestId) => ({ type: 'read', requestId, section })))
      missing.push(...own.filter((_, at) => valueIn(reply, at) !== '1'))
    }
    return missing
  }
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const slotAt = (key: string): number => slotOf(bytes(key))

/** Ends these machines for good, and all others for now. Returns the first. */
function lose(world: World, machines: readonly Machine[]): readonly Machine[] {
  for (const machine of world.machines) if (machine.process.alive) machine.crash({ powerLoss: true })
  return machines
}

it.each([
  ['gone to', 1, 2],
  ['come from', 2, 1],
])(
  'a recovered shard that missed that slots have %s another shard loses keys only in slots reported as lost',
  async (_, from, to) => {
    const world = new World({ names: ['n1', 'n2', 'n3', 'n4', 'n5'], shards: 2, settings })
    await world.formed()
    await world.move(1, 2, 10)
    const keys = await world.filled(from)
    const [last, ...others] = hosts(world, 1)
    last?.crash({ powerLoss: false })
    await world.run(1_000)
    await world.move(from, to, 4_000)
    const [before1, before2] = [world.slotsOf(1), world.slotsOf(2)]
    expect(await recoverAll(world, lose(world, others))).toContain(1)
    await world.allServed()
    expect([world.slotsOf(1), world.slotsOf(2)]).toEqual([before1, before2])
    const missing = await world.missing(keys)
    const named = world.named()
    expect(missing.filter((key) => !named.has(slotAt(key)))).toEqual([])
    // What has gone is where it went. What has come is lost with those that it came to, as far as its source has deleted it.
    expect(missing.length > 0).toBe(to === 1)
    expect(named.size > 0).toBe(to === 1)
    await world.move(to, from, 500)
    await world.allServed()
  },
)

it.each([...new Set([LEADERLESS_SEED, ...Array.from({ length: SEEDS }, (_, at) => FIRST + at)])])(
  'after most nodes and the meta group are lost during slot moves, a recovery serves all slots again (seed %d)',
  async (seed) => {
    const names = ['n1', 'n2', 'n3', 'n4', 'n5']
    const world = new World({ names, shards: 4, seed, settings })
    const dice = new Dice(seed)
    await world.formed()
    await world.move(1, 2, 10)
    const keys = await world.filled(1)
    const places = world.machines.map((machine) => ({ machine, place: dice.below(1_000_000) }))
    const shuffled = places.toSorted((left, right) => left.place - right.place)
    const [old, young, ...gone] = shuffled.map(({ machine }) => machine)
    old?.crash({ powerLoss: false })
    await world.run(dice.between(0, 2_000))
    await world.order(1, 3, 700)
    await world.order(2, 1, 2_000)
    await world.run(dice.between(0, 1_500))
    // What this one lacks is less.
    if (dice.chance(0.5)) young?.crash({ powerLoss: true })
    await world.run(dice.between(0, 500))
    expect(await recoverAll(world, lose(world, gone))).toContain(0)
    await world.allServed()
    await world.settledPolls()
    const missing = await world.missing(keys)
    const named = world.named()
    expect(missing.filter((key) => !named.has(slotAt(key)))).toEqual([])
    // Nothing may be left of some shards. Their slots are spread over the others, and named.
    const [from, to = from] = world.shards.filter((group) => world.slotsOf(group) >= 100)
    if (from === undefined || to === undefined) throw new Error('no shard is left')
    if (from !== to) await world.order(from, to, 100)
    await world.settledPolls()
    await world.allServed()
  },
)
