import { describe, expect, it } from 'vitest'
import { checkFills, type FillOperation, LEASE } from '../../../src/shared/check/fills.ts'

const LEASE_MS = 100

/** An operation that is called at `t` ms and stands at log time `t`. */
const at = (t: number, version: number, fields: Partial<FillOperation>): FillOperation => ({
  process: 'f1',
  type: 'ok',
  f: 'get',
  key: 'fill-0',
  argument: null,
  expectedVersion: null,
  applied: false,
  seen: null,
  callMs: t,
  returnMs: t + 0.5,
  position: { epoch: 1, version, t },
  shard: 1,
  error: null,
  ...fields,
})
const miss = (t: number, version: number): FillOperation =>
  at(t, version, { seen: { value: null, version: null } })
/** `readAt`: the log time of the read before the lease, from which the lease counts. */
const hold = (t: number, version: number, expectedVersion = 0, readAt = t - 1): FillOperation =>
  at(t, version, {
    f: 'cas',
    argument: LEASE,
    expectedVersion,
    applied: true,
    ttl: LEASE_MS,
    leaseUntil: readAt + LEASE_MS,
  })
const keep = (t: number, version: number, expectedVersion: number, ttl?: number): FillOperation =>
  at(t, version, {
    f: 'cas',
    argument: 7,
    expectedVersion,
    applied: true,
    ...(ttl === undefined ? {} : { ttl }),
  })
const show = (t: number, now: number, version: number, expiresAt?: number): FillOperation =>
  at(t, now, { seen: { value: 7, version }, ...(expiresAt === undefined ? {} : { expiresAt }) })
const put = (t: number, version: number): FillOperation =>
  at(t, version, { f: 'set', argument: t, applied: true })
const del = (t: number, version: number): FillOperation => at(t, version, { f: 'del', applied: true })
const evict = (version: number, expectedVersion: number): FillOperation =>
  at(0, version, { f: 'evict', applied: true, expectedVersion, returnMs: 1_000, process: 'system' })
/** Turns an operation into one of unknown outcome. */
const unknown = (operation: FillOperation): FillOperation => ({
  ...operation,
  type: 'info',
  applied: false,
  position: null,
  returnMs: null,
})

const messages = (...history: FillOperation[]): string[] => checkFills(history).map(({ message }) => message)

describe('fill histories', () => {
  it('the fill checker accepts a miss, a lease, the loaded value and its expiry in that order', () => {
    const filled = [miss(1, 0), hold(2, 1), keep(30, 2, 1, 50), show(40, 2, 2, 80)]
    expect(messages(...filled, miss(80, 2), hold(81, 3), del(90, 4), miss(91, 4))).toEqual([])
    expect(messages(...filled, evict(3, 2), miss(60, 3))).toEqual([])
  })

  it('the fill checker lets a failed del remove loaded entries until its client reads again, and no other', () => {
    const failed: FillOperation = { ...unknown(del(0, 0)), process: 'f2.1', type: 'fail', keptMs: 1 }
    const twice = [hold(2, 1), miss(3, 2), hold(4, 3), keep(5, 4, 3), miss(6, 5)]
    expect(messages(failed, ...twice)).toEqual([])
    expect(messages({ ...failed, keptMs: 4 }, ...twice)).toEqual([
      expect.stringContaining('version 1 is gone'),
    ])
    expect(messages(failed, put(2, 1), miss(3, 2))).toEqual([expect.stringContaining('version 1 is gone')])
    expect(messages(failed, ...twice, { ...miss(3.2, 2), process: 'f2.2' })).toEqual([
      expect.stringContaining('version 4 is gone'),
    ])
  })

  it('the fill checker reports a value that disappears before its deadline without a reason', () => {
    const kept = [hold(2, 1), keep(30, 2, 1, 50)]
    expect(messages(...kept, miss(79, 2))).toEqual(['version 2 is gone at 79, before its deadline 80'])
    expect(messages(...kept, unknown(del(60, 3)), miss(79, 3))).toEqual([])
    expect(messages(...kept, unknown({ ...del(60, 3), expectedVersion: 1 }), miss(79, 3))).toHaveLength(1)
  })

  it('the fill checker lets a deletion of unknown outcome explain only one lost value', () => {
    const lost = unknown(del(0, 1))
    expect(messages(lost, put(1, 1), miss(2, 2))).toEqual([])
    expect(messages(lost, put(1, 1), miss(2, 2), put(3, 3), miss(4, 4))).toEqual([
      'version 3 is gone at 4, before its deadline null',
    ])
    expect(messages(lost, lost, put(1, 1), miss(2, 2), put(3, 3), miss(4, 4))).toEqual([])
  })

  it('the fill checker reports a failed write whose condition held, and the deletion of a missing entry', () => {
    const late = at(2, 1, { f: 'cas', argument: 9, expectedVersion: 1, seen: { value: 1, version: 1 } })
    expect(messages(put(1, 1), late)).toEqual(['a conditional set failed although its condition held'])
    expect(messages(put(1, 1), { ...late, expectedVersion: 4 })).toEqual([])
    const refused = at(2, 1, { ...late, expectedVersion: 0, seen: { value: null, version: null } })
    expect(messages(refused)).toHaveLength(1)
    expect(messages(del(1, 1))).toEqual(['deleted an entry that did not exist'])
    expect(messages(unknown(put(0, 1)), del(1, 2))).toEqual([])
  })

  it('the fill checker reports two writes with one version, and one value with two versions', () => {
    expect(messages(put(1, 1), put(2, 1))).toEqual(['two writes have the same version'])
    const twice = [unknown({ ...put(0, 1), argument: 7 }), show(1, 1, 1), put(3, 3), show(4, 5, 5)]
    expect(messages(...twice)).toEqual(['value 7 has two versions'])
  })

  it('the fill checker reports overlapping leases, and accepts consecutive leases', () => {
    expect(messages(hold(2, 1), hold(100, 2, 1))).toEqual(['two callers hold the lease at the same time'])
    expect(messages(hold(2, 1), hold(101, 2, 1, 101))).toEqual([])
    // The former leader's time was ahead of the next one's.
    expect(messages(hold(2, 1), hold(100, 2, 1, 101))).toEqual([])
    expect(messages(hold(2, 1), evict(2, 1), hold(50, 3))).toEqual([])
  })

  it('the fill checker reports a load of a key that already has a value', () => {
    expect(messages(hold(2, 1), keep(30, 2, 1), hold(40, 3, 2))).toEqual([
      'a load started although the key has a value',
    ])
  })

  it('the fill checker reports a value that a loader stored after it had lost its lease', () => {
    expect(messages(hold(2, 1), hold(101, 2, 1, 101), keep(110, 3, 1))).toEqual([
      'found version 1, expected version 2',
    ])
    expect(messages(hold(2, 1), del(10, 2), keep(20, 3, 1))).toEqual(['found version 1, expected no entry'])
  })

  it('the fill checker accepts an unacknowledged value only if a write of unknown outcome could have stored it', () => {
    const seen = [hold(2, 1), show(40, 2, 2)]
    expect(messages(...seen)).toEqual(['found version 2, expected version 1'])
    expect(messages(...seen, unknown(keep(30, 2, 1)))).toEqual([])
    expect(messages(...seen, unknown({ ...keep(30, 2, 1), argument: 8 }))).toHaveLength(1)
  })
})
