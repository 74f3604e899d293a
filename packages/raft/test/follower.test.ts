// The follower's side of log replication (dissertation 3.5) with an asynchronous disk.
import { describe, expect, test } from 'vitest'
import { InvariantViolation } from '../src/index.ts'
import { SingleReplica, messages } from './support/single-replica.ts'
import { configurationOf } from './support/test-cluster.ts'

describe('appends', () => {
  test('"reply false if log does not contain an entry at prevLogIndex whose term matches prevLogTerm" (Figure 3.1)', () => {
    const lone = new SingleReplica({ term: 3, terms: [1, 1, 2] })
    expect(messages(lone.append(3, [5, 3], [3]))).toMatchObject([
      { type: 'appendRejected', rejectedIndex: 5, hintIndex: 3, hintTerm: 2 },
    ])
    expect(messages(lone.append(3, [3, 3], [3]))).toMatchObject([
      { type: 'appendRejected', rejectedIndex: 3, hintIndex: 3, hintTerm: 2 },
    ])
    expect(messages(lone.append(3, [3, 1], []))).toMatchObject([
      { type: 'appendRejected', rejectedIndex: 3, hintIndex: 2, hintTerm: 1 },
    ])
    expect(lone.terms()).toEqual([1, 1, 2])
  })

  test('"if an existing entry conflicts with a new one, delete it and all that follow it" (Figure 3.1, B8)', () => {
    const lone = new SingleReplica({ term: 3, terms: [1, 1, 2, 2] })
    const effects = lone.append(3, [1, 1], [1, 3])
    expect(lone.terms()).toEqual([1, 1, 3])
    expect(effects.persist?.entries).toEqual([{ index: 3, term: 3, bytes: 1 }])
  })

  test('B2, B4: a late append of entries that the log already holds does not erase the entries after them', () => {
    const lone = new SingleReplica({ term: 2, terms: [1, 2, 2, 2] })
    const effects = lone.append(2, [1, 1], [2])
    expect(lone.terms()).toEqual([1, 2, 2, 2])
    expect(effects.persist).toBe(null)
    expect(messages(effects)).toMatchObject([{ type: 'appendAccepted', matchIndex: 2 }])
  })

  test('B3: a follower acknowledges only up to the last index of the append, even if its own log is longer', () => {
    const lone = new SingleReplica({ term: 2, terms: [1, 1, 1, 1] })
    expect(messages(lone.append(3, [2, 1], []))).toMatchObject([{ type: 'appendAccepted', matchIndex: 2 }])
  })

  test('a follower commits only up to the last index of the append, even if the leader has committed more', () => {
    const lone = new SingleReplica({ term: 2, terms: [1, 1, 1, 1] })
    expect(lone.append(3, [2, 1], [], 4).commitIndex).toBe(2)
  })

  test('B6: an older message does not lower the commit index', () => {
    const lone = new SingleReplica({ term: 1, terms: [1, 1, 1], commitIndex: 3 })
    expect(lone.append(1, [0, 0], [1], 1).commitIndex).toBe(null)
    expect(lone.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 1 }).commitIndex).toBe(null)
    expect(lone.raft.commitIndex).toBe(3)
  })

  test('B10: a follower accepts an append that starts at or before its compaction point', () => {
    const lone = new SingleReplica({ term: 3, compacted: { index: 10, term: 2 }, terms: [2, 3] })
    expect(messages(lone.append(3, [10, 2], [2]))).toMatchObject([{ type: 'appendAccepted', matchIndex: 11 }])
    expect(messages(lone.append(3, [8, 1], [1, 2, 2, 3, 3]))).toMatchObject([
      { type: 'appendAccepted', matchIndex: 13 },
    ])
    expect(messages(lone.append(3, [4, 1], []))).toMatchObject([{ type: 'appendAccepted', matchIndex: 4 }])
    expect(lone.raft.lastIndex).toBe(13)
  })

  test('a leader that contradicts a committed entry causes a COMMITTED_CONFLICT violation', () => {
    const lone = new SingleReplica({ term: 2, terms: [1, 2], commitIndex: 2 })
    expect(() => lone.append(3, [1, 1], [3])).toThrow('COMMITTED_CONFLICT')
    expect(() => new SingleReplica({ term: 2, terms: [1, 2], commitIndex: 2 }).append(3, [2, 1], [])).toThrow(
      'COMMITTED_CONFLICT',
    )
  })

  test('a follower ignores an append whose entries have gaps, falling terms or a future term', () => {
    const lone = new SingleReplica({ term: 3 })
    const entry = (index: number, term: number) => ({ index, term, bytes: 1 })
    for (const entries of [
      [entry(2, 3)],
      [entry(1, 3), entry(3, 3)],
      [entry(1, 3), entry(2, 2)],
      [entry(1, 4)],
    ]) {
      const effects = lone.receive(2, {
        type: 'appendRequest',
        term: 3,
        previousIndex: 0,
        previousTerm: 0,
        entries,
        commitIndex: 0,
      })
      expect([...messages(effects), effects.persist]).toEqual([null])
    }
  })
})

describe('acknowledgements and the disk', () => {
  test('rule 11: a follower acknowledges new entries only after it has persisted them', () => {
    const lone = new SingleReplica({ term: 1 })
    const effects = lone.append(1, [0, 0], [1])
    expect(effects.send).toEqual([])
    expect(effects.persist?.number).toBe(1)
    expect(effects.sendAfterPersist).toHaveLength(1)
    expect(lone.raft.durableIndex).toBe(0)
    lone.persist(effects)
    expect(lone.raft.durableIndex).toBe(1)
  })

  test('the acknowledgement of a duplicate append also waits for the pending disk write', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.append(1, [0, 0], [1])
    const again = lone.append(1, [0, 0], [1])
    expect(again.persist).toBe(null)
    expect(again.send).toEqual([])
    expect(again.sendAfterPersist).toMatchObject([{ message: { matchIndex: 1 } }])
  })

  test('B12: an index becomes durable only when the last persist that wrote it has ended', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.append(1, [0, 0], [1, 1, 1])
    lone.append(2, [1, 1], [2])
    lone.append(3, [1, 1], [1, 1])
    lone.step({ type: 'persisted', number: 1 })
    expect([lone.raft.durableIndex, lone.raft.durableTerm]).toEqual([1, 1])
    lone.step({ type: 'persisted', number: 2 })
    expect([lone.raft.durableIndex, lone.raft.durableTerm]).toEqual([1, 2])
    lone.step({ type: 'persisted', number: 3 })
    expect([lone.raft.durableIndex, lone.raft.durableTerm]).toEqual([3, 3])
  })

  test('reporting the end of a persist that never began causes a HOST violation', () => {
    expect(() => new SingleReplica().step({ type: 'persisted', number: 1 })).toThrow('HOST')
  })
})

describe('lost acknowledged entries', () => {
  test("a heartbeat with a commit index beyond the follower's log causes a LOST_ACKNOWLEDGED violation", () => {
    const lone = new SingleReplica({ term: 1, terms: [1, 1] })
    const act = (): unknown => lone.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 3 })
    expect(act).toThrow(InvariantViolation)
    expect(act).toThrow('LOST_ACKNOWLEDGED')
  })

  test('a replica refuses to start if its log ends before its commit index or has a term above its current term', () => {
    expect(() => new SingleReplica({ term: 1, terms: [1], commitIndex: 2 })).toThrow('LOST_ACKNOWLEDGED')
    expect(() => new SingleReplica({ term: 1, terms: [2] })).toThrow('LOST_ACKNOWLEDGED')
  })

  test('the log may hold entries of a term that only the snapshot has recorded', () => {
    const lone = new SingleReplica({ term: 5, compacted: { index: 100, term: 7 } })
    // The term is recorded already, so only entries are written.
    expect(lone.append(7, [100, 7], [7]).persist).toMatchObject({
      hardState: null,
      entries: [{ index: 101 }],
    })
    expect(
      new SingleReplica({ term: 5, compacted: { index: 100, term: 7 }, terms: [7] }).raft.currentTerm,
    ).toBe(7)
    expect(() => new SingleReplica({ term: 5, compacted: { index: 100, term: 7 }, terms: [8] })).toThrow(
      'LOST_ACKNOWLEDGED',
    )
  })
})

describe('snapshots', () => {
  const configuration = configurationOf([4, 5, 6])
  const snapshot = { type: 'snapshotInstalled', from: 2, configuration } as const

  test('C2, C3: a snapshot beyond the end of the log replaces the log and its configurations', () => {
    const lone = new SingleReplica({
      term: 3,
      terms: [1, 1],
      configurations: [
        { index: 0, configuration: configurationOf([1, 2]) },
        { index: 2, configuration: configurationOf([1, 2, 3]) },
      ],
    })
    const effects = lone.step({ ...snapshot, index: 9, term: 2, configurationIndex: 7 })
    expect(effects.commitIndex).toBe(9)
    expect(messages(effects)).toEqual([{ type: 'appendAccepted', term: 3, matchIndex: 9 }])
    expect([lone.raft.lastIndex, lone.raft.durableIndex, lone.raft.termAt(9), lone.raft.termAt(2)]).toEqual([
      9,
      9,
      2,
      null,
    ])
    expect([lone.raft.configuration, lone.raft.configurationIndex]).toEqual([configuration, 7])
    expect(messages(lone.append(3, [9, 2], [3]))).toMatchObject([{ type: 'appendAccepted', matchIndex: 10 }])
  })

  test('a log that conflicts with the snapshot is discarded as a whole', () => {
    const lone = new SingleReplica({ term: 3, terms: [1, 1, 1, 1] })
    lone.step({ ...snapshot, index: 2, term: 2 })
    expect(lone.raft.lastIndex).toBe(2)
  })

  test('a log that holds the last entry of the snapshot keeps the later entries, which may have been acknowledged', () => {
    const lone = new SingleReplica({ term: 3, terms: [1, 1, 1, 1] })
    lone.step({ ...snapshot, index: 2, term: 1 })
    expect([lone.raft.commitIndex, lone.raft.lastIndex, lone.raft.termAt(1), lone.raft.termAt(3)]).toEqual([
      2,
      4,
      null,
      1,
    ])
  })

  test('C8, C15: a snapshot at or below the commit index changes nothing and is answered with the commit index', () => {
    const lone = new SingleReplica({ term: 3, terms: [1, 1, 1], commitIndex: 3 })
    const effects = lone.step({ ...snapshot, index: 2, term: 1 })
    expect(effects.commitIndex).toBe(null)
    expect(messages(effects)).toEqual([{ type: 'appendAccepted', term: 3, matchIndex: 3 }])
    expect(lone.terms()).toEqual([1, 1, 1])
  })

  test('a disk write that ends after a snapshot has replaced the log does not change the durable index', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.append(1, [0, 0], [1, 1])
    lone.step({ ...snapshot, index: 9, term: 1 })
    expect(lone.raft.durableIndex).toBe(9)
    lone.step({ type: 'persisted', number: 1 })
    expect([lone.raft.durableIndex, lone.raft.lastIndex]).toEqual([9, 9])
  })

  test('C17: a follower adopts and persists the higher term of a snapshot', () => {
    const lone = new SingleReplica({ term: 1 })
    expect(lone.step({ ...snapshot, index: 9, term: 4 }).persist?.hardState).toEqual({
      currentTerm: 4,
      votedFor: null,
    })
  })

  test('C1: the term and the vote survive the installation of a snapshot', () => {
    const lone = new SingleReplica({ term: 3, votedFor: 2, terms: [1, 1] })
    lone.step({ ...snapshot, index: 9, term: 2 })
    expect(lone.raft.currentTerm).toBe(3)
    const other = lone.receive(3, {
      type: 'voteRequest',
      term: 3,
      preVote: false,
      lastIndex: 99,
      lastTerm: 3,
      transfer: false,
    })
    expect(messages(other)).toMatchObject([{ granted: false }])
  })

  test('compacting beyond the applied index causes a COMPACTED_TOO_FAR violation', () => {
    const lone = new SingleReplica({ term: 1, terms: [1, 1], commitIndex: 1 })
    expect(() => lone.step({ type: 'compacted', index: 2 })).toThrow('COMPACTED_TOO_FAR')
  })
})
