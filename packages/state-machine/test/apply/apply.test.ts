// Apply with log entries that no correct leader makes, and with a host that breaks the contract.
import type { KeyCommandBody, Section } from '@quorate/protocol'
import { encodeSection } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { BadStateError, createShardState, rowKind } from '../../src/index.ts'
import { commandsEntry, foundAll, foundFor, GROUP, payloadOf, StateTestReplica } from '../support/replica.ts'
import { plain } from '../support/plain.ts'
import { storedChange } from '../support/stored-change.ts'

const key = new TextEncoder().encode('k')
const otherKey = new TextEncoder().encode('other')
const open: Section = { kind: 'openSession', group: GROUP, notAfter: 9e9 }
const session = { group: GROUP, version: 1 }

function incrSection(sequence: number, keys: readonly Uint8Array[] = [key]): Section {
  const commands = keys.map(
    (each, at) => ({ op: 'incr', sequence: sequence + at, notAfter: 9e9, key: each, by: 1 }) as const,
  )
  return { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }
}

function started(hotBytesMax = 0): StateTestReplica {
  const replica = new StateTestReplica(hotBytesMax)
  replica.append(commandsEntry(1_000, foundFor([key, otherKey], 1), open))
  return replica
}

/** Makes a replica whose store holds a key that its memory does not. */
function forgetful(): StateTestReplica {
  const replica = started(0)
  replica.append(commandsEntry(1_000, incrSection(1)))
  replica.checkpoint()
  return replica
}

/** Makes a seed that lets every look-up fail while there is trouble. */
function fragileSeed() {
  return {
    trouble: false,
    high: 2,
    get low(): number {
      if (this.trouble) throw new RangeError('Array buffer allocation failed')
      return 1
    },
  }
}

test('small commands that rewrite large values merge a checkpoint faster than they fill the overlay', () => {
  const replica = new StateTestReplica(64_000_000)
  replica.append(commandsEntry(1_000, foundAll(1), open))
  let sequence = 0
  const write = (at: number, body: KeyCommandBody): void => {
    const commands = [{ ...body, sequence: (sequence += 1), notAfter: 9e9, key: Buffer.from(`k${at}`) }]
    replica.append(commandsEntry(1_000, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }))
  }
  const condition = { type: 'always' } as const
  const value = { type: 'bytes', bytes: new Uint8Array(20_000) } as const
  for (let at = 0; at < 50; at++) write(at, { op: 'set', condition, value, ttl: 0 })
  replica.checkpoint()
  expect(replica.state.cache.needsTrim).toBe(true)
  for (let at = 0; at < 10; at++) write(at, { op: 'touch', condition, ttl: 60_000 })
  expect(replica.state.cache.needsTrim).toBe(false)
})

describe('apply', () => {
  test('E8: apply gives the same result for arbitrary bytes on every replica, never throws, and continues afterwards', async () => {
    const good = payloadOf([incrSection(1), open])
    const damaged = fc
      .record({ at: fc.nat(good.length - 1), byte: fc.nat(255), cut: fc.nat(good.length) })
      .map(({ at, byte, cut }) => good.map((old, place) => (place === at ? byte : old)).slice(0, cut))
    await fc.assert(
      fc.property(fc.array(fc.oneof(damaged, fc.uint8Array()), { maxLength: 8 }), (payloads) => {
        const [one, other] = [started(0), started(1_000_000)]
        other.checkpoint()
        for (const payload of payloads) {
          const entry = { type: 'commands', stamp: 1_000, payload } as const
          expect(plain(one.append(entry))).toBe(plain(other.append(entry)))
        }
        expect(one.state.stateHash()).toBe(other.state.stateHash())
        expect(one.state.appliedIndex).toBe(payloads.length + 1)
      }),
    )
  })

  test('E8: apply answers an undecodable payload with one refusal and changes nothing', () => {
    const replica = started()
    const before = replica.state.stateHash()
    const payload = new Uint8Array([...encodeSection(incrSection(1)), 0xff])
    expect(replica.append({ type: 'commands', stamp: 1_000, payload })).toMatchObject([
      [{ type: 'refused', code: 'UNKNOWN_COMMAND' }],
    ])
    expect(replica.state.stateHash()).toBe(before)
  })

  test('E8: after a prefetch throws, apply does not use the results of an earlier prefetch', () => {
    const keySeed = fragileSeed()
    const state = createShardState(GROUP, { keySeed, hotBytesMax: 0 })
    state.apply({ index: 1, term: 1, ...commandsEntry(1_000, foundFor([key], 1), open) }, [])
    state.apply({ index: 2, term: 1, ...commandsEntry(1_000, incrSection(1)) }, [])
    const row =
      Array.from(state.freeze().changes, storedChange).find(({ kind }) => kind === rowKind.entry)?.value ??
      undefined
    const entry = { index: 3, term: 1, ...commandsEntry(1_000, incrSection(2)) }
    expect(state.prefetch(entry)).toEqual([])
    state.release()
    keySeed.trouble = true
    expect(() => state.prefetch(entry)).toThrow(RangeError)
    keySeed.trouble = false
    expect(() => state.apply(entry, [])).toThrow(/expected 1 rows, got 0/)
    expect(state.prefetch(entry)).toHaveLength(1)
    expect(state.apply(entry, [row])).toMatchObject([[{ result: { type: 'counted', integer: 2 } }]])
  })

  test('E8: a failure of the local process throws instead of refusing the payload, which other replicas may have applied', () => {
    const keySeed = fragileSeed()
    const state = createShardState(GROUP, { keySeed })
    const begin = { index: 1, term: 1, ...commandsEntry(1_000, foundFor([key], 1), open) }
    state.apply(begin, [])
    const entry = { index: 2, term: 1, ...commandsEntry(1_000, incrSection(1)) }
    keySeed.trouble = true
    expect(() => state.prefetch(entry)).toThrow(RangeError)
    expect(() => state.apply(entry, [])).toThrow(RangeError)
    keySeed.trouble = false
    expect(state.prefetch(entry)).toEqual([])
    expect(state.apply(entry, [])).toMatchObject([[{ result: { type: 'counted', integer: 1 } }]])
  })

  test('E8: a malformed row makes apply throw and leaves the state unchanged', () => {
    const replica = started()
    replica.append(commandsEntry(1_000, incrSection(1)))
    replica.checkpoint()
    const before = replica.state.stateHash()
    const entry = { index: 3, term: 1, ...commandsEntry(1_000, incrSection(2)) }
    const rows = replica.state.prefetch(entry).map((row) => replica.get(row))
    expect(rows).toHaveLength(1)
    expect(() => replica.state.apply(entry, [Uint8Array.of(9, 9)])).toThrow(BadStateError)
    expect(replica.state.stateHash()).toBe(before)
    replica.state.prefetch(entry)
    expect(replica.state.apply(entry, rows)).toMatchObject([[{ result: { type: 'counted', integer: 2 } }]])
  })

  test('prefetch asks for each row once, and only for rows that are not in memory', () => {
    const replica = forgetful()
    replica.append(commandsEntry(1_000, incrSection(2)))
    const entry = { index: 4, term: 1, ...commandsEntry(1_000, incrSection(3, [key, otherKey, key])) }
    expect(replica.state.prefetch(entry)).toEqual([
      { kind: rowKind.entry, slot: expect.any(Number), key: otherKey },
    ])
    replica.checkpoint()
    expect(replica.state.prefetch(entry)).toHaveLength(2)
    expect(replica.state.prefetch({ ...entry, type: 'noop' })).toEqual([])
  })

  test('prefetch asks for rows in the order of the payload, which is their order in flight recordings', () => {
    const evict: Section = { kind: 'evict', group: GROUP, victims: [{ key: otherKey, version: 1 }] }
    const last = Uint8Array.of(7)
    const sections = [incrSection(2), evict, incrSection(3, [last, key])]
    const rows = forgetful().state.prefetch({ index: 3, term: 1, ...commandsEntry(1_000, ...sections) })
    expect(rows.map((row) => row.key)).toEqual([key, otherKey, last])
  })

  test('prefetch asks for no rows while all stored entries are in memory', () => {
    const replica = started(1_000_000)
    const incr = { index: 2, term: 1, ...commandsEntry(1_000, incrSection(1)) }
    expect(replica.state.prefetch(incr)).toEqual([])
    replica.append(incr)
    replica.checkpoint()
    const entry = { index: 3, term: 1, ...commandsEntry(1_000, incrSection(2, [key, otherKey])) }
    expect(replica.state.prefetch(entry)).toEqual([])
    expect(replica.read([otherKey], 1_000)).toMatchObject([{ result: { type: 'absent' } }])
    expect(replica.state.beginRead([otherKey], 1_000).type).toBe('answers')
    // The next process finds the entry in the store, and has nothing in memory.
    replica.restart()
    expect(replica.state.prefetch(entry)).toHaveLength(2)
    expect(replica.state.beginRead([otherKey], 1_000).type).toBe('fetch')
  })

  test('rule 27: apply still sees an entry that prefetch found in memory, even if a checkpoint evicts it in between', () => {
    const replica = started(0)
    replica.append(commandsEntry(1_000, incrSection(1)))
    replica.freeze()
    const entry = { index: 3, term: 1, ...commandsEntry(1_000, incrSection(2)) }
    expect(replica.apply(entry, () => replica.release())).toMatchObject([
      [{ result: { type: 'counted', integer: 2 } }],
    ])
    const next = { index: 4, term: 1, ...commandsEntry(1_000, incrSection(3)) }
    expect(replica.apply(next, () => replica.checkpoint())).toMatchObject([[{ result: { integer: 3 } }]])
  })

  test('apply throws if the host skips, repeats or mixes up log entries', () => {
    const entry = { index: 1, term: 2, ...commandsEntry(1_000, foundFor([key, otherKey], 1), open) }
    const state = createShardState(GROUP)
    expect(() => state.apply({ ...entry, index: 2 }, [])).toThrow(/entry 2 does not follow applied index 0/)
    expect(() => state.apply({ ...entry, stamp: 0.5 }, [])).toThrow(/stamp/)
    expect(() => state.apply(entry, [undefined])).toThrow(/expected 0 rows, got 1/)
    state.apply(entry, [])
    expect(() => state.apply(entry, [])).toThrow(/entry 1 does not follow applied index 1/)
    expect(() => state.apply({ ...entry, index: 2, term: 1 }, [])).toThrow(/term 1, below applied term 2/)
  })

  test('apply throws if it gets rows without the matching prefetch', () => {
    const { state } = forgetful()
    const next = { index: 3, term: 1, ...commandsEntry(1_000, incrSection(2, [otherKey])) }
    expect(() => state.apply(next, [undefined])).toThrow(/without its prefetch/)
    state.prefetch({ ...next, index: 4 })
    expect(() => state.apply(next, [undefined])).toThrow(/without its prefetch/)
    state.prefetch(next)
    expect(state.apply(next, [undefined])).toMatchObject([[{ result: { integer: 1 } }]])
  })

  test('a stored value shares no memory with the payload or with the rows of a checkpoint', () => {
    const replica = started(1_000_000)
    const bytes = Uint8Array.of(1, 2, 3)
    const set = {
      op: 'set',
      sequence: 1,
      notAfter: 9e9,
      key,
      value: { type: 'bytes', bytes },
      condition: { type: 'always' },
      ttl: 0,
    } as const
    const entry = {
      index: 2,
      term: 1,
      ...commandsEntry(1_000, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands: [set] }),
    }
    replica.state.apply(
      entry,
      replica.state.prefetch(entry).map(() => undefined),
    )
    entry.payload.fill(0)
    expect(replica.read([key], 1_000)).toMatchObject([{ result: { value: { bytes } } }])
    const { state } = replica
    const row =
      Array.from(state.freeze().changes, storedChange).find(({ kind }) => kind === rowKind.entry)?.value ??
      new Uint8Array(0)
    row.fill(0)
    expect(replica.read([key], 1_000)).toMatchObject([{ result: { value: { bytes } } }])
  })
})

describe('large values', () => {
  const KIB = 1_024
  const large = 1_000 * KIB
  const keys = Array.from({ length: 6 }, (_, at) => new TextEncoder().encode(`large ${at}`))

  function holding(hotBytesMax: number): StateTestReplica {
    const replica = new StateTestReplica(hotBytesMax)
    replica.append(commandsEntry(1_000, foundAll(1), open))
    for (const [at, one] of keys.entries())
      replica.append(commandsEntry(1_000, setSection(at + 1, one, large)))
    return replica
  }

  function setSection(sequence: number, one: Uint8Array, size: number, lost = 0): Section {
    const value = { type: 'bytes', bytes: new Uint8Array(size) } as const
    const condition = { type: lost > 0 ? 'ifAbsent' : 'always' } as const
    const commands = Array.from(
      { length: Math.max(1, lost) },
      (_, at) =>
        ({ op: 'set', sequence: sequence + at, notAfter: 9e9, key: one, value, condition, ttl: 0 }) as const,
    )
    return { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }
  }

  test('failed conditions return a bounded amount of values, and no values if no client waits for the answer', () => {
    const [one = key] = keys
    const answersOf = (isAnswered: boolean): { bytes: number; omitted: number } => {
      const replica = holding(100_000_000)
      const index = replica.state.appliedIndex + 1
      const entry = { index, term: 1, ...commandsEntry(1_000, setSection(7, one, 1, 500)) }
      replica.state.prefetch(entry)
      const answers = replica.state.apply(entry, [], isAnswered).flat()
      expect(answers).toHaveLength(500)
      let [bytes, omitted] = [0, 0]
      for (const answer of answers)
        if (answer.type === 'applied' && answer.result.type === 'lost') {
          omitted += Number(answer.result.valueOmitted)
          if (answer.result.value?.type === 'bytes') bytes += answer.result.value.bytes.length
        }
      return { bytes, omitted }
    }
    expect(answersOf(true)).toEqual({ bytes: 16 * large, omitted: 484 })
    expect(answersOf(false)).toEqual({ bytes: 0, omitted: 0 })
  })

  test('a read of keys whose values exceed one frame is refused as tooLarge, whether or not they are in memory', () => {
    const replica = holding(100_000_000)
    expect(replica.state.beginRead(keys, 1_000)).toEqual({ type: 'tooLarge' })
    expect(replica.state.beginRead(keys.slice(0, 4), 1_000)).toMatchObject({ type: 'answers' })
    const forgetting = holding(0)
    forgetting.checkpoint()
    const many = Array.from({ length: 20 }, () => keys).flat()
    expect(forgetting.state.beginRead(many, 1_000)).toEqual({ type: 'tooLarge' })
    expect(forgetting.read(keys.slice(0, 4), 1_000)).toHaveLength(4)
  })
})

describe('the bootstrap of a shard', () => {
  test("a shard's found command gives each slot its first epoch, and later found commands change nothing", () => {
    const replica = new StateTestReplica(0)
    expect(replica.read([key], 5)).toEqual([
      { type: 'refused', code: 'MOVED', position: { epoch: 0, version: 0, t: 5 } },
    ])
    replica.append(commandsEntry(1_000, foundAll(0)))
    expect(replica.state.stats.slots).toBe(0)
    replica.append(commandsEntry(1_000, foundAll(7)))
    const hash = replica.state.stateHash()
    replica.append(commandsEntry(1_000, foundAll(7), foundAll(9), foundAll(11, GROUP + 1)))
    expect(replica.state.stateHash()).toBe(hash)
    expect(replica.state.stats.slots).toBe(16_384)
    expect(replica.read([key], 1_005)).toEqual([
      { type: 'applied', position: { epoch: 7, version: 0, t: 1_005 }, result: { type: 'absent' } },
    ])
  })

  test("a shard's found command restarts a pending read only if one of the read's slots was not served before", () => {
    const replica = forgetful()
    const unservedKey = new TextEncoder().encode('stranger')
    const reads = [[otherKey], [otherKey, unservedKey]].map((keys) => {
      const step = replica.state.beginRead(keys, 5)
      if (step.type !== 'fetch') throw new Error(step.type)
      expect(step.rows.map((row) => row.key)).toEqual([otherKey])
      return step.ticket
    })
    replica.append(commandsEntry(1_000, foundAll(8)))
    const steps = reads.map((ticket) => replica.state.completeRead(ticket, [undefined]))
    expect(steps).toMatchObject([{ type: 'answers' }, { type: 'fetch', rows: [{}, { key: unservedKey }] }])
  })
})
