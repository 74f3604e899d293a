// Eviction: which entries go and which stay, and what the hand and the cursor choose (docs/internals/time.md, "Eviction").
import type { Command, Section, Victim } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { addHash, hashOf, subtractHash } from '../../src/hash.ts'
import { createScrub, ENTRY_OVERHEAD_BYTES, rowKind } from '../../src/index.ts'
import { decodeMachineHeader, encodeMachineHeader } from '../../src/machine-header.ts'
import type { SlotState } from '../../src/slots/slot-owner.ts'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from '../support/replica.ts'

const never = Number.MAX_SAFE_INTEGER
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
const textOf = (key: Uint8Array): string => new TextDecoder().decode(key)

/** A shard with one session, written one key at a time. */
class EvictionTestShard {
  readonly replica: StateTestReplica
  #sequence = 0

  constructor(hotBytesMax = 1_048_576) {
    this.replica = new StateTestReplica(hotBytesMax)
    const open: Section = { kind: 'openSession', group: GROUP, notAfter: never }
    this.replica.append(commandsEntry(1_000, open, foundAll(4)))
  }

  run(body: Pick<Command, 'op' | 'key'> & Partial<Omit<Extract<Command, { op: 'set' }>, 'op'>>): number {
    this.#sequence += 1
    const command = {
      condition: { type: 'always' },
      sequence: this.#sequence,
      notAfter: never,
      ...body,
    } as Command
    const session = { group: GROUP, version: 1 }
    const ackedUpTo = this.#sequence - 1
    const section: Section = { kind: 'commands', group: GROUP, session, ackedUpTo, commands: [command] }
    const [[answer] = []] = this.replica.append(commandsEntry(1_000, section))
    if (answer?.type !== 'applied') throw new Error(`not applied: ${answer?.code}`)
    return this.replica.state.lastVersion
  }

  set(name: string, options: Partial<Extract<Command, { op: 'set' }>> = {}): number {
    return this.run({
      op: 'set',
      key: bytesOf(name),
      value: { type: 'integer', integer: 1 },
      ttl: 0,
      ...options,
    })
  }

  evict(...victims: Victim[]): string[] {
    this.replica.append(commandsEntry(1_000, { kind: 'evict', group: GROUP, victims }))
    return this.replica.state.removals.map(({ cause, key }) => `${cause} ${textOf(key)}`)
  }

  has(name: string): boolean {
    const [answer] = this.replica.read([bytesOf(name)], 1_000)
    return answer?.type === 'applied' && answer.result.type === 'entry'
  }

  /** Writes a checkpoint in which a move has brought all slots into this state, and restarts from it. */
  restate(state: Extract<SlotState, 'leaving' | 'gone' | 'arriving'>): void {
    this.replica.checkpoint()
    const row = this.replica.storedRows.find(({ kind }) => kind === rowKind.ownership)?.value
    const machine = this.replica.storedMachine
    if (row === undefined || machine === null) throw new Error('no checkpoint')
    const head = decodeMachineHeader(machine)
    const slotHash = { ...head.slotHash }
    subtractHash(slotHash, hashOf([], [row]))
    row[5] = ['leaving', 'gone', 'arriving'].indexOf(state) + 2
    new DataView(row.buffer, row.byteOffset).setFloat64(6, 9, true)
    addHash(slotHash, hashOf([], [row]))
    machine.set(encodeMachineHeader({ ...head, slotHash }))
    this.replica.restart()
  }

  choose(count: number, bytes = Number.POSITIVE_INFINITY): string[] {
    return (this.replica.state.chooseVictims(bytes, count) ?? []).map(({ key }) => textOf(key))
  }

  chooseCold(): string[] {
    const victims: string[] = []
    const first = this.replica.state.scanCold()
    let scan = first
    do {
      scan?.complete(this.replica.scan(scan))
      victims.push(...(scan?.victims ?? []).map(({ key }) => textOf(key)))
      scan = this.replica.state.scanCold()
    } while (scan !== null && (scan.slot !== first?.slot || scan.key.length > 0))
    return victims.toSorted()
  }
}

describe('evictions', () => {
  test('rule 23: an eviction removes an entry only at the chosen version, so a newer write survives', () => {
    const shard = new EvictionTestShard()
    const key = bytesOf('k')
    const chosen = shard.set('k')
    const newer = shard.set('k')
    expect(shard.evict({ key, version: chosen })).toEqual([])
    expect(shard.has('k')).toBe(true)
    expect(shard.evict({ key, version: newer }, { key, version: newer })).toEqual(['evicted k'])
    expect(shard.has('k')).toBe(false)
  })

  test('an eviction uses the next version, so a later write of the key gets a higher version', () => {
    const shard = new EvictionTestShard()
    const version = shard.set('k')
    shard.evict({ key: bytesOf('k'), version })
    expect(shard.replica.state.removals).toMatchObject([
      { cause: 'evicted', slotEpoch: 4, removedVersion: version, version: version + 1, deadline: 0 },
    ])
    expect(shard.set('k')).toBe(version + 2)
  })

  test('an entry written with evict: false is never evicted, even after touch, persist, incr and a restart', () => {
    const shard = new EvictionTestShard(0)
    const key = bytesOf('k')
    shard.set('k', { evict: false })
    for (const body of [{ op: 'incr', by: 1 }, { op: 'touch', ttl: 9_000 }, { op: 'persist' }] as const) {
      const version = shard.run({ ...body, key })
      shard.replica.checkpoint()
      shard.replica.restart()
      expect(shard.evict({ key, version })).toEqual([])
      expect(shard.replica.state.stats.pinnedBytes).toBe(1 + 9 + 64)
    }
    const version = shard.set('k')
    expect(shard.replica.state.stats.pinnedBytes).toBe(0)
    expect(shard.evict({ key, version })).toEqual(['evicted k'])
  })

  test('an eviction of 1,000 keys in slots that are not served removes nothing', () => {
    const replica = new StateTestReplica(0)
    const victims = Array.from({ length: 1_000 }, (_, at) => ({ key: bytesOf(`k${at}`), version: at + 1 }))
    replica.append(commandsEntry(1_000, { kind: 'evict', group: GROUP, victims }))
    expect(replica.state.removals).toEqual([])
  })

  test.each(['gone', 'arriving'] as const)(
    'entries in slots that are %s are neither chosen for eviction nor evicted',
    (state) => {
      const shard = new EvictionTestShard()
      const versions = ['a', 'b', 'c'].map((name) => shard.set(name))
      shard.restate(state)
      const unserved = { keys: 0, bytes: 0, unservedBytes: 3 * (1 + 9 + 64) }
      expect(shard.replica.state.stats).toMatchObject(unserved)
      expect(shard.chooseCold()).toEqual([])
      const victims = ['a', 'b', 'c'].map((name, at) => ({ key: bytesOf(name), version: versions[at] ?? 0 }))
      expect(shard.evict(...victims)).toEqual([])
      expect(shard.replica.state.stats).toMatchObject(unserved)
      // The evictions have brought these entries into memory.
      for (let round = 0; round < 3; round++) expect(shard.choose(9)).toEqual([])
    },
  )

  test('entries in a leaving slot can be evicted, because the shard serves the slot until the freeze', () => {
    const shard = new EvictionTestShard()
    const version = shard.set('k')
    shard.restate('leaving')
    expect(shard.chooseCold()).toEqual(['k'])
    expect(shard.evict({ key: bytesOf('k'), version })).toEqual(['evicted k'])
  })

  test('a sweep still removes its full limit if an eviction in the same log entry takes the first expired keys', () => {
    const shard = new EvictionTestShard(0)
    const versions = ['a', 'b', 'c', 'd', 'e'].map((name) => shard.set(name, { ttl: 10 }))
    shard.replica.checkpoint()
    shard.replica.restart()
    const victims = ['a', 'b'].map((name, at) => ({ key: bytesOf(name), version: versions[at] ?? 0 }))
    const sweep: Section = { kind: 'sweep', group: GROUP, limit: 2 }
    shard.replica.append(commandsEntry(2_000, { kind: 'evict', group: GROUP, victims }, sweep))
    const gone = shard.replica.state.removals.map(({ cause, key }) => `${cause} ${textOf(key)}`)
    expect(gone).toEqual(['evicted a', 'evicted b', 'expired c', 'expired d'])
  })
})

describe('the byte count of a shard', () => {
  test('the byte count equals the size of the current entries after overwrites, deletions, evictions and expiry', () => {
    const shard = new EvictionTestShard()
    const bytes = (...lengths: readonly number[]): void => {
      const expected = lengths.reduce((sum, length) => sum + 1 + 1 + length + ENTRY_OVERHEAD_BYTES, 0)
      expect(shard.replica.state.stats).toMatchObject({ keys: lengths.length, bytes: expected })
    }
    const value = (length: number) => ({ value: { type: 'bytes', bytes: new Uint8Array(length) } as const })
    shard.set('a', value(100))
    shard.set('b', { ...value(10), ttl: 50 })
    bytes(100, 10)
    shard.set('a', value(300))
    bytes(300, 10)
    shard.replica.checkpoint()
    const version = shard.set('a', value(5))
    shard.set('c', value(0))
    bytes(5, 10, 0)
    shard.run({ op: 'del', key: bytesOf('c') })
    shard.run({ op: 'del', key: bytesOf('c') })
    bytes(5, 10)
    shard.evict({ key: bytesOf('a'), version })
    bytes(10)
    shard.replica.append(commandsEntry(2_000, { kind: 'sweep', group: GROUP, limit: 9 }))
    bytes()
  })
})

describe('rows of pinned entries', () => {
  test('a scrub accepts the rows of pinned entries, and detects an entry that has lost its pin', () => {
    const shard = new EvictionTestShard()
    shard.set('a', { evict: false })
    shard.set('b')
    shard.replica.checkpoint()
    const rows = shard.replica.storedRows.toSorted(
      (left, right) =>
        left.kind - right.kind || left.slot - right.slot || Buffer.compare(left.key, right.key),
    )
    const scrub = (changed: typeof rows): string | null => {
      const scrubbing = createScrub(GROUP, shard.replica.storedMachine)
      return scrubbing.rows(changed) ?? scrubbing.finish()
    }
    expect(scrub(rows)).toBeNull()
    const unpinned = rows.map((row) =>
      row.kind === 4 && row.value[0] === 2 ? { ...row, value: Uint8Array.of(1, ...row.value.slice(1)) } : row,
    )
    expect(scrub(unpinned)).toMatch(/pinned/)
  })
})

describe('the eviction hand', () => {
  test('the eviction hand goes from oldest to newest, and skips a recently read or rewritten entry once', () => {
    const shard = new EvictionTestShard()
    for (const name of ['a', 'b', 'c', 'd']) shard.set(name)
    expect(shard.has('a')).toBe(true)
    shard.set('b')
    expect(shard.choose(1)).toEqual(['c'])
    expect(shard.choose(4)).toEqual(['d'])
    // In the next round the entries that it spared are chosen.
    expect(shard.choose(4)).toEqual(['a', 'b', 'c', 'd'])
  })

  test('the eviction hand never chooses a pinned entry, a deleted entry or an outdated record of a key', () => {
    const shard = new EvictionTestShard()
    shard.set('pinned', { evict: false })
    shard.set('deleted')
    shard.set('old')
    shard.replica.checkpoint()
    shard.run({ op: 'del', key: bytesOf('deleted') })
    shard.set('old')
    const [victim, ...others] = [
      ...(shard.replica.state.chooseVictims(1e9, 9) ?? []),
      ...(shard.replica.state.chooseVictims(1e9, 9) ?? []),
    ]
    expect(others).toEqual([])
    expect(victim).toEqual({ key: bytesOf('old'), version: shard.replica.state.lastVersion })
  })

  test('chooseVictims returns null after a full round without candidates, and an empty list while there is more to check', () => {
    const shard = new EvictionTestShard()
    const { state } = shard.replica
    shard.set('pinned', { evict: false })
    shard.set('a')
    expect(shard.choose(1)).toEqual(['a'])
    // The hand goes from the middle to the end, spares all entries in a round, and finds one that is in use in the next.
    expect(shard.has('a')).toBe(true)
    expect([1, 2, 3].map(() => shard.choose(1))).toEqual([[], [], ['a']])
    shard.run({ op: 'del', key: bytesOf('a') })
    expect([1, 2, 3].map(() => state.chooseVictims(1e9, 1))).toEqual([[], [], null])
    shard.set('b')
    expect(shard.choose(1)).toEqual(['b'])
  })

  test('the eviction hand stops when it has chosen the requested number of bytes', () => {
    const shard = new EvictionTestShard()
    for (const name of ['a', 'b', 'c', 'd']) shard.set(name)
    expect(shard.choose(9, 75)).toEqual(['a', 'b'])
  })
})

describe('the eviction cursor over the store', () => {
  test('after a restart, the cursor chooses the entries that were not used since, and the hand chooses the used entries', () => {
    const shard = new EvictionTestShard()
    const names = Array.from({ length: 200 }, (_, at) => `{same}${1_000 + at}`)
    for (const name of names) shard.set(name)
    shard.set('pinned', { evict: false })
    shard.replica.checkpoint()
    shard.replica.restart()
    expect(shard.choose(9)).toEqual([])
    expect(shard.has(names[7] ?? '')).toBe(true)
    expect(shard.chooseCold()).toEqual(names.filter((_, at) => at !== 7))
    expect(shard.choose(9)).toEqual([names[7]])
  })
})
