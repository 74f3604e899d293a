// The flight recorder: a recording that it writes when something breaks runs again offline and ends in the same state.
import { createRaft, type Input, type Raft, raftFromImage } from '@quorate/raft'
import { DiskError } from '@quorate/runtime'
import type { StateStore } from '@quorate/storage'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { SharedTapes, FlightRing } from '../../src/flight/flight-ring.ts'
import { InputTape } from '../../src/flight/input-tape.ts'
import { encodeRecording, type Recording } from '../../src/flight/recording.ts'
import { BadRecordingError, decodeRecording, replayRecording } from '../../src/index.ts'
import { TestCluster } from '../support/cluster.ts'
import { DATA, type Machine } from '../support/machine.ts'
import { written } from '../support/test-client.ts'

function recordingsOf({ disk }: Machine): Recording[] {
  const directory = `${DATA}/flight`
  return disk.disk.list(directory).map((name) => {
    const file = disk.disk.open(`${directory}/${name}`)
    const bytes = file.read(0, file.size())
    file.close()
    return decodeRecording(bytes)
  })
}

/** A store that has lost its rows, which nobody can tell from keys that never were. */
const withoutRows = (store: StateStore): StateStore =>
  new Proxy(store, {
    get: (target, name) => {
      const value: unknown = Reflect.get(target, name, target)
      // The loader never finishes. It would count the rows, and might quarantine the replica before the state hashes are compared.
      if (name === 'walk') return () => new Promise(() => {})
      if (name === 'getMany')
        return async (...given: Parameters<StateStore['getMany']>) => {
          const rows = await target.getMany(...given)
          return given[0] === 1 ? rows.map(() => undefined) : rows
        }
      return typeof value === 'function' ? value.bind(target) : value
    },
  })

async function filled(): Promise<{ cluster: TestCluster; set: (key: string) => Promise<void> }> {
  const cluster = new TestCluster({ settings: { stateHashEvery: 8 } })
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const set = async (key: string): Promise<void> => {
    expect(written(await cluster.wait(client.set(key, `value of ${key}`)))).toBe(true)
  }
  for (let at = 0; at < 20; at += 1) await set(`k${at}`)
  return { cluster, set }
}

describe('diverged replicas', () => {
  it('a replica whose state diverges is recorded, and replaying the recording reproduces the wrong state', async () => {
    const { cluster, set } = await filled()
    const [victim] = cluster.followers()
    if (victim === undefined) throw new Error('a follower')
    await cluster.until('it is in a checkpoint', () => {
      const shard = victim.shard(1)
      return shard !== null && shard.checkpointIndex === shard.lastIndex
    })
    victim.crash({ powerLoss: false })
    victim.start({
      memory: 1,
      openStateStore: async (directory, dirId) => withoutRows(await victim.states.open(directory, dirId)),
    })
    await cluster.until('it is back', () => victim.shard(1)?.leader != null)
    for (let at = 0; at < 20; at += 1) await set(`k${at}`)
    await cluster.until('it is found out', () => victim.shard(1)?.state === 'condemned')
    await cluster.until('it is recorded', () => victim.events.some(({ code }) => code === 'flight_recorded'))
    const [recording] = recordingsOf(victim)
    if (recording === undefined) throw new Error('a recording')
    expect(recording).toMatchObject({ group: 1, node: victim.name, machineMissing: null })
    expect(recording.reason).toContain('a majority has')
    const replay = await replayRecording(recording)
    expect(replay.same).toBe(true)
    expect(replay.core.inputs).toBeGreaterThan(3)
    expect(replay.machine).toMatchObject({ same: true, asLive: true, broken: null })
    expect(replay.machine?.entries).toBeGreaterThan(0)
    // Without the recorded reads of the store the replay fails, so the comparison above can fail.
    const other = { ...recording, machine: { ...recording.machine, reads: [] } } as Recording
    await expect(replayRecording(other)).rejects.toThrow(BadRecordingError)
  })
})

describe('recordings on request', () => {
  it('a requested recording covers every replica of the node, does not disturb the node, and can be replayed', async () => {
    const { cluster, set } = await filled()
    const leader = cluster.leader()
    if (leader?.node == null) throw new Error('a leader')
    const paths = await cluster.wait(leader.node.record())
    expect(paths).toHaveLength(2)
    await set('and it goes on')
    const recordings = recordingsOf(leader)
    expect(recordings.map(({ group }) => group).toSorted((a, b) => a - b)).toEqual([0, 1])
    const ends = new Map<number, string | undefined>()
    for (const recording of recordings) {
      const replay = await replayRecording(recording)
      expect(replay).toMatchObject({ same: true, machine: { same: true, asLive: true } })
      ends.set(recording.group, replay.core.end?.role.name)
    }
    expect(ends.get(1)).toBe('leader')
    await expect(cluster.wait(leader.node.record(77))).rejects.toThrow(RangeError)
  })

  it('a node keeps only its newest sixteen recordings, across restarts and beside other files', async () => {
    const { cluster } = await filled()
    const [machine] = cluster.followers()
    if (machine?.node == null) throw new Error('a follower')
    for (let at = 0; at < 9; at += 1) await cluster.wait(machine.node.record())
    machine.crash({ powerLoss: true })
    machine.start()
    await cluster.until('it is back', () => machine.shard(1)?.leader != null)
    for (const name of ['.DS_Store', 'Thumbs.db']) machine.disk.disk.create(`${DATA}/flight/${name}`).close()
    await cluster.wait(machine.node.record(1))
    const names = machine.disk.disk.list(`${DATA}/flight`)
    expect(names).toHaveLength(18)
    expect([names[0], ...names.slice(-2)]).toEqual(['.DS_Store', '000002-000001-group-1.flight', 'Thumbs.db'])
  })
})

describe('recordings on a full disk', () => {
  it('a recording is refused while disk space is low, and a failed recording leaves no file behind', async () => {
    const { cluster } = await filled()
    const [machine] = cluster.followers()
    if (machine?.node == null) throw new Error('a follower')
    const { disk, node } = machine
    await cluster.until('no file is half written', () => disk.paths().every((path) => !path.endsWith('.new')))
    const before = disk.paths()
    disk.capacityBytes = disk.usedBytes + 1_000
    await expect(cluster.wait(node.record(1))).rejects.toThrow('not enough free disk space')
    expect(disk.paths()).toEqual(before)
    disk.capacityBytes = Number.MAX_SAFE_INTEGER
    for (const failing of ['write', 'sync'] as const) {
      disk.onBoundary = (operation, file) => {
        if (operation === failing && file.includes('/flight/')) throw new DiskError('ENOSPC', 'full')
      }
      await expect(cluster.wait(node.record(1))).rejects.toThrow('full')
      expect(disk.paths().filter((path) => path.includes('/flight/'))).toEqual([])
    }
    disk.onBoundary = null
    await cluster.wait(node.record(1))
    expect(recordingsOf(machine)).toHaveLength(1)
  })
})

describe('the flight recorder of the Raft core', () => {
  const draw = 0.5
  const newRaft = (): Raft =>
    createRaft({
      self: 1,
      startedAt: 0,
      draw,
      recovered: {
        hardState: { currentTerm: 0, votedFor: null },
        compacted: { index: 0, term: 0 },
        terms: [],
        lastIndex: 0,
        configurations: [
          { index: 0, configuration: { voters: [1], outgoing: [], learners: [], learnersNext: [] } },
        ],
        commitIndex: 0,
        appliedIndex: 0,
      },
    })

  /** How many numbers the shortest input takes on a tape. */
  const numbersPerInput = 5

  const flown = (inputsPerTape: number, ticks: number): { ring: FlightRing; raft: Raft } => {
    const raft = newRaft()
    const ring = new FlightRing(new SharedTapes(inputsPerTape * numbersPerInput), raft)
    const step = (input: Input): void => {
      ring.record(input)
      const { persist } = raft.step(input)
      if (persist !== null) step({ type: 'persisted', number: persist.number, now: input.now, draw })
    }
    for (let at = 1; at <= ticks; at += 1) {
      step({ type: 'tick', now: at * 10, draw })
      if (raft.role === 'leader') step({ type: 'propose', bytes: 10, now: at * 10, draw })
    }
    return { ring, raft }
  }

  it('many replicas share two input tapes, and the recording of each replica still replays to its current state', () => {
    const tape = 50
    const deck = new SharedTapes(tape * numbersPerInput)
    const rafts = Array.from({ length: 40 }, () => newRaft())
    const rings = rafts.map((raft) => new FlightRing(deck, raft))
    const step = (at: number, input: Input): void => {
      rings[at]?.record(input)
      const { persist } = rafts[at]?.step(input) ?? { persist: null }
      if (persist !== null) step(at, { type: 'persisted', number: persist.number, now: input.now, draw })
    }
    for (let busy = 0; busy < rafts.length; busy += 1) {
      for (let tick = 1; tick <= 2 * tape; tick += 1) step(busy, { type: 'tick', now: tick * 10, draw })
      const kept = rings.reduce((sum, ring) => sum + ring.flight.inputs.length, 0)
      expect(kept).toBeLessThanOrEqual(2 * tape)
      for (const [at, ring] of rings.entries()) {
        const replay = raftFromImage(ring.flight.image)
        for (const input of ring.flight.inputs) replay.step(input)
        expect(replay.image()).toEqual(rafts[at]?.image())
      }
    }
    // A replica whose inputs were forgotten begins a new flight.
    step(0, { type: 'tick', now: 9_999, draw })
    expect(rings[0]?.flight.inputs).toHaveLength(1)
  })

  const members = Array.from({ length: 64 }, (_, at) => at + 1)
  const everybody = { voters: members, outgoing: members, learners: members, learnersNext: members }

  it.each([
    ['many entries', 1_000, 0],
    ['many entries including a configuration', 1_000, 1],
    ['a few entries with long configurations', 10, 10],
  ])('the recorder keeps only a few appends that hold %s', (_, count, configurations) => {
    const raft = newRaft()
    const ring = new FlightRing(new SharedTapes(3_000), raft)
    const entries = Array.from({ length: count }, (__, at) => {
      const meta = { index: at + 1, term: 1, bytes: 10 }
      return at < configurations ? { ...meta, configuration: everybody } : meta
    })
    const message = { type: 'appendRequest', term: 1, previousIndex: 0, previousTerm: 0, entries } as const
    for (let at = 0; at < 20; at += 1)
      ring.record({
        type: 'message',
        from: 2,
        message: { ...message, commitIndex: 0 },
        now: at,
        draw,
      })
    expect(ring.flight.inputs.length).toBeLessThanOrEqual(3)
  })

  it('replaying the recording of a Raft core that broke an invariant breaks the same invariant', async () => {
    const { ring, raft } = flown(100, 200)
    const wrong: Input = { type: 'persisted', number: 1_000_000, now: 9_000, draw }
    ring.record(wrong)
    expect(() => raft.step(wrong)).toThrow(/persist 1000000 ended/)
    const { image, inputs } = ring.flight
    const recording: Recording = {
      reason: 'test',
      node: 'n1',
      at: 0,
      group: 1,
      incarnation: 1,
      core: { image, inputs, end: null, broken: 'InvariantViolation: HOST: persist 1000000 ended' },
      machine: null,
      machineMissing: 'the node halted',
    }
    const replay = await replayRecording(decodeRecording(encodeRecording(recording)))
    expect(replay.core.broken).toMatch(/persist 1000000 ended/)
    expect(replay.same).toBe(replay.core.broken === recording.core.broken)
    const asItWas = { ...recording, core: { ...recording.core, broken: replay.core.broken } }
    expect((await replayRecording(asItWas)).same).toBe(true)
    const shorter = { ...asItWas, core: { ...asItWas.core, inputs: inputs.slice(0, -1) } }
    expect((await replayRecording(shorter)).same).toBe(false)
  })

  it('a flight recording holds at most two tapes of inputs, and replaying it reaches the current state', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 7, max: 50 }), fc.integer({ min: 1, max: 150 }), (tape, ticks) => {
        const { ring, raft } = flown(tape, ticks)
        const { image, inputs } = ring.flight
        expect(inputs.length).toBeLessThanOrEqual(2 * tape)
        const replay = raftFromImage(image)
        for (const input of inputs) replay.step(input)
        expect(replay.image()).toEqual(raft.image())
      }),
      { numRuns: 60 },
    )
  })
})

describe('a tape of inputs', () => {
  const whole = fc.oneof(fc.nat(), fc.maxSafeNat())
  const moment = { now: fc.double({ noNaN: true }), draw: fc.double({ min: 0, max: 1, noNaN: true }) }
  const configuration = { voters: [1, 2], outgoing: [], learners: [3], learnersNext: [] }
  const entries = fc
    .array(fc.record({ index: fc.constant(0), term: whole, bytes: whole, isChange: fc.nat(20) }))
    .map((metas) =>
      metas.map(({ term, bytes, isChange }, at) => {
        const meta = { index: 8 + at, term, bytes }
        return isChange === 0 ? { ...meta, configuration } : meta
      }),
    )
  const message = fc.oneof(
    fc.record({ type: fc.constant('appendAccepted' as const), term: whole, matchIndex: whole }),
    fc.record({
      type: fc.constant('appendRequest' as const),
      term: whole,
      // After 7 come the entries that a correct peer would send. Any other append has to come back all the same.
      previousIndex: fc.constantFrom(7, 7, 7, 9),
      previousTerm: whole,
      entries,
      commitIndex: whole,
    }),
    fc.record({ type: fc.constant('termNotice' as const), term: whole }),
  )
  const anyInput: fc.Arbitrary<Input> = fc.oneof(
    fc.record({ type: fc.constant('tick' as const), ...moment }),
    fc.record({ type: fc.constant('persisted' as const), number: whole, ...moment }),
    fc.record({ type: fc.constant('applied' as const), index: whole, ...moment }),
    fc.record({ type: fc.constant('propose' as const), bytes: whole, ...moment }),
    fc.record({ type: fc.constant('read' as const), round: whole, tag: whole, ...moment }),
    fc.record({ type: fc.constant('leaderLost' as const), from: whole, ...moment }),
    fc.record({
      type: fc.constant('heartbeat' as const),
      from: whole,
      term: whole,
      commitIndex: whole,
      ...moment,
    }),
    fc.record({
      type: fc.constant('confirmed' as const),
      from: whole,
      term: whole,
      round: whole,
      sentAt: fc.oneof(whole, fc.constant(-Infinity)),
      ...moment,
    }),
    fc.record({ type: fc.constant('message' as const), from: whole, message, ...moment }),
  )

  it("an InputTape returns each owner's inputs in order, and refuses an input only if it is full", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.integer({ min: 1, max: 3 }), anyInput), { maxLength: 60 }),
        fc.constantFrom(40, 300, 200_000),
        (rows, length) => {
          const tape = new InputTape(length)
          const kept: (readonly [number, Input])[] = []
          for (const [owner, input] of rows) if (tape.write(owner, input)) kept.push([owner, input])
          // Every tape has room for the first input, and a long one for all.
          expect(kept.length).toBeGreaterThanOrEqual(
            length === 200_000 ? rows.length : Math.min(1, rows.length),
          )
          for (const owner of [1, 2, 3])
            expect(tape.inputsOf(owner)).toEqual(kept.filter(([of]) => of === owner).map(([, one]) => one))
          tape.clear()
          expect(tape.inputsOf(1)).toEqual([])
        },
      ),
      { numRuns: 300 },
    )
  })
})

describe('damaged recordings', () => {
  it('decodeRecording refuses a truncated recording and a recording with a changed byte', async () => {
    const { cluster } = await filled()
    const leader = cluster.leader()
    if (leader?.node == null) throw new Error('a leader')
    await cluster.wait(leader.node.record(1))
    const [recording] = recordingsOf(leader)
    if (recording === undefined) throw new Error('a recording')
    const bytes = encodeRecording(recording)
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const flipped = Uint8Array.from(bytes)
        flipped[at] = (flipped[at] ?? 0) ^ change
        expect(() => decodeRecording(flipped)).toThrow(BadRecordingError)
        expect(() => decodeRecording(bytes.subarray(0, at))).toThrow(BadRecordingError)
      }),
      { numRuns: 200 },
    )
  })
})
