// A flush against a model in which it deletes the keys at once, on replicas that checkpoint, restart and load at different moments.
import {
  type Answer,
  type Command,
  type Effect,
  encodeLockValue,
  encodeSection,
  ENTRY_CLASSES_LEVEL,
  levelOfPayload,
  limits,
  pinnedDatabases,
  type Section,
  type SessionId,
  slotOf,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  createScrub,
  ENTRY_OVERHEAD_BYTES,
  FrozenEntries,
  HASHES,
  levelOfRow,
  type ShardState,
} from '../../src/index.ts'
import { commandsEntry, foundFor, GROUP, StateTestReplica } from '../support/replica.ts'

const [{ prefix, slot, number }] = pinnedDatabases
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
const bytesOf = (name: string): Uint8Array => Uint8Array.from(Buffer.from(name, 'latin1'))
const [a, b] = [`${text(prefix)}a`, `${text(prefix)}b`]
/** The last two are in the slot of the database, but do not belong to it. */
const names = [
  text(prefix),
  a,
  b,
  `${text(prefix)}c`,
  `${text(prefix)}d`,
  '\0db1\0{16}',
  '{16}own',
].toSorted()
const lock = text(encodeLockValue({ id: 'a'.repeat(32), ttl: 5_000, holder: 'host' }))
const ownSlot = new Uint8Array(limits.slots / 8).fill(1 << (slot & 7), slot >> 3, (slot >> 3) + 1)
const noKey = new Uint8Array(0)
const FOREVER = Number.MAX_SAFE_INTEGER

const write = fc.record({
  do: fc.constantFrom('set', 'set', 'set', 'add', 'transact', 'del', 'persist', 'put'),
  name: fc.constantFrom(...names),
  value: fc.constantFrom('short', 'a longer value', 'a longer value', lock),
  ttl: fc.constantFrom(0, 0, 50, 5_000),
  pinned: fc.constantFrom(true, true, true, false),
})
type Write = typeof write extends fc.Arbitrary<infer One> ? One : never
const step = fc.oneof(
  { weight: 6, arbitrary: write },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('flush'), after: fc.option(write) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('collect', 'collect', 'sweep') }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constantFrom('checkpoint', 'restart', 'load', 'load') }) },
)

interface ModelEntry {
  readonly value: string
  readonly deadline: number
  readonly pinned: boolean
}

class FlushRun {
  /** The first replica has everything in memory, and never restarts. */
  readonly replicas = [new StateTestReplica(1_000_000), new StateTestReplica(0), new StateTestReplica(1_500)]
  /** It includes the expired entries that are not swept. */
  readonly model = new Map<string, ModelEntry>()
  clock = 1
  readonly #session: SessionId
  #sequence = 0

  constructor() {
    for (const replica of this.replicas) replica.isReported = true
    this.append(foundFor([prefix, bytesOf('b')], 1))
    this.#session = this.append({ kind: 'openSession', group: GROUP, notAfter: FOREVER }).result.session
  }

  get state(): ShardState {
    return this.replicas[0].state
  }

  append(section: Section): Answer {
    const [first, ...others] = this.replicas.map((replica) =>
      replica.append(commandsEntry(this.clock, section)),
    )
    for (const answers of others) expect(answers).toEqual(first)
    return first[0][0]
  }

  live(name: string): ModelEntry | undefined {
    const entry = this.model.get(name)
    return entry !== undefined && (entry.deadline === 0 || entry.deadline > this.clock) ? entry : undefined
  }

  program(effects: readonly Effect[]): Section {
    const result = { type: 'program', status: 'replied', reply: noKey } as const
    return {
      kind: 'effects',
      group: GROUP,
      base: this.state.appliedIndex,
      programs: [{ attempt: null, slot, result, effects }],
    }
  }

  /** Changes the model, and returns the effect that does the same. */
  put({ name, value, ttl, pinned }: Write): Effect {
    const deadline = ttl === 0 ? 0 : this.clock + ttl
    this.model.set(name, { value, deadline, pinned })
    return {
      op: 'put',
      key: bytesOf(name),
      value: { type: 'bytes', bytes: bytesOf(value) },
      expiresAt: deadline,
      pinned,
      entryClass: undefined,
    }
  }

  write(one: Write): void {
    const key = bytesOf(one.name)
    const [live, wasStored] = [this.live(one.name), this.model.has(one.name)]
    const set = {
      op: 'set',
      key,
      value: { type: 'bytes', bytes: bytesOf(one.value) },
      ttl: one.ttl,
      ...(one.pinned && { evict: false }),
    }
    const ifAbsent = { ...set, condition: { type: 'ifAbsent' } }
    const send = (body: object): Answer => {
      this.#sequence += 1
      const commands = [{ sequence: this.#sequence, notAfter: FOREVER, key, ...body } as Command]
      return this.append({
        kind: 'commands',
        group: GROUP,
        session: this.#session,
        ackedUpTo: this.#sequence - 1,
        commands,
      })
    }
    if (one.do === 'put') this.append(this.program([this.put(one)]))
    else if (one.do === 'set') {
      this.put(one)
      send({ ...set, condition: { type: 'always' } })
    } else if (one.do === 'add' || one.do === 'transact') {
      const { result } = send(one.do === 'add' ? ifAbsent : { op: 'transact', changes: [ifAbsent] })
      expect(result.type).toBe(live === undefined ? 'written' : 'lost')
      if (live === undefined) this.put(one)
    } else {
      send({ op: one.do, condition: { type: 'ifPresent' } })
      if (live !== undefined && one.do === 'del') this.model.delete(one.name)
      else if (live !== undefined) this.model.set(one.name, { ...live, deadline: 0 })
    }
    for (const { before } of this.state.changes) expect(before).toBe(wasStored ? 'value' : 'nothing')
  }

  flush(after: Write | null = null): void {
    for (const [name, { value }] of this.model)
      if (name.startsWith(text(prefix)) && value !== lock) this.model.delete(name)
    this.append(this.program([{ op: 'flush', key: prefix }, ...(after === null ? [] : [this.put(after)])]))
    expect(this.state.flushedPrefixes).toEqual([prefix])
  }

  /** Does one step of a leader, whose page is read from a replica with little in memory. */
  collect(): void {
    const flush = this.state.flushes.of(slot)
    if (flush === undefined) return
    const request = {
      slots: [slot],
      after: noKey,
      prefix,
      limit: 2,
      bytesMax: 1e6,
      values: false,
      isFlushed: true,
    }
    const { entries } = this.replicas[1].copy(request)
    const victims = entries.length > 0 ? entries : [{ key: prefix, version: flush.version }]
    this.append({ kind: 'evict', group: GROUP, victims, inDatabases: true })
    expect(this.state.removals).toEqual([])
    for (const change of this.state.changes)
      expect(change).toMatchObject({ before: 'nothing', after: 'nothing' })
    if (entries.length === 0) expect(this.state.flushes.isEmpty).toBe(true)
  }

  sweep(): void {
    this.clock += 60
    const expired = [...this.model.keys()].filter((name) => this.live(name) === undefined)
    this.append({ kind: 'sweep', group: GROUP, limit: names.length })
    expect(this.state.removals.map(({ key }) => text(key)).toSorted()).toEqual(expired.toSorted())
    for (const name of expired) this.model.delete(name)
  }

  get liveNames(): string[] {
    return names.filter((name) => this.live(name) !== undefined)
  }

  /** Returns true if the replica knows its counts. */
  compare(replica: StateTestReplica): boolean {
    const { state } = replica
    expect(state.stateHash()).toBe(this.state.stateHash())
    expect([state.stats, state.flushes.all]).toEqual([this.state.stats, this.state.flushes.all])
    const values = replica
      .read(names.map(bytesOf), this.clock)
      .map(({ result }) => result.value && text(result.value.bytes))
    expect(values).toEqual(names.map((name) => this.live(name)?.value))
    expect(scan(replica, undefined).entries.map(({ key }) => text(key))).toEqual(this.liveNames)
    expect(scan(replica, 'keys').keys.map(({ key }) => text(key))).toEqual(this.liveNames)
    for (const { key } of state.cache.entrySizes(0, HASHES, this.clock))
      expect(this.liveNames).toContain(text(key))
    const rows = state.programRows()
    const cold = names.map(bytesOf).filter((key) => rows.needsFetch(key))
    rows.complete(
      cold,
      rows.rowKeys(cold).map((row) => replica.get(row)),
    )
    expect(names.filter((name) => rows.peek(bytesOf(name)) !== null)).toEqual(
      [...this.model.keys()].toSorted(),
    )
    const { databases } = scan(replica, 'counts')
    if (databases === null) return false
    const counted = [...this.model].filter(
      ([name, { value }]) => name.startsWith(text(prefix)) && value !== lock,
    )
    const { keys = 0, expiring = 0 } = databases.find(({ database }) => database === number) ?? {}
    expect([keys, expiring]).toEqual([
      counted.length,
      counted.filter(([, { deadline }]) => deadline > 0).length,
    ])
    return true
  }

  /** The flush accounts for exactly the pinned entries that are older than it, and the rest of the slot is in the model. */
  compareSizes(): void {
    const request = { slots: [slot], after: noKey, limit: 100, bytesMax: 1e6, values: true }
    const pinned = this.replicas[0].copy(request).entries.filter((entry) => entry.pinned)
    const { version = 0, bytes = 0 } = this.state.flushes.of(slot) ?? {}
    const sizeOf = (entries: typeof pinned): number =>
      entries.reduce(
        (sum, { key, value }) => sum + key.length + 1 + value.bytes.length + ENTRY_OVERHEAD_BYTES,
        0,
      )
    expect(bytes).toBe(sizeOf(pinned.filter((entry) => entry.version < version)))
    expect(this.state.pinnedBytesIn(slot)).toBe(sizeOf(pinned))
    for (const entry of pinned)
      if (entry.version > version) expect(this.model.get(text(entry.key))?.pinned).toBe(true)
  }

  /** A checkpoint is what a snapshot sends, and what a backup reads. */
  checkpoint(replica: StateTestReplica): void {
    replica.checkpoint()
    const machine = replica.storedMachine ?? expect.unreachable()
    const rows = replica.storedRows.toSorted(
      (left, right) =>
        left.kind - right.kind || left.slot - right.slot || Buffer.compare(left.key, right.key),
    )
    const scrub = createScrub(GROUP, machine)
    expect(scrub.rows(rows) ?? scrub.finish()).toBeNull()
    expect(rows.some((row) => levelOfRow(row) === ENTRY_CLASSES_LEVEL)).toBe(!this.state.flushes.isEmpty)
    expect(new FrozenEntries(machine, ownSlot).take(rows).map(({ key }) => text(key))).toEqual(this.liveNames)
    expect(replica.restored().stateHash()).toBe(this.state.stateHash())
  }
}

function scan(replica: StateTestReplica, returns: 'keys' | 'counts' | undefined) {
  const { state } = replica
  const section = { group: GROUP, slots: ownSlot, after: noKey, prefix: noKey, limit: 100, returns }
  let next = state.beginScan(section, state.clock, { workMax: 1e6, stepWork: 1e6 })
  while (next.type === 'fetch' || next.type === 'search')
    next = next.type === 'search' ? next.next() : state.completeScan(next.ticket, replica.walk(next.walk))
  return next.answers[0].result
}

test('a flush is the deletion of its keys for every reader, and all replicas agree on hashes, counts and sizes', async () => {
  const seen = { hidden: 0, loading: 0, restored: 0, ended: 0 }
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(step, fc.constantFrom(1, 2)), { minLength: 30, maxLength: 50 }),
      (steps) => {
        const run = new FlushRun()
        for (const [one, at] of steps) {
          const replica = run.replicas[at]
          const wasPending = !run.state.flushes.isEmpty
          if ('name' in one) run.write(one)
          else if (one.do === 'flush') run.flush(one.after)
          else if (one.do === 'collect') run.collect()
          else if (one.do === 'sweep') run.sweep()
          else if (one.do === 'load') replica.loadPage(2)
          else run.checkpoint(replica)
          if (one.do === 'restart' || (one.do === 'flush' && at === 2)) replica.restart()
          const areCounted = run.replicas.map((each) => run.compare(each))
          run.compareSizes()
          seen.hidden += Number(run.state.stats.keys > run.model.size)
          seen.loading += Number(wasPending && areCounted.includes(false))
          seen.restored += Number(wasPending && one.do === 'restart')
          seen.ended += Number(wasPending && run.state.flushes.isEmpty)
        }
        for (const replica of run.replicas) while (replica.loadPage(2) && !run.compare(replica));
        while (!run.state.flushes.isEmpty) run.collect()
        expect(run.state.stats.keys).toBe(run.model.size)
        for (const replica of run.replicas) expect(run.compare(replica)).toBe(true)
      },
    ),
    { numRuns: 15 },
  )
  expect(Math.min(...Object.values(seen)), JSON.stringify(seen)).toBeGreaterThan(5)
})

const stored = (name: string): Write => ({ do: 'set', name, value: 'short', ttl: 0, pinned: true })
const moveStep = (name: 'freeze' | 'fence' | 'own', move: number, slots: readonly number[]): Section => ({
  kind: 'move',
  group: GROUP,
  step: name,
  move,
  slots,
  digests: [],
  lastVersion: 0,
  clock: 0,
})

function flushed(): FlushRun {
  const run = new FlushRun()
  run.write(stored(a))
  run.flush(stored(b))
  return run
}

test('a flush of rows on disk reads none of them, and its log entry announces the level', () => {
  const run = flushed()
  const [, cold] = run.replicas
  run.checkpoint(cold)
  cold.restart()
  const section = run.program([{ op: 'flush', key: prefix }])
  const entry = { ...commandsEntry(run.clock, section), index: cold.log.length + 1, term: 1 }
  expect(cold.state.prefetch(entry)).toEqual([])
  expect(levelOfPayload(encodeSection(section), ENTRY_CLASSES_LEVEL - 1)).toBe(ENTRY_CLASSES_LEVEL)
})

test('the end of an earlier flush does not end a later one', () => {
  const run = flushed()
  const { version } = run.state.flushes.all[0]
  run.flush()
  run.append({ kind: 'evict', group: GROUP, victims: [{ key: prefix, version }], inDatabases: true })
  for (const replica of run.replicas) run.compare(replica)
})

test('no slot of a batch is frozen until the flushed entries are freed', () => {
  const run = flushed()
  const slots = [slotOf(bytesOf('b')), slot]
  const freeze = moveStep('freeze', 5, slots)
  expect(run.append(freeze).result.holds).toEqual([])
  while (!run.state.flushes.isEmpty) run.collect()
  expect(run.append(freeze).result).toMatchObject({ holds: slots, digests: [{ count: 0 }, { count: 1 }] })
})

test('a flush outlasts a recovery of its slot, and ends with the purge of the slot', () => {
  const run = flushed()
  const recovery = limits.moveMax + 1
  run.append(moveStep('fence', recovery, [slot]))
  run.append(moveStep('fence', 6, [slot]))
  run.append(moveStep('own', 6, [slot]))
  for (const replica of run.replicas) run.compare(replica)
  run.append(moveStep('fence', recovery + 1, [slot]))
  run.append({ kind: 'purge', group: GROUP, move: recovery + 1, slots: [slot], keys: [a, b].map(bytesOf) })
  expect([run.state.slotOwner(slot).state, run.state.flushes.all]).toEqual(['none', []])
})
