// What a leader predicts about its unapplied log must be what a real state machine does (docs/internals/programs.md, "Running ahead").
import { encodeSection, limits, PARTS_MARK, slotOf } from '@quorate/protocol'
import { IN_FLIGHT_MAX } from '@quorate/runtime'
import { createShardState } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import { Proposals } from '../../../src/replication/group/proposals.ts'
import { ProgramBatch } from '../../../src/shard/programs/program-batch.ts'
import { UnappliedEntries, VALUE_BYTES_MAX } from '../../../src/shard/programs/unapplied-entries.ts'
import { bytes, increment, put, read } from '../../support/program-world.ts'

const group = 1
const never = 2 ** 50
const slot = slotOf(bytes('{t}'))
const session = (version = 1) => ({ group, version })
const slots = new Uint8Array(2_048)
slots[slot >> 3] = 1 << (slot & 7)

const runner = {
  *run(program, host) {
    yield
    const { reply = 'OK', effects = [] } = program(host)
    return { reply: bytes(reply), effects, removesFirst: false, work: 1 }
  },
}

/** A leader whose test decides when entries are applied. Its shard serves the slot of `{t}`, and has the sessions 1 and 2. */
class Leader {
  readonly state = createShardState(group)
  readonly proposals = new Proposals()
  readonly raft = { lastIndex: 0 }
  readonly unapplied = new UnappliedEntries(this)
  stamp = 1
  readonly #log = []
  #sequence = 0

  constructor() {
    const open = { kind: 'openSession', group, notAfter: never }
    this.append({ kind: 'found', group, epoch: 1, slots }, open, open)
    this.apply()
  }

  predict(): boolean {
    this.unapplied.predict()
    return this.unapplied.isPredicted
  }

  append(...sections): void {
    this.appendBytes(Buffer.concat(sections.map(encodeSection)))
  }

  appendBytes(payload: Uint8Array, requester = {}): void {
    const index = (this.raft.lastIndex += 1)
    this.#log.push({ index, term: 1, type: 'commands', stamp: this.stamp, payload })
    this.proposals.appended(index, 1, [{ requester }], payload)
  }

  /** Applies `count` entries, and returns the outcomes of the programs in them. */
  apply(count = Infinity): string[] {
    return this.#log.splice(0, count).flatMap((entry) => {
      const [answers] = this.state.apply(entry, [])
      this.unapplied.applied(entry.index)
      return answers.flatMap(
        ({ code, result }) => code ?? (result.reply ? String(Buffer.from(result.reply)) : []),
      )
    })
  }

  /** Runs a batch, and appends it with the `held` sections. Returns false if it has to wait. */
  run(body, { held = [], whileSuspended = () => {}, isDropped = false, ...fields } = {}): boolean {
    if (!this.predict()) return false
    const sequence = fields.sequence ?? (this.#sequence += 1)
    const attempt = { session: session(), sequence, ackedUpTo: 0, notAfter: never, settles: false, ...fields }
    const deps = { state: this.state, unapplied: this.unapplied.entries, runner, settings: {} }
    const batch = new ProgramBatch(
      { ...deps, admit: () => () => {} },
      [{ slot, attempt, request: { slot, body } }],
      this.stamp,
    )
    for (const _ of batch.run()) whileSuspended()
    if (batch.rows.conflictIndex > 0) return false
    const base = this.raft.lastIndex
    const programs = batch.runs.flatMap(({ logged }) => logged).map(({ logged }) => logged)
    const section = encodeSection({ kind: 'effects', group, base, programs })
    const requester = {}
    this.unapplied.proposed(base, { effects: batch.effects, requester, sectionBytes: section.length })
    if (!isDropped) this.appendBytes(Buffer.concat([section, ...held.map(encodeSection)]), requester)
    return true
  }
}

const value = (text: string) => ({ type: 'bytes', bytes: bytes(text) })
const always = { type: 'always' }
const commands = (command, fields = {}) => ({
  kind: 'commands',
  group,
  session: session(2),
  ackedUpTo: 0,
  commands: [{ sequence: 1, notAfter: never, condition: always, ...command }],
  ...fields,
})
const set = (key: string, text: string, fields = {}) =>
  commands({ op: 'set', key: bytes(key), value: value(text), ttl: 0 }, fields)
const get = (key: string) => (host) => ({ reply: read(host, key) })

it('a program builds on the effects of all unapplied batches', () => {
  const leader = new Leader()
  for (let count = 0; count < 3; count += 1) expect(leader.run(increment('{t}n'))).toBe(true)
  leader.run(() => ({ effects: [{ op: 'delete', key: bytes('{t}n') }] }))
  expect(leader.apply(2)).toEqual(['1', '2'])
  leader.run(increment('{t}n'))
  expect(leader.apply()).toEqual(['3', 'OK', '1'])
})

const transaction = commands({
  op: 'transact',
  key: bytes('{t}first'),
  changes: ['{t}first', '{t}k'].map((key) => ({
    op: 'set',
    key: bytes(key),
    value: value('v'),
    ttl: 0,
    condition: always,
  })),
})

it.each([
  ['a native write', set('{t}k', 'v')],
  ['a transaction', transaction],
  ['an eviction', { kind: 'evict', group, victims: [{ key: bytes('{t}k'), version: 3 }] }],
  ['a lock', { kind: 'lock', group, key: bytes('{t}k'), epoch: 1, version: 0, claim: null }],
])('a program waits for %s only if it reads or writes one of its keys', (_, section) => {
  const leader = new Leader()
  leader.append(section)
  expect(leader.run(get('{t}k'))).toBe(false)
  expect(leader.run(() => ({ effects: [put('{t}k', 'blind')] }))).toBe(false)
  expect(leader.run(increment('{t}other'))).toBe(true)
  leader.apply(1)
  expect(leader.run(get('{t}k'))).toBe(true)
})

it('a native write in the log entry of a batch is newer than the batch', () => {
  const leader = new Leader()
  leader.run(increment('{t}k'), { held: [set('{t}k', '7')] })
  expect(leader.run(increment('{t}k'))).toBe(false)
  leader.apply()
  leader.run(increment('{t}k'))
  expect(leader.apply()).toEqual(['8'])
})

it.each([
  { kind: 'tick' },
  { kind: 'mark', isTracked: true },
  { kind: 'watched', isWatched: true },
  { kind: 'noeviction', planEpoch: 7 },
  { kind: 'raise', versions: 5 },
  { kind: 'openSession', notAfter: never },
  { kind: 'sweep', limit: 10 },
])('a program runs ahead of a section of the kind $kind', (section) => {
  const leader = new Leader()
  leader.append({ group, ...section })
  expect(leader.run(increment('{t}n'))).toBe(true)
  expect(leader.apply()).toEqual(['1'])
})

it.each([
  { kind: 'closeSession', session: session() },
  { kind: 'found', epoch: 1, slots },
  { kind: 'move', step: 'freeze', move: 2, slots: [slot], digests: [], lastVersion: 0, clock: 0 },
  { kind: 'stage', move: 2, entries: [], absent: [bytes('x')] },
  { kind: 'purge', move: 2, slots: [slot], keys: [bytes('{t}x')] },
  { kind: 'effects', base: 1, programs: [{ attempt: null, slot, result: null, effects: [] }] },
])('no program runs until a section of the kind $kind is applied', (section) => {
  const leader = new Leader()
  leader.append({ group, ...section })
  leader.append({ kind: 'tick', group })
  expect(leader.predict()).toBe(false)
  leader.apply(1)
  expect(leader.predict()).toBe(true)
})

it('no program runs ahead of the parts of a large program', () => {
  const leader = new Leader()
  leader.appendBytes(Buffer.concat([Buffer.of(PARTS_MARK), encodeSection({ kind: 'tick', group })]))
  expect(leader.predict()).toBe(false)
})

it('no program runs ahead of a configuration, or of an entry of an earlier term', () => {
  const leader = new Leader()
  // The leader has made neither of these of proposals.
  leader.raft.lastIndex += 1
  leader.append({ kind: 'tick', group })
  expect(leader.predict()).toBe(false)
})

it('nothing builds on a batch whose section was dropped', () => {
  const leader = new Leader()
  leader.run(increment('{t}n'), { isDropped: true })
  leader.append({ kind: 'tick', group })
  leader.run(increment('{t}n'))
  expect(leader.apply()).toEqual(['1'])
})

it.each([0, 1])(
  'a program never splices into an expired entry that a sweep removes first, after %i applied',
  (count) => {
    const leader = new Leader()
    const long = 'x'.repeat(200)
    leader.run(() => ({ effects: [put('{t}k', long, { expiresAt: 10 })] }))
    leader.apply(count)
    leader.stamp = 10
    leader.append({ kind: 'sweep', group, limit: 10 })
    expect(leader.run(() => ({ effects: [put('{t}k', `${long}y`)] }))).toBe(true)
    leader.apply()
    leader.run(get('{t}k'))
    expect(leader.apply()).toEqual([`${long}y`])
  },
)

it('an unapplied change has a version that no WATCH can have seen', () => {
  const leader = new Leader()
  const version = (host) => ({ reply: String(host.read(bytes('{t}n')).version) })
  leader.run(increment('{t}n'))
  leader.apply()
  leader.run(version)
  leader.run(increment('{t}n'))
  leader.run(version)
  expect(leader.apply()).toEqual(['3', '2', '-1'])
})

it('a retry behind its unapplied original gets the reply of the original', () => {
  const leader = new Leader()
  leader.run(increment('{t}n'), { sequence: 1 })
  leader.run(increment('{t}n'), { sequence: 1 })
  expect(leader.apply()).toEqual(['1', '1'])
})

it('a program does not run once an unapplied program or native write has acknowledged or used its sequence', () => {
  const leader = new Leader()
  leader.run(increment('{t}n'), { sequence: 3, ackedUpTo: 2 })
  leader.run(increment('{t}n'), { sequence: 2 })
  leader.append(set('{t}k', 'v', { session: session(), ackedUpTo: 5 }))
  leader.run(increment('{t}n'), { sequence: 5 })
  leader.append(set('{t}k', 'v'))
  leader.run(increment('{t}n'), { session: session(2), sequence: 1 })
  leader.run(get('{t}n'), { sequence: 6 })
  expect(leader.apply()).toEqual(['1', 'STALE', 'STALE', 'STALE', '1'])
})

it('an attempt counts although its session seems to have expired, because an earlier entry may keep the session alive', () => {
  const leader = new Leader()
  leader.stamp = limits.sessionIdleMs
  leader.append(set('{t}k', 'v', { session: session() }))
  leader.stamp += 10
  leader.run(increment('{t}n'), { sequence: 6, ackedUpTo: 5 })
  leader.apply(1)
  leader.run(increment('{t}n'), { sequence: 5 })
  expect(leader.apply()).toEqual(['SESSION_WINDOW', 'STALE'])
})

it('unapplied replies count towards the space of their session', () => {
  const leader = new Leader()
  const reply = 'r'.repeat(500_000)
  const run = (sequence: number) => leader.run(() => ({ reply }), { sequence })
  for (const sequence of [2, 3, 4]) {
    run(sequence)
    leader.apply()
  }
  run(5)
  run(6)
  expect(leader.apply().map((outcome) => outcome.slice(0, 14))).toEqual(['r'.repeat(14), 'SESSION_WINDOW'])
})

it('a suspended batch reads the right entries while apply and a checkpoint go on beneath it', () => {
  const leader = new Leader()
  leader.run(increment('{t}n'))
  leader.append(set('{t}k', 'native'))
  const whileSuspended = () => {
    leader.state.freeze()
    expect(leader.apply()).toEqual(['1'])
    leader.state.release()
  }
  const both = (host) => ({ reply: `${read(host, '{t}n')} ${read(host, '{t}k')}` })
  expect(leader.run(both, { whileSuspended })).toBe(true)
  expect(leader.apply()).toEqual(['1 native'])
})

it('small splices of large values stop running ahead once the values fill their memory', () => {
  const leader = new Leader()
  const large = Buffer.alloc(1_000_000)
  leader.run(() => ({ effects: [put('{t}k', large)] }))
  leader.apply()
  let count = 0
  const edit = () => ({ effects: [put('{t}k', Buffer.from(large).fill(count + 1, 0, 1))] })
  while (count < 30 && leader.run(edit)) count += 1
  expect(count).toBe(Math.ceil(VALUE_BYTES_MAX / large.length))
  leader.apply(1)
  expect(leader.run(edit)).toBe(true)
})

it.each([
  ['entries', IN_FLIGHT_MAX, { kind: 'tick', group }],
  ['bytes', 2, set('{t}k', 'x'.repeat(500_000))],
])('a batch runs ahead of a bounded number of %s', (_, most, section) => {
  const leader = new Leader()
  for (let count = 0; count < most; count += 1) leader.append(section)
  expect(leader.predict()).toBe(true)
  leader.append(section)
  expect(leader.predict()).toBe(false)
})

it('new deadlines of large values stop running ahead once the values fill their memory', () => {
  const leader = new Leader()
  const large = Buffer.alloc(1_000_000)
  const keys = Array.from({ length: 20 }, (_, at) => `{t}${at}`)
  for (const key of keys) {
    leader.run(() => ({ effects: [put(key, large)] }))
    leader.apply()
  }
  const hasRun = keys.filter((key) =>
    leader.run(() => ({ effects: [{ op: 'expire', key: bytes(key), expiresAt: never }] })),
  )
  expect(hasRun.length).toBe(Math.ceil(VALUE_BYTES_MAX / large.length))
})
