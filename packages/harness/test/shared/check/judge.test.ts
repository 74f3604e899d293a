import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { checkHistory, modelNamed, readHistory } from '@quorate/linearizability'
import { describe, expect, it } from 'vitest'
import { checkCounters, totalCounters } from '../../../src/shared/check/counters.ts'
import { checkPresence } from '../../../src/shared/check/presence.ts'
import { judgeHistory } from '../../../src/shared/check/judge.ts'
import { checkLinearizable } from '../../../src/shared/check/linearizable.ts'
import { writeHistories } from '../../../src/shared/check/write-histories.ts'
import type { Operation, OperationKind, Seen } from '../../../src/shared/history/history.ts'

const nothing: Seen = { value: null, version: null }

function operation(
  f: OperationKind,
  times: readonly [number, number | null],
  rest: Partial<Operation>,
): Operation {
  const [callMs, returnMs] = times
  return {
    process: 'c1',
    type: returnMs === null ? 'info' : 'ok',
    f,
    key: 'k',
    argument: null,
    expectedVersion: null,
    applied: f !== 'get' && returnMs !== null,
    seen: null,
    callMs,
    returnMs,
    position: null,
    shard: null,
    error: null,
    ...rest,
  }
}

const at = (version: number, epoch = 1) => ({ position: { epoch, version, t: 0 } })
const set = (value: string, version: number, call: number, end: number) =>
  operation('set', [call, end], { argument: value, seen: { value, version }, ...at(version) })
const get = (
  value: string | number | null,
  entryVersion: number | null,
  version: number,
  call: number,
  end: number,
) => operation('get', [call, end], { seen: { value, version: entryVersion }, ...at(version) })
const incr = (result: number, version: number, call: number, end: number) =>
  operation('incr', [call, end], { argument: 1, seen: { value: result, version }, ...at(version) })
const del = (version: number, call: number, end: number) =>
  operation('del', [call, end], { seen: nothing, ...at(version) })
const cas = (value: string, expected: number, version: number, call: number, end: number) =>
  operation('cas', [call, end], {
    argument: value,
    expectedVersion: expected,
    seen: { value, version },
    ...at(version),
  })
const lost = (expected: number, seen: Seen, version: number, call: number, end: number) =>
  operation('cas', [call, end], {
    argument: 'never',
    expectedVersion: expected,
    applied: false,
    seen,
    ...at(version),
  })
const evict = (removed: number, version: number, end: number) =>
  operation('evict', [0, end], { process: 'system', expectedVersion: removed, ...at(version) })
const unknown = (f: OperationKind, argument: string | number | null, call: number) =>
  operation(f, [call, null], { argument })

const legal: Record<string, Operation[]> = {
  'a write and a read of it': [set('a', 1, 0, 1), get('a', 1, 1, 2, 3)],
  'a read that overlaps the write and misses it': [set('a', 5, 0, 10), get(null, null, 4, 1, 2)],
  'a successful conditional set, a failed conditional set and a deletion': [
    cas('a', 0, 1, 0, 1),
    lost(0, { value: 'a', version: 1 }, 1, 2, 3),
    cas('b', 1, 2, 4, 5),
    del(3, 6, 7),
    get(null, null, 3, 8, 9),
  ],
  'an unknown set that was seen': [unknown('set', 'u', 0), get('u', 7, 9, 5, 6), get('u', 7, 9, 7, 8)],
  'an unknown set that never was seen': [set('a', 1, 0, 1), unknown('set', 'u', 2), get('a', 1, 3, 5, 6)],
  'an unknown deletion that explains a miss': [
    set('a', 1, 0, 1),
    unknown('del', null, 2),
    get(null, null, 2, 5, 6),
  ],
  'increments with unknown increments between them': [
    incr(1, 1, 0, 1),
    unknown('incr', 1, 2),
    unknown('incr', 1, 2),
    incr(3, 4, 5, 6),
    unknown('incr', 1, 7),
    get(4, 9, 9, 8, 9),
  ],
  'an unknown conditional set whose version a later conditional set expects': [
    set('a', 1, 0, 1),
    operation('cas', [2, null], { argument: 'u', expectedVersion: 1 }),
    get('u', 2, 2, 5, 6),
    cas('c', 2, 3, 7, 8),
  ],
  'a miss after a reported eviction (rule 23)': [
    set('a', 1, 0, 1),
    evict(1, 2, 3),
    get(null, null, 2, 2, 4),
    cas('b', 0, 3, 5, 6),
  ],
  'an eviction of an unread value that an unknown set wrote': [
    set('a', 1, 0, 1),
    unknown('set', 'u', 2),
    evict(2, 3, 4),
    get(null, null, 3, 5, 6),
  ],
  'a counter that restarts after its eviction': [incr(1, 1, 0, 1), evict(1, 2, 3), incr(1, 3, 4, 5)],
  'a higher epoch after a lower epoch': [
    set('a', 3, 0, 1),
    { ...set('b', 4, 2, 3), ...at(4, 2) },
    { ...get('b', 4, 4, 5, 6), ...at(4, 2) },
  ],
  'a page of a scan with the epoch of another slot': [
    { ...set('a', 3, 0, 1), ...at(3, 2) },
    { ...get('a', 3, 4, 2, 3), ...at(4, 1), inPage: true },
    { ...get('a', 3, 3, 4, 5), ...at(4, 2) },
  ],
}

const illegal: Record<string, Operation[]> = {
  'a version that decreases when the slot moves (rule 25)': [
    set('a', 3, 0, 1),
    { ...set('b', 2, 2, 3), ...at(2, 2) },
    { ...get('b', 2, 4, 5, 6), ...at(4, 2) },
  ],
  'a scan page with a value that was replaced before the request': [
    { ...set('a', 3, 0, 1), ...at(3, 2) },
    { ...set('b', 4, 2, 3), ...at(4, 2) },
    { ...get('a', 3, 3, 5, 6), ...at(3, 3), inPage: true },
  ],
  'a read of an older version after the newer write has returned': [
    set('a', 1, 0, 1),
    set('b', 2, 2, 3),
    get('a', 1, 1, 4, 5),
  ],
  'an eviction that removes a newer version than it chose (rule 23)': [
    set('a', 1, 0, 1),
    set('b', 2, 2, 3),
    evict(1, 3, 4),
    get(null, null, 3, 5, 6),
  ],
  'a miss that was both called and positioned before the eviction': [
    set('a', 1, 0, 1),
    get(null, null, 1, 2, 3),
    evict(1, 2, 4),
  ],
  'a value returned by a read that began after its eviction was reported': [
    set('a', 1, 0, 1),
    evict(1, 3, 4),
    get('a', 1, 2, 5, 6),
  ],
  'an eviction of an entry that no client wrote': [evict(1, 2, 3)],
  'a stale value at a new position': [set('a', 1, 0, 1), set('b', 2, 2, 3), get('a', 1, 2, 4, 5)],
  'a lost write': [set('a', 1, 0, 1), get(null, null, 2, 2, 3)],
  'a lost write that was overwritten by a shorter log (the version is used twice)': [
    set('a', 1, 0, 1),
    set('b', 1, 2, 3),
    get('b', 1, 1, 4, 5),
  ],
  'a double increment': [incr(1, 1, 0, 1), incr(3, 3, 2, 3)],
  'a counter under the version of an earlier value': [incr(1, 1, 0, 1), incr(2, 2, 2, 3), get(2, 1, 2, 4, 5)],
  'a double increment seen by a read': [incr(1, 1, 0, 1), get(2, 2, 2, 2, 3)],
  'an increment that vanished': [incr(1, 1, 0, 1), incr(2, 2, 2, 3), incr(2, 3, 4, 5)],
  'reads that go back to an older value': [
    set('a', 1, 0, 1),
    { ...set('b', 2, 2, 20), process: 'c2' },
    get('b', 2, 2, 4, 5),
    get('a', 1, 1, 6, 7),
  ],
  'a failed operation that took effect': [
    set('a', 1, 0, 1),
    operation('set', [2, 3], { type: 'fail', argument: 'f', applied: false }),
    get('f', 2, 2, 4, 5),
  ],
  'a conditional set that ignored its condition': [
    set('a', 1, 0, 1),
    set('b', 2, 2, 3),
    cas('c', 1, 3, 4, 5),
  ],
  'a conditional set that failed although its condition held': [
    set('a', 1, 0, 1),
    lost(1, { value: 'a', version: 1 }, 1, 2, 3),
  ],
  'a deletion of an entry that answers "did not exist"': [
    set('a', 1, 0, 1),
    operation('del', [2, 3], { applied: false, seen: nothing, ...at(1) }),
  ],
  'an unknown set whose effect precedes its call': [get('u', 1, 1, 0, 1), unknown('set', 'u', 5)],
  'an unknown deletion that cannot explain an earlier miss': [
    set('a', 1, 0, 1),
    get(null, null, 2, 2, 3),
    unknown('del', null, 5),
  ],
  'one unknown increment used twice': [
    incr(1, 1, 0, 1),
    unknown('incr', 1, 2),
    incr(3, 3, 3, 4),
    incr(5, 5, 5, 6),
  ],
  'a value that no client wrote': [get('ghost', 1, 1, 0, 1)],
  'a value that every read shows under a version that is not its own': [
    set('a', 4, 0, 1),
    get('a', 3, 4, 2, 3),
    get('a', 3, 4, 4, 5),
  ],
  'a write that returns a different version than it was given': [{ ...set('a', 4, 0, 1), ...at(5) }],
  'a write whose position contradicts real time': [set('b', 5, 0, 1), set('a', 4, 2, 3)],
  'an answer without a position': [operation('get', [0, 1], { seen: nothing })],
}

describe('checking a history', () => {
  it('a history is saved as JSON lines and a page for each model, and the saved lines get the same verdict', () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'judge-'))
    const history = [
      ...(illegal['a lost write'] ?? []),
      { ...incr(1, 1, 0, 1), key: 'counter' },
      { ...set('a', 1, 0, 1), key: 'brief-1', ttl: 5 },
    ]
    const printed = writeHistories(path.join(directory, 'seed-7'), history).filter(
      (line) => !line.startsWith(' '),
    )
    const verdicts = ['cas-register', 'counter', 'ttl-key'].map((name) => {
      const file = path.join(directory, `seed-7-${name}`)
      expect(readFileSync(`${file}.html`, 'utf8')).toContain('<!doctype html>')
      const model = modelNamed(name)
      if (model === undefined) throw new Error(`no model ${name}`)
      return `${checkHistory(readHistory(`${file}.jsonl`, model)).verdict} as a ${name}: ${file}.html`
    })
    expect(printed).toEqual(verdicts)
    expect(verdicts.map((text) => text.split(' ')[0])).toEqual(['illegal', 'ok', 'ok'])
    rmSync(directory, { recursive: true })
  })

  for (const [name, history] of Object.entries(legal))
    it(`the history checker accepts ${name}`, () => expect(judgeHistory(history)).toEqual([]))
  for (const [name, history] of Object.entries(illegal))
    it(`the history checker reports ${name}`, () => expect(judgeHistory(history)).toHaveLength(1))
  it('the history checker checks each key separately', () =>
    expect(judgeHistory([set('a', 1, 0, 1), { ...get(null, null, 1, 2, 3), key: 'other' }])).toEqual([]))
})

describe('counters', () => {
  const history = [incr(1, 1, 0, 1), incr(2, 2, 2, 3), unknown('incr', 1, 4)]
  const verdict = (final: number | null) => checkCounters(totalCounters(history, new Map([['k', final]])))
  it('the counter checker accepts the acknowledged increments plus any increments of unknown outcome', () => {
    expect(verdict(2)).toEqual([])
    expect(verdict(3)).toEqual([])
  })
  it('the counter checker reports a lost increment', () => expect(verdict(1)).toHaveLength(1))
  it('the counter checker reports a double increment', () => expect(verdict(4)).toHaveLength(1))
  it('the counter checker reports a counter that could not be read', () =>
    expect(verdict(null)).toHaveLength(1))
})

describe('final values', () => {
  const verdict = (seen: Seen, ...history: Operation[]) => checkPresence(history, new Map([['k', seen]]))
  it('the presence checker accepts the newest acknowledged write', () =>
    expect(verdict({ value: 'b', version: 2 }, set('a', 1, 0, 1), set('b', 2, 2, 3))).toEqual([]))
  it('the presence checker accepts a missing key if the newest write is a deletion', () =>
    expect(verdict(nothing, set('a', 1, 0, 1), del(2, 2, 3))).toEqual([]))
  it('the presence checker reports a lost write', () =>
    expect(verdict(nothing, set('a', 1, 0, 1))).toHaveLength(1))
  it('the presence checker accepts an evicted write, whether the final read misses it or still shows it', () => {
    expect(verdict(nothing, set('a', 1, 0, 1), evict(1, 2, 3))).toEqual([])
    expect(verdict({ value: 'a', version: 1 }, set('a', 1, 0, 1), evict(1, 2, 3))).toEqual([])
  })
  it('the presence checker reports a missing write if only an older write was evicted', () =>
    expect(verdict(nothing, set('a', 1, 0, 1), evict(1, 2, 3), set('b', 3, 4, 5))).toHaveLength(1))
  it('the presence checker reports an outdated value', () =>
    expect(verdict({ value: 'a', version: 1 }, set('a', 1, 0, 1), set('b', 2, 2, 3))).toHaveLength(1))
  it('the presence checker reports a deleted value that has come back', () =>
    expect(verdict({ value: 'a', version: 1 }, set('a', 1, 0, 1), del(2, 2, 3))).toHaveLength(1))
  it('the presence checker reports a key that could not be read', () =>
    expect(checkPresence([set('a', 1, 0, 1)], new Map())).toHaveLength(1))
})

describe('answers without versions and positions', () => {
  const bare = (f: 'get' | 'set', value: string, call: number, end: number): Operation =>
    operation(f, [call, end], { argument: f === 'set' ? value : null, seen: { value, version: null } })

  it('the linearizability checker judges answers without versions by their values', () => {
    const sound = [
      bare('set', 'a', 0, 1),
      bare('get', 'a', 2, 3),
      bare('set', 'b', 4, 5),
      bare('get', 'b', 6, 7),
    ]
    expect(checkLinearizable(new Map([['k', sound]]))).toEqual([])
    const stale = [...sound, bare('get', 'a', 8, 9)]
    expect(checkLinearizable(new Map([['k', stale]]))).toMatchObject([{ message: 'k is not linearizable' }])
  })
})
