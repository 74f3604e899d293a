// The commands on a whole database, while slots move between any two requests of a call.
import { slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { createFakeCluster, type FakeCluster } from '../../../client/test/support/fake-cluster.ts'
import { connectFake } from '../support/fake-port.ts'

/** The fake's pages hold three keys, and count as 1,000 examined rows. A SCAN therefore stops within these slots, after 12 pages. */
const KEYS_OF_SLOTS = [21, 2, 21, 2, 21]
const names = KEYS_OF_SLOTS.flatMap((count, slot) => {
  let tag = 0
  while (slotOf(Buffer.from(String(tag))) !== slot) tag += 1
  return Array.from({ length: count }, (_, at) => `{${tag}}${at}`)
}).toSorted()

interface Move {
  /** The number of the scan request at whose arrival the slot moves. */
  readonly at: number
  readonly slot: number
  readonly to: number
}

const histories = fc.array(
  fc.record({ at: fc.nat(20), slot: fc.nat(KEYS_OF_SLOTS.length - 1), to: fc.integer({ min: 1, max: 3 }) }),
  { minLength: 1, maxLength: 4 },
)

function moveSlot(cluster: FakeCluster, slot: number, to: number): void {
  const { epoch, slots } = cluster.map
  const from = cluster.group(slots[slot] ?? 0)
  if (from.group === to) return
  cluster.map = { ...cluster.map, epoch: epoch + 1, slots: slots.with(slot, to) }
  for (const [name, entry] of from.entries) {
    if (slotOf(Buffer.from(name)) !== slot) continue
    from.entries.delete(name)
    cluster.group(to).entries.set(name, entry)
  }
}

type Ask = (command: string) => Promise<string[]>

/** Checks a command on a new cluster for each history. All keys begin in one shard. */
const withMoves = (numRuns: number, check: (ask: Ask) => Promise<void>): Promise<void> =>
  fc.assert(
    fc.property(histories, async (moves: readonly Move[]) => {
      const cluster = await createFakeCluster({ shards: 3 })
      for (const slot of KEYS_OF_SLOTS.keys()) moveSlot(cluster, slot, 1)
      const { cache, socket, send, answers } = await connectFake(cluster)
      await cluster.time.until(cache.setMany(names.map((name) => [name, 1])))
      let requests = 0
      cluster.script = ({ type }) => {
        if (type !== 'scan') return 'serve'
        for (const { at, slot, to } of moves) if (at === requests) moveSlot(cluster, slot, to)
        requests += 1
        return 'serve'
      }
      await check((command) => (send([command]), answers())).finally(() => socket.destroy())
    }),
    { numRuns },
  )

it('a complete SCAN returns every key', () =>
  withMoves(25, async (ask) => {
    const found = new Set<string>()
    let cursor = '0'
    do {
      const [, next = '', , ...page] = await ask(`SCAN ${cursor}`)
      for (const name of page) found.add(name)
      cursor = next
    } while (cursor !== '0')
    expect([...found].toSorted()).toEqual(names)
  }))

it('KEYS returns every key once', () =>
  withMoves(5, async (ask) => expect((await ask('KEYS *')).slice(1).toSorted()).toEqual(names)))

it('DBSIZE counts every key once', () =>
  withMoves(5, async (ask) => expect(await ask('DBSIZE')).toEqual([`:${names.length}`])))

it('RANDOMKEY finds a key', () =>
  withMoves(5, async (ask) => expect(names).toContain((await ask('RANDOMKEY'))[0])))

it('FLUSHDB leaves no key', () =>
  withMoves(5, async (ask) => expect([await ask('FLUSHDB'), await ask('KEYS *')]).toEqual([['+OK'], ['*0']])))
