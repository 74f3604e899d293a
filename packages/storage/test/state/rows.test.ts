// The parts of the state store: keys, seals, heads, chains, slices, CRC-32C.
import * as fc from 'fast-check'
import { createSeededRandom, VirtualTime } from '@quorate/runtime'
import { describe, expect, it } from 'vitest'
import { createMemoryStateWorld } from '../../src/index.ts'
import { contents, head, row } from '../../src/state/conformance/world.ts'
import { decodeHeadRow, encodeHead, MalformedHeadError } from '../../src/state/checked/head-row.ts'
import { MemoryDirectory, type RowOperation } from '../../src/state/memory/directory.ts'
import { MemoryEngine } from '../../src/state/memory/engine.ts'
import { OrderedRows } from '../../src/state/memory/ordered-rows.ts'
import {
  generationRange,
  rowKey,
  parseKeyPrefix,
  SYSTEM_KIND,
  systemKey,
  userKey,
} from '../../src/state/rows/key.ts'
import { appendChecksum, verifyChecksum } from '../../src/state/rows/checksum.ts'
import type { RowBatch } from '../../src/state/rows/engine.ts'
import { CHAIN_ROWS, putCheckpointRow, putWriteRow, readChains } from '../../src/state/checked/write-chain.ts'

const place = fc.record({
  group: fc.integer({ min: 0, max: 0xffff_fffe }),
  generation: fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER - 1 }),
  kind: fc.integer({ min: 1, max: 250 }),
  slot: fc.integer({ min: 0, max: 16_383 }),
  key: fc.uint8Array({ maxLength: 20 }),
})

describe('row keys', () => {
  it('a row key parses back into its parts, and lies only in the range of its own generation', async () => {
    await fc.assert(
      fc.property(place, place, (one, other) => {
        const key = rowKey(one.group, one.generation, one)
        const { group, generation, kind, slot } = one
        expect(parseKeyPrefix(key)).toEqual({ group, generation, kind, slot })
        expect(userKey(key)).toEqual(one.key)
        const { from, to } = generationRange(other.group, other.generation)
        const inside = Buffer.compare(key, from) >= 0 && Buffer.compare(key, to) < 0
        expect(inside).toBe(group === other.group && generation === other.generation)
      }),
    )
  })

  it('row keys sort by kind, then slot, then user key', async () => {
    await fc.assert(
      fc.property(place, place, (one, other) => {
        const expected = one.kind - other.kind || one.slot - other.slot || Buffer.compare(one.key, other.key)
        expect(Math.sign(Buffer.compare(rowKey(1, 2, one), rowKey(1, 2, other)))).toBe(Math.sign(expected))
      }),
    )
  })
})

describe('row checksums', () => {
  it('verifyChecksum returns the original value, and detects any flipped bit in the key or the value', async () => {
    await fc.assert(
      fc.property(place, fc.uint8Array({ maxLength: 60 }), fc.nat(), (at, value, draw) => {
        const key = rowKey(at.group, at.generation, at)
        const sealed = appendChecksum(key, value)
        expect(verifyChecksum(key, sealed)).toEqual(value)
        const whole = Buffer.concat([key, sealed])
        const bit = draw % (whole.length * 8)
        whole[bit >>> 3] = (whole[bit >>> 3] ?? 0) ^ (1 << (bit & 7))
        expect(verifyChecksum(whole.subarray(0, key.length), whole.subarray(key.length))).toBeNull()
      }),
    )
  })
})

function outcome(noise: Uint8Array): string {
  try {
    decodeHeadRow(noise)
    return 'a head'
  } catch (error) {
    return error instanceof Error ? error.name : 'no error'
  }
}

describe('head rows', () => {
  it('a head row survives encoding and decoding', async () => {
    const number = fc.nat({ max: Number.MAX_SAFE_INTEGER })
    const list = fc.array(number, { maxLength: 5 })
    const configuration = fc.record({ voters: list, outgoing: list, learners: list, learnersNext: list })
    await fc.assert(
      fc.property(
        configuration,
        fc.array(number, { minLength: 5, maxLength: 5 }),
        fc.uint8Array(),
        (members, numbers, machine) => {
          const [incarnation = 0, generation = 0, appliedIndex = 0, appliedTerm = 0, configurationIndex = 0] =
            numbers
          const heads = { incarnation, generation, appliedIndex, appliedTerm, configurationIndex }
          const whole = { group: 7, ...heads, configuration: members, machine }
          expect(decodeHeadRow(encodeHead(whole))).toEqual(whole)
        },
      ),
    )
  })

  it('decodeHead throws MalformedHeadError for truncated or malformed bytes', async () => {
    const bytes = encodeHead({ ...head(1, 2, 3), machine: new Uint8Array(0) })
    for (let length = 0; length < bytes.length; length += 1) {
      expect(() => decodeHeadRow(bytes.subarray(0, length))).toThrow(MalformedHeadError)
    }
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (noise) => {
        expect(outcome(noise)).toMatch(/^(?:a head|MalformedHeadError)$/)
      }),
    )
  })
})

describe('ordered rows', () => {
  it('OrderedRows matches a sorted map, and later writes do not change a range that was already returned', async () => {
    const step = fc.tuple(
      fc.uint8Array({ maxLength: 2 }),
      fc.option(fc.uint8Array({ maxLength: 2 })),
      fc.boolean(),
    )
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), fc.uint8Array({ maxLength: 2 }), (steps, bound) => {
        const rows = new OrderedRows()
        const model = new Map<string, Uint8Array>()
        const high = new Uint8Array([255, 255, 255])
        const expected = (from: Uint8Array): string[] =>
          [...model.keys()]
            .toSorted((a, b) => Buffer.compare(Buffer.from(a, 'hex'), Buffer.from(b, 'hex')))
            .filter((key) => Buffer.compare(Buffer.from(key, 'hex'), from) >= 0)
            .map((key) => `${key}:${Buffer.from(model.get(key) ?? []).toString('hex')}`)
        const found = (range: readonly (readonly [Uint8Array, Uint8Array])[]): string[] =>
          range.map(
            ([key, value]) => `${Buffer.from(key).toString('hex')}:${Buffer.from(value).toString('hex')}`,
          )
        for (const [key, value, shouldScan] of steps) {
          const before = shouldScan ? rows.range(bound, high) : []
          const asSeen = found(before)
          if (value === null) rows.delete(key)
          else rows.set(key, value)
          if (value === null) model.delete(Buffer.from(key).toString('hex'))
          else model.set(Buffer.from(key).toString('hex'), value)
          expect(found(before)).toEqual(asSeen)
        }
        expect(found(rows.range(bound, high))).toEqual(expected(bound))
        expect(rows.size).toBe(model.size)
      }),
    )
  })
})

describe('the numbering of checkpoints and batches', () => {
  const newest = CHAIN_ROWS + 10
  const operations: RowOperation[] = []
  const collect = {
    put: (key: Uint8Array, value: Uint8Array) => operations.push([key, value]),
  } as unknown as RowBatch
  for (let number = newest - CHAIN_ROWS + 1; number <= newest; number += 1) {
    putWriteRow(collect, { writeNumber: number, checkpointNumber: number, lastGeneration: 4, headCount: 2 })
    putCheckpointRow(collect, { checkpointNumber: number, position: number * 3 })
  }

  async function damageAfter(corrupt: (directory: MemoryDirectory) => void): Promise<string | null> {
    const directory = new MemoryDirectory()
    for (const [key, value] of operations) directory.rows.set(key, value ?? new Uint8Array(0))
    corrupt(directory)
    const engine = new MemoryEngine(directory, {
      timers: new VirtualTime().autoAdvance().timers,
      random: createSeededRandom(1),
      latency: () => ({ minMs: 0, maxMs: 0 }),
    })
    const { write, checkpoint, damage } = await readChains(engine)
    expect([write.writeNumber, write.lastGeneration, write.headCount]).toEqual([newest, 4, 2])
    expect([checkpoint.checkpointNumber, checkpoint.position]).toEqual([newest, newest * 3])
    return damage
  }

  it('G2: a missing or outdated row in the ring of checkpoint and batch numbers is reported as a gap', async () => {
    expect(await damageAfter(() => {})).toBeNull()
    const stale = systemKey(SYSTEM_KIND.checkpoint, 5)
    const rows: RowOperation[] = []
    putCheckpointRow(
      { put: (key: Uint8Array, value: Uint8Array) => rows.push([key, value]) } as unknown as RowBatch,
      {
        checkpointNumber: 5,
        position: 15,
      },
    )
    const before = rows[0]?.[1] ?? new Uint8Array(0)
    expect(await damageAfter((directory) => directory.rows.set(stale, before))).toBe(
      `checkpoint ${CHAIN_ROWS + 5} is missing below ${newest}`,
    )
    expect(await damageAfter((directory) => directory.rows.delete(systemKey(SYSTEM_KIND.write, 300)))).toBe(
      `batch 300 is missing below ${newest}`,
    )
  })
})

describe('large checkpoints', () => {
  it('batches that are filled in turns keep their rows in their own generations', async () => {
    const timers = new VirtualTime().autoAdvance().timers
    const store = await createMemoryStateWorld({ timers, random: createSeededRandom(1) }).open('node', 'd')
    const [first, second] = [await store.nextGeneration(), await store.nextGeneration()]
    const rows = Array.from({ length: 1_000 }, (_, at) => row(`k${at}`, 'v'))
    await Promise.all([
      store.checkpoint([{ head: head(1, first, 1), changes: rows }], 1),
      store.stage(2, second, rows),
    ])
    expect(await contents(store, 1, first)).toHaveLength(rows.length)
    expect(await contents(store, 2, second)).toHaveLength(rows.length)
  })

  it.each([
    { bytesEach: 100, rowCount: 5_000, min: 200, max: 250 },
    { bytesEach: 20_000, rowCount: 100, min: 20, max: 25 },
  ])(
    'a checkpoint adds $min to $max rows of $bytesEach bytes in each turn of the event loop',
    async ({ bytesEach, rowCount, min, max }) => {
      const timers = new VirtualTime().autoAdvance().timers
      const store = await createMemoryStateWorld({ timers, random: createSeededRandom(1) }).open('node', 'd')
      const generation = await store.nextGeneration()
      // The turn that brought the generation ends before any turn is counted.
      await new Promise((resolve) => setImmediate(resolve))
      let turn = 0
      let done = false
      const count = (): void => {
        turn += 1
        if (!done) setImmediate(count)
      }
      setImmediate(count)
      const perTurn = new Map<number, number>()
      function* changes() {
        for (let at = 0; at < rowCount; at += 1) {
          perTurn.set(turn, (perTurn.get(turn) ?? 0) + 1)
          yield row(`k${at}`, 'v'.repeat(bytesEach))
        }
      }
      await store.checkpoint([{ head: head(1, generation, 1), changes: changes() }], 1)
      done = true
      // A slice has 512 KiB, and a row counts 2 KiB more for its fixed cost.
      expect(Math.max(...perTurn.values())).toBeLessThan(max)
      expect(Math.max(...perTurn.values())).toBeGreaterThan(min)
      expect([...perTurn.values()].reduce((sum, rows) => sum + rows, 0)).toBe(rowCount)
    },
  )
})
