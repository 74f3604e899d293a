// A backup has every slot once, whatever moves, whoever leads and whatever is cut off while it is made; or it fails.
import {
  type CopiedEntry,
  type CopyAnswer,
  type CopyAttempt,
  type ShardCopyRequest,
  limits,
  slotOf,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BackupReader } from '../../src/backup/backup-reader.ts'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { copyCluster } from '../../src/backup/copy-cluster.ts'
import { hasSlot, emptySlotBitmap } from '../../src/backup/slot-bitmap.ts'
import { shardMap } from '../../../inspection/test/support/reports.ts'

const keys = Array.from({ length: 40 }, (_, at) => Buffer.from(`k${at}`))
const all = keys.map(String).toSorted()
const entryOf = (key: Buffer): CopiedEntry => ({
  key,
  value: Buffer.from([0]),
  version: 1,
  expiresAt: 0,
  pinned: false,
})
const ordered = keys.toSorted((left, right) => slotOf(left) - slotOf(right) || Buffer.compare(left, right))

type Happening =
  | { readonly type: 'move'; readonly from: number; readonly fraction: number; readonly to: number }
  | { readonly type: 'lead'; readonly shard: number; readonly node: number }
  | { readonly type: 'cut' }

const happening: fc.Arbitrary<Happening> = fc.oneof(
  fc.record({
    type: fc.constant('move' as const),
    from: fc.nat(limits.slots - 1),
    fraction: fc.integer({ min: 1, max: 4_000 }),
    to: fc.integer({ min: 1, max: 3 }),
  }),
  fc.record({
    type: fc.constant('lead' as const),
    shard: fc.integer({ min: 1, max: 3 }),
    node: fc.integer({ min: 1, max: 3 }),
  }),
  fc.constant({ type: 'cut' as const }),
)

/** Three shards on three nodes. Before each request something may happen. */
class World {
  readonly map = shardMap([
    ['n1', 'n2', 'n3'],
    ['n1', 'n2', 'n3'],
    ['n1', 'n2', 'n3'],
  ])
  /** What each slot belongs to; the map says it later. */
  readonly owners = Uint32Array.from(this.map.slots)
  readonly leaders = ['', 'n1', 'n2', 'n3']
  readonly #copies = new Map<string, CopiedEntry[]>()
  readonly #happenings: (Happening | null)[]
  #ids = 0
  nowMs = 0
  /** How long each page takes. */
  pageMs = 0
  /** A node that answers nobody: its machine has lost its power. */
  silent = ''

  constructor(happenings: readonly (Happening | null)[]) {
    this.#happenings = [...happenings]
  }

  answer(node: string, query: ShardCopyRequest): CopyAnswer {
    const next = this.#happenings.shift() ?? null
    if (next?.type === 'move') this.owners.fill(next.to, next.from, next.from + next.fraction)
    if (next?.type === 'lead') this.leaders[next.shard] = `n${next.node}`
    if (next?.type === 'cut') {
      this.#copies.clear()
      return { type: 'refused', code: 'CANNOT_CONNECT', leader: null, message: 'cut' }
    }
    if (node === this.silent) {
      this.nowMs += 20_000
      return { type: 'refused', code: 'TIMEOUT', leader: null, message: 'no answer' }
    }
    if (query.type === 'next') this.nowMs += this.pageMs
    if (query.type === 'begin') return this.#begin(node, query)
    if (query.type !== 'next') return { type: 'ended' }
    const left = this.#copies.get(`${node}/${query.copy}`)
    if (left === undefined)
      return { type: 'refused', code: 'ARGUMENT_INVALID', leader: null, message: 'gone' }
    return { type: 'entries', entries: left.splice(0, 3), isLast: left.length === 0 }
  }

  #begin(node: string, { group, slots: wanted }: Extract<ShardCopyRequest, { type: 'begin' }>): CopyAnswer {
    const leader = this.leaders[group] ?? ''
    if (leader !== node) return { type: 'refused', code: 'NOT_LEADER', leader: `${leader}:7400`, message: '' }
    const slots = emptySlotBitmap()
    for (let slot = 0; slot < limits.slots; slot += 1)
      if (this.owners[slot] === group && hasSlot(wanted, slot))
        slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
    this.#ids += 1
    const entries = ordered.filter((key) => hasSlot(slots, slotOf(key))).map(entryOf)
    this.#copies.set(`${node}/${this.#ids}`, entries)
    const numbers = { index: 1, clock: 1, lastVersion: 1, count: entries.length, bytes: 0 }
    return { type: 'begun', copy: this.#ids, slots, ...numbers }
  }
}

async function backupOf(world: World, timeoutMs = 10_000): Promise<string[]> {
  const writer = new BackupWriter()
  const reader = new BackupReader()
  const kept: string[] = []
  let part: string[] = []
  const write = (bytes: Buffer): void => {
    for (const item of reader.push(bytes)) {
      if (item.type === 'part') part = []
      if (item.type === 'entries') part.push(...item.entries.map(({ key }) => Buffer.from(key).toString()))
      if (item.type === 'partEnd') kept.push(...part)
    }
  }
  write(writer.begin({ format: 1, cluster: 'c', createdAt: '', quorate: '' }))
  // As the client does, follow a leader hint, or else try another node.
  const presumed = new Map<number, string>()
  const cluster = {
    map: () => ({ ...world.map }),
    request: async ({ group, request, address = presumed.get(group) ?? 'n1:7400' }: CopyAttempt) => {
      const answer = world.answer(address.split(':')[0] ?? '', request)
      if (answer.type === 'refused')
        presumed.set(group, answer.leader ?? (address === 'n3:7400' ? 'n2:7400' : 'n3:7400'))
      return { ...answer, address }
    },
    now: () => world.nowMs,
    sleep: async (ms: number) => {
      world.nowMs += ms
      // The map follows a moment later.
      world.map.slots.set(world.owners)
    },
  }
  for await (const step of copyCluster(cluster, timeoutMs)) {
    if (step.type === 'part') write(writer.part(step.part))
    else if (step.type === 'entries') write(writer.entries(step.entries))
    else write(step.type === 'partEnd' ? writer.endPart() : writer.abandonPart(step.why))
  }
  write(writer.end())
  reader.end()
  return kept
}

test('a backup has each key exactly once, even if slots move, leaders change and connections are cut', async () => {
  const happenings = fc.array(fc.option(happening, { freq: 2 }), { maxLength: 40 })
  let whole = 0
  await fc.assert(
    fc.property(happenings, async (given) => {
      const made = await backupOf(new World(given)).catch(String)
      const wasCutOff = typeof made === 'string' && made.includes('was interrupted 5 times')
      if (!wasCutOff) whole += 1
      expect(wasCutOff || (typeof made !== 'string' && made.toSorted())).toEqual(wasCutOff || all)
    }),
    { numRuns: 100 },
  )
  expect(whole).toBeGreaterThan(80)
})

test('a backup fails with a reason if some slots have no shard for 10 s', async () => {
  const world = new World([])
  world.owners.fill(0, 500, 600)
  await expect(backupOf(world)).rejects.toThrow(/some slots could not be copied/)
  expect(world.nowMs).toBeGreaterThanOrEqual(10_000)
  expect(world.nowMs).toBeLessThan(12_000)
})

test('a shard whose copy outlasts the timeout is copied again if its leader is lost near the end', async () => {
  const world = new World([...Array.from({ length: 10 }, () => null), { type: 'cut' }])
  world.owners.fill(1)
  world.map.slots.fill(1)
  world.pageMs = 4_000
  expect((await backupOf(world)).toSorted()).toEqual(all)
})

test('a backup continues at the next leader when a node stops answering', async () => {
  const world = new World([null, null, null, null, { type: 'lead', shard: 1, node: 2 }])
  world.owners.fill(1)
  world.map.slots.fill(1)
  const answer = world.answer.bind(world)
  world.answer = (node, query) => {
    const given = answer(node, query)
    if (world.leaders[1] === 'n2') world.silent = 'n1'
    return given
  }
  expect((await backupOf(world, 30_000)).toSorted()).toEqual(all)
})
