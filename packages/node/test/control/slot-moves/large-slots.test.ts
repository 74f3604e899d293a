// A single slot moves by its changes, so its freeze does not depend on its size.
import { pageKey, slotOf } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import {
  IncrementalCopy,
  type IncrementalCopyDeps,
} from '../../../src/control/slot-moves/incremental-copy.ts'
import { answerTarget, refused } from '../../../src/control/slot-moves/source.ts'
import { MovingWorld } from '../../support/moving-world.ts'
import type { SimulatedGroup, SimulatedReplica } from '../../support/simulated-group.ts'

const keyOf = (name: string | number): Uint8Array => new TextEncoder().encode(`{0}${name}`)
const slot = slotOf(keyOf(''))

interface Scene {
  readonly world: MovingWorld
  readonly source: SimulatedGroup
  readonly leader: SimulatedReplica
  readonly to: number
}

/** Fills a slot. The two shards are led by different nodes, so `world.requests` has all requests. */
async function filled(seed = 1): Promise<Scene> {
  const world = new MovingWorld({ seed })
  await world.time.run(100)
  for (let at = 0; at < 30; at += 1) world.write(keyOf(at), 'incr')
  await world.time.run(200)
  const source = world.group(world.owners.get(slot) ?? 0)
  const to = 3 - source.id
  world.group(to).elect(1)
  await world.time.run(1_500)
  if (source.leader === null) throw new Error('the source has no leader')
  return { world, source, leader: source.leader, to }
}

/** Moves the slot while keys are written, deleted and swept. Returns the types of the requests for rows during the freeze. */
async function moveUnderWrites({ world, source, to }: Scene): Promise<Set<string>> {
  const { dice, time } = world
  world.move(source.id, to, [slot])
  while (source.state.slotOwner(slot).state === 'owned' && time.nowMs < 5_000) {
    world.write(keyOf(dice.below(60)), dice.pick(['incr', 'set', 'del']))
    world.write(keyOf(`brief${dice.below(9)}`), 'set', 5)
    source.write({ kind: 'sweep', group: source.id, limit: 5 })
    await time.run(5)
  }
  await time.run(3_000, () => world.isSettled)
  expect(world.flaws()).toEqual([])
  expect(world.owners.get(slot)).toBe(to)
  return new Set(world.requests.filter((one) => 'isFrozen' in one && one.isFrozen).map(({ type }) => type))
}

describe('slot moves under load', () => {
  it.each([1, 2, 3, 4, 5])(
    'a slot that moves under writes transfers only its last changes while it is frozen (seed %i)',
    async (seed) => {
      const scene = await filled(seed)
      expect(scene.leader.dirtyKeys.isTracking).toBe(false)
      expect(await moveUnderWrites(scene)).toEqual(new Set(['changes']))
      expect(scene.leader.dirtyKeys.isTracking).toBe(false)
    },
  )

  it.each([
    ['stage', ['changes']],
    ['freeze', ['changes', 'entries']],
  ])('a slot still arrives if the source gets a new leader at the first %s step', async (at, requests) => {
    const scene = await filled()
    scene.world.committedHook = (step) => {
      if (step !== at) return
      scene.world.committedHook = () => {}
      scene.leader.stopLeading()
      scene.source.elect(2)
    }
    expect(await moveUnderWrites(scene)).toEqual(new Set(requests))
  })

  it('the target shard falls back to comparing entries if the source missed a change', async () => {
    const scene = await filled()
    scene.leader.dirtyKeys.applied = () => {}
    expect(await moveUnderWrites(scene)).toEqual(new Set(['changes', 'entries']))
  })
})

describe('the source', () => {
  const request = { type: 'changes', move: 11, isFrozen: false, slot, since: null } as const

  it('the source shard lists each changed key once, in order of last change, even if tracking is started twice', async () => {
    const { world, leader } = await filled()
    const since = leader.state.lastVersion
    await answerTarget(leader, request)
    // The world sends a tenth of the writes to the wrong shard.
    for (const name of 'aaabbbaaa') world.write(keyOf(name), 'incr')
    await world.time.run(100)
    await answerTarget(leader, request)
    const [first, ...more] = leader.dirtyKeys.after(request, since, 1)?.first ?? []
    expect([first?.key, more]).toEqual([keyOf('b'), []])
    const rest = leader.dirtyKeys.after(request, first?.version ?? 0, Infinity)
    expect(rest).toMatchObject({ first: [{ key: keyOf('a') }], totalBytes: first?.bytes })
  })

  it("the source's changes include the pages of collections, and come about 1 MiB at a time", async () => {
    const { world, source, leader } = await filled()
    const since = leader.state.lastVersion
    await answerTarget(leader, request)
    const keys = [pageKey(slot, new Uint8Array(8), 1), keyOf('head'), pageKey(slot, new Uint8Array(8), 2)]
    const value = { type: 'bytes', bytes: new Uint8Array(600_000) } as const
    const effects = keys.map((key) => ({ op: 'put', key, value, expiresAt: 0, pinned: true }) as const)
    const result = { type: 'program', status: 'replied', reply: new Uint8Array(0) } as const
    const programs = [{ attempt: null, slot, result, effects }]
    source.write({ kind: 'effects', group: source.id, base: source.state.appliedIndex, programs })
    await world.time.run(100)
    // The rows must come from the store.
    leader.box.checkpoint()
    const pageAfter = async (version: number): Promise<unknown> => {
      const answer = await world.time.until(answerTarget(leader, { ...request, since: version }))
      return (
        answer.type === 'changes' && [answer.entries.map((one) => one.version - since), answer.bytesLeft > 0]
      )
    }
    expect(await pageAfter(since)).toEqual([[1, 2], true])
    expect(await pageAfter(since + 2)).toEqual([[3], false])
  })

  it('the source shard refuses to list changes from before it began tracking, or from before its state was replaced', async () => {
    const { leader } = await filled()
    const since = leader.state.lastVersion
    await answerTarget(leader, request)
    expect(await answerTarget(leader, { ...request, since: since - 1 })).toEqual(refused('NOT_HERE'))
    expect(await answerTarget(leader, { ...request, since })).toMatchObject({ bytesLeft: 0 })
    leader.box.restart()
    expect(await answerTarget(leader, { ...request, since })).toEqual(refused('NOT_HERE'))
  })

  it('the source shard stops tracking when the move is undone, and a late request does not restart the tracking', async () => {
    const { world, leader } = await filled()
    await answerTarget(leader, request)
    void answerTarget(leader, { type: 'thaw', move: 11, slots: [slot] })
    await world.time.run(100)
    expect(await answerTarget(leader, request)).toEqual(refused('NOT_HERE'))
    expect(leader.dirtyKeys.isTracking).toBe(false)
  })
})

describe('the target', () => {
  it.each([
    [
      'the target keeps copying changes before the freeze while the backlog shrinks',
      [64, 32, 16, 8, 4, 2, 0, 9],
      7,
    ],
    [
      'the target moves on to the freeze if clients write as fast as it copies',
      [64, 64, 64, 64, 64, 64, 0],
      4,
    ],
  ])('%s', async (_, backlog, pages) => {
    let version = 0
    const changes: IncrementalCopyDeps['changes'] = async (__, since) => {
      if (since !== null) version += 1
      const bytesLeft = backlog[version - 1] ?? 0
      return { type: 'changes', entries: [], absent: [], version, lastVersion: version + 1, bytesLeft }
    }
    // The first page times out once, which must not end the copy.
    const firstCopy = [null, { entries: [], next: null }]
    const target = { state: { slotContent: () => ({ count: 0 }) } }
    const deps = { target, changes, entries: async () => firstCopy.shift(), mayRetry: () => true }
    expect(await new IncrementalCopy(slot).beforeFreeze(deps as unknown as IncrementalCopyDeps)).toBe(true)
    expect(version).toBe(pages)
  })
})
