// Reads from a near cache are judged as strictly as reads at a node, although their positions are older.
import { describe, expect, it } from 'vitest'
import { checkFills } from '../../../src/shared/check/fills.ts'
import { checkNearFloor } from '../../../src/shared/check/floor.ts'
import { judgeHistory } from '../../../src/shared/check/judge.ts'
import { checkBank } from '../../../src/shared/check/transfers.ts'
import { noEntry, type Operation } from '../../../src/shared/history/history.ts'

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
])('near-cache reads of %s', (_, key, judge) => {
  const isLegal = (...rest: Operation[]): boolean => judge([write(key, 1, 0), ...rest]).length === 0
  const old = fromMemory(key, 1, 1, 30)

  it('a near-cache read may follow answers that reflect later writes to other keys', () => {
    expect(isLegal(read(key, 1, 9, 10), old)).toBe(true)
  })

  it('a near-cache read may return the old value during a write, but not after the write has returned', () => {
    expect(isLegal(write(key, 5, 10, 40), old)).toBe(true)
    expect(isLegal(write(key, 5, 10, 20), old)).toBe(false)
  })

  it('a near-cache read may not return the old value after any read has returned the new value', () => {
    expect(isLegal(write(key, 5, 10, 40), read(key, 5, 5, 20), old)).toBe(false)
    expect(isLegal(write(key, 5, 10, 40), fromMemory(key, 5, 5, 20), old)).toBe(false)
  })

  it('a near-cache read may return an evicted entry, but not after any read has missed that entry', () => {
    expect(isLegal(eviction(key, 1, 5, 10), old, read(key, 0, 5, 40))).toBe(true)
    expect(isLegal(eviction(key, 1, 5, 10), read(key, 0, 5, 20), old)).toBe(false)
  })

  it('a near-cache read may not return an outdated miss', () => {
    expect(isLegal(fromMemory(key, 0, 0, 30))).toBe(false)
  })
})

it('a near-cache read may not return an entry that another read saw as expired, whatever time it estimates', () => {
  const brief = { ...write('brief-0', 1, 0), ttl: 100 }
  const old = { ...fromMemory('brief-0', 1, 1, 30, 90), expiresAt: 100 }
  expect(judgeHistory([brief, old, read('brief-0', 0, 4, 40, 100)])).toEqual([])
  expect(judgeHistory([brief, read('brief-0', 0, 4, 20, 100), old])).not.toEqual([])
})

it('a near-cache hit may estimate a later time than the miss of an evicted key whose answer is still held back', () => {
  const before = [{ ...write('brief-0', 1, 0), ttl: 1_000 }, eviction('brief-0', 1, 5, 10)]
  const old = { ...fromMemory('brief-0', 1, 1, 30, 35), expiresAt: 1_000 }
  const miss = read('brief-0', 0, 5, 20, 21)
  expect(judgeHistory([...before, { ...miss, returnMs: 40 }, old])).toEqual([])
  expect(judgeHistory([...before, miss, old])).not.toEqual([])
  // The eviction does not excuse a read that is past the deadline by its own estimate.
  const late = { ...fromMemory('brief-0', 1, 1, 30, 1_000), expiresAt: 1_000 }
  expect(judgeHistory([...before, { ...miss, returnMs: 40 }, late])).not.toEqual([])
})

it('the age of a stale near-cache read counts from the last answer with the same version', () => {
  const stale: Operation = { ...fromMemory('key-0', 1, 1, 100), how: 'stale', age: 10 }
  const before = [write('key-0', 1, 0), read('key-0', 1, 9, 10)]
  expect(judgeHistory([...before, stale])).toEqual([])
  expect(judgeHistory([...before, write('key-0', 12, 20), stale])).toMatchObject([{ checker: 'staleness' }])
})

it("the bank checker reports a read of one account's old value after a read of the other account's new value", () => {
  const transfer = { keys: ['a', 'b'], lastVersion: 6, returnMs: 40 }
  const found = (...reads: Operation[]): number => checkBank(reads, [transfer]).length
  expect(found(fromMemory('b', 0, 0, 10), read('a', 5, 6, 20))).toBe(0)
  expect(found(read('a', 5, 6, 10), fromMemory('b', 0, 0, 20))).toBe(1)
  expect(found(read('b', 6, 6, 10), fromMemory('a', 0, 0, 20))).toBe(1)
  expect(found(fromMemory('a', 0, 0, 50))).toBe(1)
  expect(found(fromMemory('c', 0, 0, 50))).toBe(0)
})

it('a near-cache run needs a third of its lease reads from memory, and 20 barrier waits', () => {
  expect(checkNearFloor({ lease: 300, fromMemory: 100 }, 20)).toEqual([])
  expect(checkNearFloor({ lease: 301, fromMemory: 100 }, 20)).toHaveLength(1)
  expect(checkNearFloor({ lease: 300, fromMemory: 100 }, 19)).toHaveLength(1)
  expect(checkNearFloor({ lease: 0, fromMemory: 0 }, 20)).toHaveLength(1)
})
