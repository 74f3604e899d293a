// Reads from a near cache are judged as strictly as reads at a node, although their positions are older.
import { describe, expect, it } from 'vitest'
import { checkFills } from '../../src/check/fills.ts'
import { checkNearFloor } from '../../src/check/floor.ts'
import { judgeHistory } from '../../src/check/judge.ts'
import { checkBank } from '../../src/check/transfers.ts'
import { noEntry, type Operation } from '../../src/workload/history.ts'

/** A read at a node that takes 1 ms. The entry of version `shown` has the value `v` and that number; 0 is a miss. */
function read(key: string, shown: number, version: number, callMs: number, t = 0): Operation {
  return {
    process: `c${callMs}`,
    type: 'ok',
    f: 'get',
    key,
    argument: null,
    expectedVersion: null,
    applied: false,
    seen: shown === 0 ? noEntry : { value: `v${shown}`, version: shown },
    position: { epoch: 1, version, t },
    shard: 1,
    error: null,
    callMs,
    returnMs: callMs + 1,
  }
}

const fromMemory = (...given: Parameters<typeof read>): Operation => ({
  ...read(...given),
  how: 'lease',
  isFromMemory: true,
})

function write(key: string, version: number, callMs: number, returnMs = callMs + 1): Operation {
  return {
    ...read(key, version, version, callMs),
    f: 'set',
    argument: `v${version}`,
    applied: true,
    returnMs,
  }
}

function eviction(key: string, removed: number, version: number, returnMs: number): Operation {
  return {
    ...read(key, 0, version, 0),
    f: 'evict',
    applied: true,
    seen: null,
    expectedVersion: removed,
    returnMs,
  }
}

describe.each([
  ['a register', 'key-0', judgeHistory],
  ['a key that expires', 'brief-0', judgeHistory],
  ['a key that is filled', 'fill-0', checkFills],
])('a read from memory of %s', (_, key, judge) => {
  const isLegal = (...rest: Operation[]): boolean => judge([write(key, 1, 0), ...rest]).length === 0
  const old = fromMemory(key, 1, 1, 30)

  it('may follow answers that know of later writes to other keys', () => {
    expect(isLegal(read(key, 1, 9, 10), old)).toBe(true)
  })

  it('may show the old value while a write waits, but not after the write has ended', () => {
    expect(isLegal(write(key, 5, 10, 40), old)).toBe(true)
    expect(isLegal(write(key, 5, 10, 20), old)).toBe(false)
  })

  it('may not show the old value after anybody has seen the new one', () => {
    expect(isLegal(write(key, 5, 10, 40), read(key, 5, 5, 20), old)).toBe(false)
    expect(isLegal(write(key, 5, 10, 40), fromMemory(key, 5, 5, 20), old)).toBe(false)
  })

  it('may show an evicted entry, but not after anybody has seen that it is gone', () => {
    expect(isLegal(eviction(key, 1, 5, 10), old, read(key, 0, 5, 40))).toBe(true)
    expect(isLegal(eviction(key, 1, 5, 10), read(key, 0, 5, 20), old)).toBe(false)
  })

  it('may not show an old miss', () => {
    expect(isLegal(fromMemory(key, 0, 0, 30))).toBe(false)
  })
})

it('a read from memory may not show an entry that somebody has seen expired, whatever time it estimates', () => {
  const brief = { ...write('brief-0', 1, 0), ttl: 100 }
  const old = { ...fromMemory('brief-0', 1, 1, 30, 90), expiresAt: 100 }
  expect(judgeHistory([brief, old, read('brief-0', 0, 4, 40, 100)])).toEqual([])
  expect(judgeHistory([brief, read('brief-0', 0, 4, 20, 100), old])).not.toEqual([])
})

it('a read from memory may estimate a later time than that of a miss which still waits at the barrier after an eviction', () => {
  const before = [{ ...write('brief-0', 1, 0), ttl: 1_000 }, eviction('brief-0', 1, 5, 10)]
  const old = { ...fromMemory('brief-0', 1, 1, 30, 35), expiresAt: 1_000 }
  const miss = read('brief-0', 0, 5, 20, 21)
  expect(judgeHistory([...before, { ...miss, returnMs: 40 }, old])).toEqual([])
  expect(judgeHistory([...before, miss, old])).not.toEqual([])
  // The eviction does not excuse a read that is past the deadline by its own estimate.
  const late = { ...fromMemory('brief-0', 1, 1, 30, 1_000), expiresAt: 1_000 }
  expect(judgeHistory([...before, { ...miss, returnMs: 40 }, late])).not.toEqual([])
})

it('a stale read from memory is as young as the last answer with its version, and no younger', () => {
  const stale: Operation = { ...fromMemory('key-0', 1, 1, 100), how: 'stale', age: 10 }
  const before = [write('key-0', 1, 0), read('key-0', 1, 9, 10)]
  expect(judgeHistory([...before, stale])).toEqual([])
  expect(judgeHistory([...before, write('key-0', 12, 20), stale])).toMatchObject([{ checker: 'staleness' }])
})

it('nobody sees one account of a transfer changed, and afterwards the other one unchanged', () => {
  const transfer = { keys: ['a', 'b'], lastVersion: 6, returnMs: 40 }
  const found = (...reads: Operation[]): number => checkBank(reads, [transfer]).length
  expect(found(fromMemory('b', 0, 0, 10), read('a', 5, 6, 20))).toBe(0)
  expect(found(read('a', 5, 6, 10), fromMemory('b', 0, 0, 20))).toBe(1)
  expect(found(read('b', 6, 6, 10), fromMemory('a', 0, 0, 20))).toBe(1)
  expect(found(fromMemory('a', 0, 0, 50))).toBe(1)
  expect(found(fromMemory('c', 0, 0, 50))).toBe(0)
})

it('near caches matter from a third of the lease reads and 20 waits on', () => {
  expect(checkNearFloor({ lease: 300, fromMemory: 100 }, 20)).toEqual([])
  expect(checkNearFloor({ lease: 301, fromMemory: 100 }, 20)).toHaveLength(1)
  expect(checkNearFloor({ lease: 300, fromMemory: 100 }, 19)).toHaveLength(1)
  expect(checkNearFloor({ lease: 0, fromMemory: 0 }, 20)).toHaveLength(1)
})
