// The barrier of a leader lets an answer leave only when no near cache contradicts it (rule 28).
import { limits, slotOf } from '@quorate/protocol'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { NearRequests, type NearRequestsDeps } from '../../../src/server/native/near-requests.ts'
import type { ReadRequest, Requester } from '../../../src/base/requests.ts'
import { HeldAnswers } from '../../../src/shard/near/held-answers.ts'
import { bytesOf, BarrierWorld, Outcome, type TestNear } from '../../support/barrier-world.ts'

const WAIT_MS = limits.nearWaitMs
const isGranted = ({ grant }: Outcome): boolean => grant?.keys[0] === true

/** Returns a leader whose mark is set, and a near cache that remembers these keys. */
function remembering(...keys: string[]): { world: BarrierWorld; near: TestNear } {
  const world = new BarrierWorld().lead()
  const near = world.near()
  world.applyEntry({ sets: keys })
  world.read('first', near)
  world.commit()
  for (const key of keys) expect(isGranted(world.read(key, near))).toBe(true)
  return { world, near }
}

/** Returns a follower whose shard has the mark, and has had the key "old" for long. */
async function following(): Promise<BarrierWorld> {
  const world = new BarrierWorld()
  world.state.isTracked = true
  world.applyEntry({ sets: ['old'] })
  await world.pass(2 * WAIT_MS)
  return world
}

/** Asks to freeze the slot of the key. `proposed` has the requester of the freeze once the barrier lets it into the log. */
function vacate({ barrier }: BarrierWorld, key: string): { outcome: Outcome; proposed: Requester[] } {
  const [outcome, proposed] = [new Outcome(), [] as Requester[]]
  barrier.drainSlots([slotOf(bytesOf(key))], outcome, (requester) => proposed.push(requester))
  return { outcome, proposed }
}

describe('answers', () => {
  test('a write, and a read of its value, wait until every near cache with that key has confirmed the invalidation', () => {
    const { world, near } = remembering('k', 'other')
    const second = world.near()
    world.read('k', second)
    const waiting = [world.write(['k']), world.read('k')]
    expect([world.read('other').is, world.write(['third']).is]).toEqual(['answered', 'answered'])
    near.confirm()
    expect(waiting.map(({ is }) => is)).toEqual(['waiting', 'waiting'])
    second.confirm()
    expect(waiting.map(({ is }) => is)).toEqual(['answered', 'answered'])
  })

  test('a key is invalidated when its write arrives, and is not granted again until the write is applied', () => {
    const { world, near } = remembering('k')
    const write = world.propose(['k'])
    expect(near.invalidated).toEqual(['k'])
    near.confirm()
    expect(isGranted(world.read('k', near))).toBe(false)
    world.commit()
    expect(write.is).toBe('answered')
    expect(isGranted(world.read('k', near))).toBe(true)
  })

  test('a key that is granted to a near cache while its write is in the log is invalidated when the write is applied', () => {
    const { world, near } = remembering()
    const write = world.propose(['k'])
    expect(isGranted(world.read('k', near))).toBe(true)
    world.commit()
    expect([near.invalidated, write.is]).toEqual([['k'], 'waiting'])
  })

  test('an answer that had to wait for an invalidation carries no near-cache grant', () => {
    const { world, near } = remembering('k')
    world.write(['k'])
    const read = world.read('k', world.near())
    world.write(['k'])
    near.confirm()
    expect(read).toMatchObject({ is: 'answered', grant: undefined })
  })

  test('an answer waits for the invalidations of other clients, but not for those sent to its own client', () => {
    const { world, near } = remembering('k')
    expect(world.write(['k'], near).is).toBe('answered')
    expect(world.read('k', world.near()).is).toBe('waiting')
    expect(isGranted(world.read('k', near))).toBe(true)
  })

  test('a confirmation does not end later invalidations, and confirming an unsent invalidation is refused', () => {
    const { world, near } = remembering('a', 'b')
    const writes = [world.write(['a']), world.write(['b'])]
    expect(near.client.confirm(3)).toBe(false)
    near.confirm(1)
    expect(writes.map(({ is }) => is)).toEqual(['answered', 'waiting'])
  })

  test('an evicted key is invalidated in near caches', () => {
    const { world, near } = remembering('k')
    world.applyEntry({ evicts: ['k'] })
    expect([near.invalidated, world.read('k').is]).toEqual([['k'], 'waiting'])
  })

  test.each(['read', 'scan'] as const)(
    'an expired key is invalidated in near caches before a %s misses it',
    (kind) => {
      const { world, near } = remembering()
      world.entries.set('k', { version: 1, expiresAt: 100 })
      world.read('k', near)
      world.state.clock = 99
      expect(world[kind]('k').is).toBe('answered')
      world.state.clock = 100
      expect([world[kind]('k').is, near.invalidated]).toEqual(['waiting', ['k']])
    },
  )

  test("reads of a transaction's slot wait until the transaction's invalidations are confirmed", () => {
    const { world, near } = remembering('{t}a')
    world.write(['{t}a', '{t}b'])
    const read = world.read('{t}b')
    expect([read.is, world.read('elsewhere').is]).toEqual(['waiting', 'answered'])
    near.confirm()
    expect([read.is, world.read('{t}b').is]).toEqual(['answered', 'answered'])
  })

  test('a scan waits for the invalidations under its prefix, and later writes under that prefix wait too', () => {
    const { world, near } = remembering('user:a')
    world.write(['user:a'])
    expect([world.scan('page:').is, world.write(['user:b']).is]).toEqual(['answered', 'answered'])
    const waiting = [world.scan('user:'), world.write(['user:b'])]
    expect(waiting.map(({ is }) => is)).toEqual(['waiting', 'waiting'])
    near.confirm()
    expect(waiting.map(({ is }) => is)).toEqual(['answered', 'answered'])
  })

  test('a count of keys waits for the invalidations, but holds up no later write', () => {
    const { world, near } = remembering('user:a')
    world.write(['user:a'])
    const count = world.scan('', { returns: 'counts' })
    expect([count.is, world.write(['user:b']).is]).toEqual(['waiting', 'answered'])
    near.confirm()
    expect(count.is).toBe('answered')
  })

  test('when leadership is lost, waiting writes get an unknown outcome and waiting reads are refused', async () => {
    const { world, near } = remembering('k')
    const waiting = [world.write(['k']), world.read('k'), vacate(world, 'k').outcome]
    const fetching = world.admit('k', near)
    world.depose()
    waiting.push(fetching())
    near.renew()
    expect(near.notices.at(-1)).toMatchObject({ type: 'invalidation', key: null })
    near.confirm()
    await world.pass(2 * WAIT_MS)
    expect(waiting.map(({ is }) => is)).toEqual(['open', ...Array(3).fill('refused NOT_LEADER')])
    expect(world.clients.status.holders).toBe(0)
  })

  test('reads that would take too much memory while they wait are refused', () => {
    const { world, near } = remembering('k')
    const fill = (): Outcome[] => {
      world.write(['k'])
      world.entries.set('k', { version: 9, expiresAt: 0, length: 12_000_000 })
      return [world.read('k'), world.read('k'), world.read('k')]
    }
    for (let round = 0; round < 2; round += 1) {
      expect(fill().map(({ is }) => is)).toEqual(['waiting', 'waiting', 'refused near_invalidation'])
      near.confirm()
      world.read('k', near)
    }
  })
})

describe('holders', () => {
  test("a write waits for a silent near cache only until that cache's time runs out, which later renewals do not extend", async () => {
    const { world, near } = remembering('k')
    await world.pass(200)
    near.renew()
    await world.pass(100)
    const write = world.write(['k'])
    near.renew()
    await world.pass(WAIT_MS - 101)
    expect(write.is).toBe('waiting')
    await world.pass(2)
    expect(write.is).toBe('answered')
  })

  test('a near cache whose time has run out delays no write, and gets the invalidation before its next renewal', async () => {
    const { world, near } = remembering('k')
    await world.pass(WAIT_MS + 1)
    expect(world.write(['k']).is).toBe('answered')
    near.renew()
    expect(near.notices.map(({ type }) => type)).toEqual(['invalidation', 'renewed'])
  })

  test('a client with an overdue invalidation gets no near-cache grant and no renewal until it confirms', async () => {
    const { world, near } = remembering('a', 'b')
    world.write(['a'])
    await world.pass(WAIT_MS + 1)
    near.renew()
    expect([isGranted(world.read('a', near)), near.notices.length]).toEqual([false, 1])
    expect(world.write(['b']).is).toBe('answered')
    near.confirm()
    expect(isGranted(world.read('a', near))).toBe(true)
  })

  test('a client with many unread bytes gets no near-cache grant', () => {
    const { world, near } = remembering()
    near.wire.bufferedBytes = 2_000_000
    expect(isGranted(world.read('k', near))).toBe(false)
  })

  test('closing a connection does not confirm its invalidations, and only the same token can release its holder', () => {
    const { world, near } = remembering('k')
    const ids = [...near.client.holders].map(({ id }) => id)
    near.client.closed()
    const write = world.write(['k'])
    world.clients.release(ids, 'another')
    expect(write.is).toBe('waiting')
    world.clients.release(ids, null)
    expect([write.is, world.clients.status.holders]).toEqual(['answered', 0])
  })

  test("a read admitted before its client's rights changed gets no near-cache grant afterwards", () => {
    const { world, near } = remembering('k')
    const evaluate = world.admit('secret', near)
    near.client.endHolders()
    expect(near.invalidated).toEqual([null])
    expect(evaluate()).toMatchObject({ is: 'answered', grant: undefined })
    expect(isGranted(world.read('k', near))).toBe(true)
  })

  test('a full tracking table invalidates its oldest keys', () => {
    const keys = Array.from({ length: 1_000 }, (_, at) => String(at).padEnd(800, '.'))
    const { world, near } = remembering(...keys)
    expect(near.invalidated.length).toBeGreaterThan(100)
    expect(near.invalidated.length).toBeLessThan(200)
    expect(near.invalidated).toEqual(keys.slice(0, near.invalidated.length))
    expect(world.write(keys.slice(0, 1)).is).toBe('waiting')
  })

  test('a near-cache renewal waits for a read of its shard', () => {
    const { world } = remembering()
    const reads: ReadRequest[] = []
    const shard = { leaderTime: 7, relaxedRead: (read: ReadRequest) => reads.push(read) }
    const service = { shard: () => shard }
    const near = world.near()
    const deps = { service, nearClients: world.clients } as unknown as NearRequestsDeps
    const requests = new NearRequests(near.client.connection, deps)
    const { grant } = world.read('k', Object.assign(near, { client: requests.client }))
    requests.receive({ type: 'renew', renewal: 1, reads: 0 })
    reads[0]?.refused('NOT_LEADER')
    requests.receive({ type: 'renew', renewal: 2, reads: 0 })
    requests.receive({ type: 'renew', renewal: 3, reads: 0 })
    expect(near.notices).toEqual([])
    reads[1]?.answers([])
    expect(near.notices).toEqual([{ type: 'renewed', renewal: 2, holder: grant?.holder, leaderTime: 7 }])
  })
})

describe('the tracking mark', () => {
  test('no key is granted to a near cache until the tracking mark is applied', () => {
    const world = new BarrierWorld().lead()
    const near = world.near()
    expect([isGranted(world.read('k', near)), isGranted(world.read('k', near))]).toEqual([false, false])
    world.commit()
    expect([world.state.isTracked, isGranted(world.read('k', near))]).toEqual([true, true])
  })

  test('a new leader that finds the tracking mark delays writes, misses and reads of recent entries for the full wait', async () => {
    const world = await following()
    world.applyEntry({ sets: ['young'] })
    await world.pass(WAIT_MS - 100)
    world.lead()
    const waiting = [world.read('young'), world.read('missing'), world.write(['k']), world.scan('')]
    const { proposed } = vacate(world, 'old')
    expect(world.read('old').is).toBe('answered')
    await world.pass(WAIT_MS - 1)
    expect([...waiting.map(({ is }) => is), proposed.length]).toEqual([...Array(4).fill('waiting'), 0])
    await world.pass(2)
    expect([...waiting.map(({ is }) => is), proposed.length]).toEqual([...Array(4).fill('answered'), 1])
  })

  test('an entry counts as recent from when it is applied, and so does every entry of an installed snapshot', async () => {
    const world = await following()
    await world.pass(10)
    world.applyEntry()
    await world.pass(40)
    world.applyEntry({ sets: ['young'] })
    await world.pass(WAIT_MS - 10)
    world.entries.set('installed', { version: 50, expiresAt: 0 })
    world.state.lastVersion = 50
    world.lead()
    expect([world.read('young').is, world.read('installed').is]).toEqual(['waiting', 'waiting'])
  })

  test('a new leader checks the tracking mark only after it has applied the entries of its predecessors', () => {
    const world = new BarrierWorld().lead()
    world.depose()
    world.elect()
    world.barrier.applied([])
    expect(vacate(world, 'k').outcome.is).toBe('refused NOT_LEADER')
    world.state.isTracked = true
    world.applyEntry()
    expect(world.write(['k']).is).toBe('waiting')
  })

  test('a leader that transfers leadership during its own wait leaves the tracking mark set for its successor', async () => {
    const world = (await following()).lead()
    let transfers = 0
    world.barrier.prepareTransfer(() => (transfers += 1))
    world.commit()
    expect([transfers, world.state.isTracked]).toEqual([1, true])
  })

  test('a leadership transfer stops grants, and clears the tracking mark when all holders have confirmed', () => {
    const { world, near } = remembering('k')
    let transfers = 0
    world.barrier.prepareTransfer(() => (transfers += 1))
    world.commit()
    expect([isGranted(world.read('k', world.near())), transfers]).toEqual([false, 0])
    near.confirm()
    expect([isGranted(world.read('k', near)), transfers]).toEqual([false, 1])
    world.commit()
    expect(world.state.isTracked).toBe(false)
  })

  test('a leadership transfer goes ahead despite a silent holder, and leaves the tracking mark set', async () => {
    const { world } = remembering('k')
    let transfers = 0
    world.barrier.prepareTransfer(() => (transfers += 1))
    await world.pass(201)
    expect(transfers).toBe(1)
    await world.pass(WAIT_MS)
    world.commit()
    expect([transfers, world.state.isTracked]).toEqual([1, true])
  })

  test('the tracking mark stays while a holder renews, and is cleared after the last holder has gone idle', async () => {
    const { world, near } = remembering('k')
    for (let second = 0; second < 15; second += 1) {
      await world.pass(1_000)
      near.renew()
      world.commit()
    }
    expect(world.state.isTracked).toBe(true)
    await world.pass(13_000)
    world.commit()
    expect([world.state.isTracked, near.invalidated]).toEqual([false, [null]])
    expect(world.barrier.isTracked(bytesOf('k'))).toBe(false)
  })
})

describe('slots that leave', () => {
  test('a leaving slot is frozen only after its invalidations are confirmed, and its keys are not granted meanwhile', () => {
    const { world, near } = remembering('k', 'stays')
    const { proposed } = vacate(world, 'k')
    expect([near.invalidated, proposed.length]).toEqual([['k'], 0])
    near.confirm()
    expect([proposed.length, isGranted(world.read('k', near))]).toEqual([1, false])
    proposed[0]?.answers([])
    expect(isGranted(world.read('stays', near))).toBe(true)
  })

  test('a scan that would have to wait is refused while the freeze of a slot is in flight', () => {
    const { world, near } = remembering('a')
    expect(vacate(world, 'b').proposed).toHaveLength(1)
    world.write(['a'])
    // It shows the new a and the old b. The next shard of b would answer a write while the near cache still has the old a.
    expect(world.scan('').is).toBe('refused not_ready')
    near.confirm()
    expect(world.scan('').is).toBe('answered')
  })
})

describe('large programs', () => {
  const slot = slotOf(bytesOf('{t}'))

  test('a large read that may reveal an expiry waits until near caches have dropped the key', () => {
    const { world, near } = remembering()
    world.entries.set('{t}a', { version: 1, expiresAt: 50 })
    expect(isGranted(world.read('{t}a', near))).toBe(true)
    world.state.clock = 50
    const read = new Outcome()
    world.barrier.readOfSlot(slot, read).answers([])
    expect([near.invalidated, read.is]).toEqual([['{t}a'], 'waiting'])
    near.confirm()
    expect(read.is).toBe('answered')
  })

  test('a later write of its slot is not answered before a large read that waits for a near cache', () => {
    const { world, near } = remembering('{t}a')
    world.write(['{t}a'])
    world.barrier.readOfSlot(slot, new Outcome()).answers([])
    const write = world.write(['{t}b'])
    expect(write.is).toBe('waiting')
    near.confirm()
    expect(write.is).toBe('answered')
  })

  test('the notifications of a large program do not list the invalidations of its slot once for each key', () => {
    const keys = Array.from({ length: 100 }, (_, at) => `{t}${at}`)
    const { world, near } = remembering(...keys)
    world.barrier.changeOfSlot(slot, new Outcome()).answers([])
    const hold = vi.spyOn(HeldAnswers.prototype, 'hold')
    onTestFinished(() => hold.mockRestore())
    const release = vi.fn<() => void>()
    world.barrier.pass([keys.map(bytesOf)], { release, abandon: () => {} })
    expect(hold.mock.calls[0]?.[0].length).toBeLessThanOrEqual(2 * keys.length)
    expect(release).not.toHaveBeenCalled()
    near.confirm()
    expect(release).toHaveBeenCalledOnce()
  })
})
