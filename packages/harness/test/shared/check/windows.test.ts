// The checker of counts that end with their window finds what must not happen, and nothing else.
import { describe, expect, it } from 'vitest'
import { checkWindows } from '../../../src/shared/check/windows.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

const TTL = 100
let calls = 0

function operation(rest: Partial<Operation>): Operation {
  calls += 2
  return {
    process: 'v1',
    type: 'ok',
    f: 'incr',
    key: 'window-0',
    argument: 1,
    ttl: TTL,
    expectedVersion: null,
    applied: true,
    seen: null,
    callMs: calls,
    returnMs: calls + 1,
    position: null,
    shard: 1,
    error: null,
    ...rest,
  }
}

const incr = (value: number, version: number, t: number) =>
  operation({ seen: { value, version }, position: { epoch: 1, version, t } })
const get = (value: number | null, version: number, t: number, expiresAt?: number) =>
  operation({
    f: 'get',
    applied: false,
    seen: { value, version: value === null ? null : version },
    position: { epoch: 1, version, t },
    ...(expiresAt === undefined ? {} : { expiresAt }),
  })
const evict = (version: number) =>
  operation({ f: 'evict', callMs: 0, expectedVersion: version - 1, position: { epoch: 1, version, t: 0 } })
const unknown = () => operation({ type: 'info', applied: false, returnMs: null })

const sound: Record<string, () => Operation[]> = {
  'a window, its expiry, and the next window': () => [
    incr(1, 5, 1_000),
    incr(2, 7, 1_050),
    get(2, 7, 1_099, 1_100),
    get(null, 7, 1_100),
    incr(1, 9, 1_120),
  ],
  'a window that an eviction ended early': () => [incr(1, 5, 1_000), evict(6), incr(1, 8, 1_050)],
  'an extra count from an increment of unknown outcome': () => [
    incr(1, 5, 1_000),
    unknown(),
    incr(3, 9, 1_050),
  ],
  'a window that an increment of unknown outcome began': () => [
    incr(1, 5, 1_000),
    unknown(),
    incr(2, 9, 1_150),
    get(2, 9, 1_151, 1_240),
    incr(3, 11, 1_200),
  ],
}

const wrong: Record<string, readonly [message: string, () => Operation[]]> = {
  'a counter without a deadline': ['no expiry time', () => [incr(1, 5, 1_000), get(1, 5, 1_010)]],
  'a counter whose deadline changes': ['expires at', () => [incr(1, 5, 1_000), get(1, 5, 1_010, 1_105)]],
  'a counter that exists after its deadline': [
    'out-of-range expiry time',
    () => [incr(1, 5, 1_000), get(1, 5, 1_100, 1_100)],
  ],
  'a count that continues after its window': [
    'above the number of increments',
    () => [incr(1, 5, 1_000), incr(2, 7, 1_100)],
  ],
  'a count that was lost': ['was reset', () => [incr(1, 5, 1_000), incr(1, 7, 1_050)]],
  'a counter that disappears early': ['was reset', () => [incr(1, 5, 1_000), get(null, 5, 1_050)]],
  'an increment that counted twice': [
    'above the number of increments',
    () => [incr(1, 5, 1_000), incr(3, 7, 1_050)],
  ],
  'an increment of unknown outcome that counted twice': [
    'above the number of increments',
    () => [incr(1, 5, 1_000), unknown(), incr(3, 9, 1_050), incr(5, 12, 1_060)],
  ],
  'two increments that returned the same number': [
    'the count is 2',
    () => [incr(1, 5, 1_000), incr(2, 7, 1_050), incr(2, 8, 1_060)],
  ],
}

describe('counts within windows', () => {
  it.each(Object.keys(sound))('the window checker accepts %s', (name) => {
    expect(checkWindows(sound[name]?.() ?? [], TTL)).toEqual([])
  })

  it.each(Object.keys(wrong))('the window checker reports %s', (name) => {
    const [message, history] = wrong[name] ?? ['', () => []]
    const [violation] = checkWindows(history(), TTL)
    expect(violation?.message).toContain(message)
  })
})
