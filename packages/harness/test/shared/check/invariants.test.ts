// The invariants that hold at every moment: each checker gets a breach, and cases that only look like one.
import type { GroupMessage } from '@quorate/protocol'
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { describe, expect, it } from 'vitest'
import { DurableQuorumChecker } from '../../../src/shared/check/durable-quorum.ts'
import { ReplicaProgress } from '../../../src/shared/check/replica-progress.ts'
import { SlotOwners } from '../../../src/shared/check/slot-owners.ts'
import { RaftSafetyChecker } from '../../../src/shared/check/raft-safety.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

const messages = (rules: RaftSafetyChecker): string[] => rules.violations.map(({ message }) => message)

function vote(
  from: number,
  to: number,
  changes: { term?: number; preVote?: boolean; granted?: boolean } = {},
) {
  const message = { type: 'voteReply', term: 3, preVote: false, granted: true, ...changes } as const
  return { group: 1, from, to, message, payloads: [] } satisfies GroupMessage
}

function append(from: number, term: number, index: number, text: string, entryTerm = term): GroupMessage {
  const payload = new TextEncoder().encode(text)
  return {
    group: 1,
    from,
    to: 9,
    message: {
      type: 'appendRequest',
      term,
      previousIndex: index - 1,
      previousTerm: 1,
      entries: [{ index, term: entryTerm, bytes: payload.length }],
      commitIndex: 0,
    },
    payloads: [{ type: 'commands', stamp: 5, payload }],
  }
}

describe('Raft messages', () => {
  it('the monitor reports a replica that votes for two candidates in one term, but not a repeated vote', () => {
    const rules = new RaftSafetyChecker()
    for (const one of [vote(1, 2), vote(1, 2), vote(3, 2), vote(1, 3, { term: 4 })]) rules.observe(one)
    for (const one of [vote(1, 3, { preVote: true }), vote(1, 3, { granted: false })]) rules.observe(one)
    expect(messages(rules)).toEqual([])
    rules.observe(vote(1, 3))
    expect(messages(rules)).toEqual(['one vote per term violated: group/term/voter 1/3/1 has both 2 and 3'])
  })

  it('the monitor reports two leaders in one term', () => {
    const rules = new RaftSafetyChecker()
    for (const one of [append(1, 3, 1, 'a'), append(2, 4, 2, 'b'), append(1, 3, 1, 'a')]) rules.observe(one)
    expect(messages(rules)).toEqual([])
    rules.observe(append(2, 3, 2, 'b'))
    expect(messages(rules)).toEqual([expect.stringContaining('election safety')])
  })

  it('the monitor reports two different log entries with the same index and term', () => {
    const rules = new RaftSafetyChecker()
    for (const one of [append(1, 3, 1, 'a'), append(2, 4, 1, 'a', 3), append(2, 4, 1, 'b')])
      rules.observe(one)
    expect(messages(rules)).toEqual([])
    rules.observe(append(2, 4, 1, 'b', 3))
    expect(messages(rules)).toEqual([expect.stringContaining('log matching')])
  })
})

const shard: ShardStatus = {
  group: 1,
  incarnation: 1,
  state: 'live',
  reason: null,
  role: 'follower',
  term: 3,
  durableTerm: 2,
  voters: ['n1', 'n2', 'n3'],
  learners: [],
  leader: null,
  firstIndex: 5,
  lastIndex: 20,
  durableIndex: 19,
  commitIndex: 18,
  appliedIndex: 17,
  checkpointIndex: 10,
  lag: 1,
  slots: 1,
  keys: 1,
  bytes: 100,
  pinnedBytes: 0,
  bytesMax: 0,
  hits: 0,
  misses: 0,
  internalHits: 0,
  internalMisses: 0,
  evictions: 0,
  queueEvictions: 0,
  expiries: 0,
  lastVersion: 0,
  snapshotsInstalled: 0,
  stateHash: '00',
  servesReads: false,
}

function node(changed: Partial<ShardStatus>, about: Partial<NodeStatus> = {}): NodeStatus {
  return {
    id: 'n1',
    dirId: 'a',
    boot: 1,
    clusterId: 'c',
    pid: 1,
    clientAddress: 'n1:1',
    peerAddress: 'n1:2',
    state: 'serving',
    mapEpoch: 1,
    lowOnSpace: false,
    log: { batches: 1, syncs: 1, bytesWritten: 1 },
    nodes: [],
    shards: [{ ...shard, ...changed }],
    changes: [],
    ...about,
  }
}

/** Returns what is wrong once the node has reported this status behind the usual one. */
function after(status: NodeStatus, sound = true): string[] {
  const progress = new ReplicaProgress()
  progress.observe(node({}), sound)
  if (status.boot !== 1) progress.started(status.id)
  progress.observe(status, sound)
  return progress.violations.map(({ message }) => message)
}

describe('replica state', () => {
  it.each([
    ['firstIndex', { firstIndex: 4 }],
    ['commitIndex', { commitIndex: 17 }],
    ['appliedIndex', { appliedIndex: 16 }],
    ['term', { term: 2 }],
    ['durableTerm', { durableTerm: 1 }],
    ['checkpointIndex', { checkpointIndex: 9 }],
  ])('the monitor reports a replica whose %s decreases', (name, changed) => {
    expect(after(node(changed))).toEqual([expect.stringContaining(`${name} went back`)])
  })

  it('the monitor lets a restarted replica lose volatile state and an unsynced term, but no durable state', () => {
    const restarted = { boot: 2 }
    const less = { firstIndex: 1, commitIndex: 12, appliedIndex: 11, term: 2 }
    expect(after(node(less, restarted))).toEqual([])
    expect(after(node({ ...less, durableTerm: 1 }, restarted))).toHaveLength(1)
    expect(after(node({ ...less, checkpointIndex: 9 }, restarted))).toHaveLength(1)
    expect(after(node({ ...less, durableTerm: 1 }, restarted), false)).toEqual([])
    expect(after(node({ ...less, durableTerm: 1 }, { ...restarted, dirId: 'b' }))).toEqual([])
  })

  it.each([{ checkpointIndex: 18 }, { appliedIndex: 19 }, { commitIndex: 21 }, { durableIndex: 21 }])(
    'the monitor reports a replica whose indexes are out of order: %j',
    (changed) => {
      expect(after(node(changed))).toEqual([expect.stringContaining('out of order')])
    },
  )

  it('the monitor reports a replica that an invariant has stopped, unless its directory was damaged', () => {
    const stopped = node({ state: 'stopped', reason: 'TWO_LEADERS' })
    expect(after(stopped)).toEqual([expect.stringContaining('TWO_LEADERS')])
    expect(after(stopped, false)).toEqual([])
  })

  it('the monitor reports a leader of a later term that lacks committed entries', () => {
    const other = { id: 'n2', dirId: 'b' }
    const short = { role: 'leader', lastIndex: 17, durableIndex: 17, commitIndex: 12, appliedIndex: 12 }
    expect(after(node({ ...short, term: 4 }, other))).toEqual([expect.stringContaining('18 was committed')])
    expect(after(node({ ...short, term: 2 }, other))).toEqual([])
  })
})

describe('durability of acknowledged writes', () => {
  const bytes = (text: string) => new TextEncoder().encode(text)
  const write: Operation = {
    process: 'c1',
    type: 'ok',
    f: 'set',
    key: 'key-1',
    argument: 'c1.23',
    expectedVersion: null,
    applied: true,
    seen: null,
    callMs: 0,
    returnMs: 1,
    position: null,
    shard: 1,
    error: null,
  }
  function judge(operation: Operation, ...synced: readonly (readonly [machine: string, text: string])[]) {
    const durable = new DurableQuorumChecker()
    for (const [machine, text] of synced) durable.synced(machine, bytes(text))
    durable.acknowledged(operation, 2)
    return { judged: durable.checkedWrites, violations: durable.violations.map(({ message }) => message) }
  }

  it('the monitor finds a write on the disks of a quorum, whatever bytes surround it', () => {
    const both = judge(write, ['n1', '\u0001key-1\u00a5c1.23456'], ['n2', 'c1.22c1.23'])
    expect(both).toEqual({ judged: 1, violations: [] })
  })

  it('the monitor reports a write that too few disks hold, and counts each disk once', () => {
    const one = judge(write, ['n1', 'c1.23'], ['n1', 'c1.23'], ['n2', 'c1.22 c11.23'])
    expect(one.violations).toEqual(['c1.23 was acknowledged while durable on n1, but the quorum is 2'])
  })

  it('the monitor checks the writes of a client that is bound to one node, and skips values that name no writer', () => {
    const loyal = { ...write, argument: 'c8-at-n1.2.5' }
    expect(judge(loyal, ['n1', 'c8-at-n1.2.5'], ['n2', 'c8-at-n1.2.5'])).toEqual({
      judged: 1,
      violations: [],
    })
    expect(judge(loyal, ['n1', 'c8-at-n1.2.5']).violations).toHaveLength(1)
    expect(judge({ ...write, argument: 'c1' }).judged).toBe(0)
  })

  it('the monitor skips writes that failed, have an unknown outcome or changed nothing', () => {
    for (const type of ['fail', 'info'] as const) expect(judge({ ...write, type }).judged).toBe(0)
    expect(judge({ ...write, f: 'cas', applied: false }).judged).toBe(0)
    expect(judge({ ...write, f: 'get', argument: null }).judged).toBe(0)
  })
})

describe('slot ownership', () => {
  const owned = (epoch: number, lastMove = epoch) => ({ state: 'owned' as const, move: 0, epoch, lastMove })
  const gone = (epoch: number, move: number) => ({ state: 'gone' as const, move, epoch, lastMove: move })

  it('the monitor accepts a lagging replica that still shows the old owner, and a slot that moves back', () => {
    const owners = new SlotOwners()
    owners.observe(1, 5, owned(3))
    owners.observe(2, 5, owned(9))
    owners.observe(1, 5, owned(3))
    owners.observe(1, 5, gone(3, 9))
    owners.observe(1, 5, owned(12))
    // Move 14 was undone.
    owners.observe(1, 5, owned(12, 14))
    expect(owners.violations).toEqual([])
    expect(owners.moved).toBe(2)
  })

  it('the monitor reports a slot that its source serves again after the target has accepted it', () => {
    for (const isFirst of [true, false]) {
      const owners = new SlotOwners()
      if (isFirst) owners.observe(1, 5, owned(3, 9))
      owners.observe(2, 5, owned(9))
      if (!isFirst) owners.observe(1, 5, owned(3, 9))
      expect(messagesOf(owners)).toEqual(['move 9 both moved slot 5 to shard 2 and returned it to shard 1'])
    }
  })

  it('the monitor reports a slot with two owners in one epoch', () => {
    const owners = new SlotOwners()
    owners.observe(1, 5, owned(3))
    owners.observe(2, 5, gone(3, 9))
    expect(messagesOf(owners)).toEqual(['shards 1 and 2 both own slot 5 in epoch 3'])
  })
})

const messagesOf = ({ violations }: SlotOwners): string[] => violations.map(({ message }) => message)
