// A batch of programs against a real state machine: what the leader decides must be what apply does.
import {
  encodeLargeValueHead,
  encodeSection,
  limits,
  ownerKey,
  pageKey,
  type Section,
  slotOf,
  writeCollectionHeader,
} from '@quorate/protocol'
import { createShardState } from '@quorate/state-machine'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { TurnBudget } from '@quorate/runtime'
import { coalesce } from '../../../src/shard/programs/coalesce.ts'
import { ProgramBatch } from '../../../src/shard/programs/program-batch.ts'
import { ProgramExecutor, SLICE_WORK } from '../../../src/shard/programs/program-executor.ts'
import { bytes, increment, put, read } from '../../support/program-world.ts'

const group = 1
const never = 2 ** 50

/** A shard that serves only the slot of `n`, with the sessions 1 and 2. */
function shard(programsOf = (runs) => coalesce(runs)) {
  const state = createShardState(group)
  const apply = (stamp: number, ...sections: Section[]) => {
    const payload = new Uint8Array(Buffer.concat(sections.map(encodeSection)))
    return state.apply(
      { index: state.appliedIndex + 1, term: 1, type: 'commands', stamp, payload },
      [],
      true,
      true,
    )
  }
  const slots = new Uint8Array(2_048)
  slots[slotOf(bytes('n')) >> 3] = 1 << (slotOf(bytes('n')) & 7)
  const open = { kind: 'openSession', group, notAfter: never }
  apply(0, { kind: 'found', group, epoch: 1, slots }, open, open)
  let sequence = 0
  const runner = {
    *run(program, host) {
      const { reply = 'OK', effects = [] } = program(host)
      yield
      return { reply: bytes(reply), effects, removesFirst: false, work: 1 }
    },
  }
  /** Runs a batch, and returns its section. */
  const plan = (stamp: number, ...programs) => {
    const batched = programs.map(({ body, key = 'n', version = 1, ...attempt }) => ({
      slot: slotOf(bytes(key)),
      request: { slot: slotOf(bytes(key)), body },
      attempt: {
        session: { group, version },
        sequence: (sequence += 1),
        ackedUpTo: 0,
        notAfter: never,
        settles: false,
        ...attempt,
      },
    }))
    const batch = new ProgramBatch(
      { state, unapplied: [], runner, settings: {}, admit: () => () => {} },
      batched,
      stamp,
    )
    expect([...batch.run()].flat()).toEqual([])
    return {
      kind: 'effects',
      group,
      base: state.appliedIndex,
      programs: programsOf(batch.runs.flatMap(({ logged }) => logged)),
    }
  }
  const run = (stamp: number, ...programs) => apply(stamp, plan(stamp, ...programs))[0].map(textOf)
  const value = () => state.beginRead([bytes('n')], 0).answers[0].result.value?.bytes ?? bytes('')
  return { state, apply, plan, run, value }
}

const textOf = ({ code, result }) => code ?? (Buffer.from(result.reply).toString() || result.status)

it('each program with a given session and sequence number runs at most once, and always gets the same reply', async () => {
  const attempt = fc.record({
    version: fc.constantFrom(1, 1, 1, 2, 3),
    key: fc.constantFrom('n', 'n', 'n', 'elsewhere'),
    sequence: fc.constantFrom(0, 1, 2, 3, 4, 1_024, 1_025, 1_027),
    ackedUpTo: fc.constantFrom(0, 0, 0, 0, 1, 3),
    notAfter: fc.constantFrom(0, never, never, never),
    settles: fc.boolean(),
  })
  const pause = fc.constantFrom(0, 1, 1, limits.sessionIdleMs - 1, limits.sessionIdleMs)
  const batches = fc.array(fc.tuple(pause, fc.array(attempt, { minLength: 1 })), { maxLength: 4 })
  let executed = 0
  const property = fc.property(batches, (all) => {
    const { run, value } = shard()
    const replies = new Map<string, string>()
    let stamp = 0
    for (const [ms, attempts] of all) {
      const answers = run((stamp += ms), ...attempts.map((one) => ({ ...one, body: increment(one.key) })))
      for (const [at, { version, sequence }] of attempts.entries()) {
        if (!/^\d+$/.test(answers[at])) continue
        expect(answers[at]).toBe(replies.get(`${version}/${sequence}`) ?? String(replies.size + 1))
        replies.set(`${version}/${sequence}`, answers[at])
      }
    }
    expect(Number(Buffer.from(value()).toString())).toBe(replies.size)
    executed += replies.size
  })
  await fc.assert(property, { numRuns: 200 })
  expect(executed).toBeGreaterThan(100)
})

it('a program whose retry (with the settles flag) was refused as MOVED can never run afterwards', () => {
  const { run } = shard()
  expect(run(1, { key: 'elsewhere', sequence: 1, settles: true })).toEqual(['MOVED'])
  expect(run(1, { body: increment('n'), sequence: 1 })).toEqual(['MOVED'])
})

it('effects are applied only directly after the state that they were computed from, and are otherwise LATE', () => {
  const { apply, plan, value } = shard()
  const tick = { kind: 'tick', group }
  const section = plan(1, { body: increment('n') })
  expect(apply(1, tick, section)[1].map(textOf)).toEqual(['LATE'])
  expect(apply(1, section)[0].map(textOf)).toEqual(['LATE'])
  expect(value()).toHaveLength(0)
})

it("a program sees the log clock as its time if the log clock is ahead of the entry's stamp", () => {
  const { apply, run } = shard()
  run(1, { body: () => ({ effects: [put('n', 'v', { expiresAt: 50 })] }) })
  apply(100, { kind: 'tick', group })
  expect(run(2, { body: (host) => ({ reply: `${host.now}:${read(host, 'n')}` }) })).toEqual(['100:'])
})

it('a program sees a new version of a key that an earlier program in its batch has changed', () => {
  const { run } = shard()
  const version = { body: (host) => ({ reply: String(host.read(bytes('n')).version) }) }
  run(1, { body: increment('n') })
  const [before, , after] = run(1, version, { body: increment('n') }, version)
  expect(after).not.toBe(before)
})

it('a program that does not fit the current section starts the next batch, and fails if it fits no section', () => {
  const { run } = shard()
  const store = (name: string, count: number) => ({
    body: () => ({
      effects: Array.from({ length: count }, (_, at) => put(`{n}${name}${at}`, Buffer.alloc(1_000_000))),
    }),
  })
  expect(run(1, store('a', 1), store('b', 3))).toEqual(['OK'])
  expect(run(1, store('c', 4), store('b', 3))).toEqual([
    expect.stringContaining('(limit: written_bytes)'),
    'OK',
  ])
})

it('the log holds only the changed part of a value, and apply rebuilds the whole value', async () => {
  const { apply, plan, value } = shard()
  const edit = fc.tuple(fc.nat(2_000), fc.nat(300), fc.uint8Array({ max: 1, maxLength: 700, size: 'max' }))
  const property = fc.property(edit, ([offset, removed, inserted]) => {
    const next = Buffer.concat([value().subarray(0, offset), inserted, value().subarray(offset + removed)])
    const section = plan(1, { body: () => ({ effects: [put('n', next)] }) })
    expect(encodeSection(section).length).toBeLessThan(inserted.length + 160)
    apply(1, section)
    expect(next.equals(value())).toBe(true)
  })
  await fc.assert(property, { numRuns: 100 })
})

it("watchers get each program's changes as one transaction, without the rows of collections", () => {
  const { state, run } = shard()
  const owner = put(ownerKey(slotOf(bytes('n')), new Uint8Array(8)), 'x')
  run(1, { body: increment('n') }, { body: () => ({ effects: [owner, put('{n}a', '1'), put('{n}b', '1')] }) })
  const changes = state.changes.map(
    ({ key, joinsPrevious }) => `${Buffer.from(key).toString()} ${joinsPrevious}`,
  )
  expect(changes).toEqual(['n false', '{n}a false', '{n}b true'])
})

it('the programs of all shards share one time slice in each turn, and run in order of arrival', () => {
  const due: (() => void)[] = []
  const budget = new TurnBudget({ endOfTurn: (run) => void due.push(run) })
  const executor = new ProgramExecutor({ budget, isStopped: false })
  const ran: number[] = []
  const endTurn = (): number[] => {
    for (const run of due.splice(0)) run()
    return ran.splice(0)
  }
  for (const task of [1, 2, 3, 4, 5]) executor.schedule(() => (ran.push(task), SLICE_WORK / 2))
  expect([endTurn(), endTurn(), endTurn()]).toEqual([[1, 2], [3, 4], [5]])
})

const id = new Uint8Array(8)

/** Returns a value that is zero but for one byte. */
function valueWith(at: number, isHead: boolean, length = 300): Uint8Array {
  const value = new Uint8Array(length).fill(1, at, at + 1)
  if (isHead) writeCollectionHeader(value, { type: 'list', id, length: 1, pageBytes: 0 })
  return value
}

it('coalescing effects gives the same entries, and hides from watchers only standalone rewrites of a head', async () => {
  const keys = [bytes('n'), bytes('{n}2'), pageKey(slotOf(bytes('n')), id, 0)]
  const kinds = fc.constantFrom('head', 'head', 'head', 'head', 'head', 'string', 'dated', 'expire', 'delete')
  const change = fc.record({ index: fc.constantFrom(0, 0, 0, 1, 2, 2), kind: kinds, at: fc.nat(299) })
  const effectOf = ({ index, kind, at }) =>
    kind === 'expire' || kind === 'delete'
      ? { op: kind, key: keys[index], expiresAt: 500 }
      : put(keys[index], valueWith(at, kind !== 'string'), { expiresAt: kind === 'dated' ? 900 : 0 })
  const program = fc.uniqueArray(change, { selector: ({ index }) => index, minLength: 1, maxLength: 2 })
  const outcomeOf = (programs, { run, state }) => {
    run(1, ...programs.map((changes) => ({ body: () => ({ effects: changes.map(effectOf) }) })))
    const heads = new Set<string>()
    const events = state.changes.flatMap(
      ({ key, kind, value, deadline, deadlineBefore, joinsPrevious }, at) => {
        const wasHead = heads.delete(String(key))
        if (value?.[1] === 0xc1) heads.add(String(key))
        const isAlone = !joinsPrevious && state.changes[at + 1]?.joinsPrevious !== true
        const isRewrite = wasHead && heads.has(String(key)) && deadline === deadlineBefore
        return isAlone && isRewrite ? [] : [[key, kind, value, deadline, joinsPrevious].join(' ')]
      },
    )
    const entries = keys.map((key) => state.programRows().read(key, ''))
    return {
      events,
      entries: entries.map((entry) => entry && `${entry.value.bytes.join()} ${entry.expiresAt}`),
    }
  }
  let saved = 0
  const property = fc.property(fc.array(program, { minLength: 8 }), (programs) => {
    const [coalesced, whole] = [shard(), shard((runs) => runs.map(({ logged }) => logged))]
    expect(outcomeOf(programs, coalesced)).toEqual(outcomeOf(programs, whole))
    saved += whole.state.lastVersion - coalesced.state.lastVersion
  })
  await fc.assert(property, { numRuns: 100 })
  expect(saved).toBeGreaterThan(100)
})

it('rewrites of a page are not coalesced if the resulting splices would not fit the section', () => {
  const { plan, run } = shard()
  const page = pageKey(slotOf(bytes('n')), id, 0)
  const write = (value: Uint8Array) => ({ body: () => ({ effects: [put(page, value)] }) })
  const filler = { body: () => ({ effects: [1, 2, 3].map((n) => put(`{n}${n}`, new Uint8Array(900_000))) }) }
  // The first edit shifts all bytes, so a splice for both edits finds no equal stretch between them.
  const text = Buffer.alloc(900_000, 'abcdefg')
  run(1, write(text))
  const edits = [
    write(Buffer.concat([bytes('<'), text])),
    write(Buffer.concat([bytes('<'), text, bytes('>')])),
  ]
  const counts = ({ programs }) => programs.map(({ effects }) => effects.length)
  expect(counts(plan(1, ...edits))).toEqual([0, 1])
  expect(counts(plan(1, ...edits, filler))).toEqual([1, 1, 3])
})

it('rewrites of a large value are not coalesced, because watchers must see each of them', () => {
  const { plan, run } = shard()
  const write = (length: number) => {
    const head = encodeLargeValueHead({ id, length, pageBytes: length, pageLength: 524_288, textAt: 0 })
    return { body: () => ({ effects: [put('n', head)] }) }
  }
  run(1, write(2_000_000))
  const { programs } = plan(1, write(2_000_001), write(2_000_002))
  expect(programs.map(({ effects }) => effects.length)).toEqual([1, 1])
})
