// Which messages a replica passes on to its core.
import { encodeConfiguration, type GroupMessage } from '@quorate/protocol'
import type { Effects, Input, Message, Raft } from '@quorate/raft'
import { VirtualTime } from '@quorate/runtime'
import type { ReplicatedState } from '@quorate/state-machine'
import type { LogEntry } from '@quorate/storage'
import { expect, it } from 'vitest'
import { Turn } from '../../../src/base/turn.ts'
import { GroupCommit } from '../../../src/replication/group/group-commit.ts'
import type { ReplicaHost } from '../../../src/replication/group/host.ts'
import { Replica } from '../../../src/replication/group/replica.ts'

const nothing: Effects = {
  send: [],
  persist: null,
  sendAfterPersist: [],
  appended: [],
  dropped: null,
  commitIndex: null,
  reads: [],
  readsDropped: [],
  snapshotWanted: [],
  status: null,
}

const messages: readonly Message[] = [
  { type: 'voteRequest', term: 3, preVote: false, lastIndex: 9, lastTerm: 2, transfer: false },
  { type: 'voteReply', term: 3, preVote: false, granted: true },
  { type: 'appendRequest', term: 3, previousIndex: 9, previousTerm: 2, entries: [], commitIndex: 9 },
  { type: 'appendAccepted', term: 3, matchIndex: 9 },
  { type: 'appendRejected', term: 3, rejectedIndex: 9, hintIndex: 8, hintTerm: 2 },
  { type: 'timeoutNow', term: 3 },
  { type: 'termNotice', term: 3 },
]

const configuration = { voters: [1, 2], outgoing: [], learners: [], learnersNext: [] }

interface World {
  readonly replica: Replica
  /** The inputs with which the core was stepped. */
  readonly steps: Input[]
  readonly sent: string[]
  /** Returns how often the node was told to look at the replica in the next tick. */
  readonly ticking: () => number
  readonly turn: Turn
  readonly endTurn: () => void
}

interface Holding {
  readonly state?: Partial<ReplicatedState>
  readonly log?: readonly LogEntry[]
}

/** `step` gives the core's effects. */
function start(
  step: (input: Input) => Effects = () => nothing,
  { state = {}, log = [] }: Holding = {},
): World {
  const steps: Input[] = []
  const sent: string[] = []
  let ticking = 0
  const due: (() => void)[] = []
  const turn = new Turn({ endOfTurn: (run) => void due.push(run) }, (error) => expect.fail(error.message))
  const host: Partial<ReplicaHost> = {
    followerSpace: { declinesEntries: () => false },
    flight: { ring: () => ({ record: () => {} }) } as unknown as ReplicaHost['flight'],
    eligibility: { mayLead: true } as ReplicaHost['eligibility'],
    quiet: {
      missed: () => [],
      stepped: () => void (ticking += 1),
    } as unknown as ReplicaHost['quiet'],
    now: () => 0,
    idleMs: () => 0,
    groupCommit: new GroupCommit({ turn: { number: 0 }, now: () => 0 }),
    timers: new VirtualTime().timers,
    draw: () => 0,
    event: () => {},
    leadershipChanged: () => {},
    memory: {
      setDirtyBytes: () => {},
      mayStage: true,
      isFull: false,
      admission: 'open',
    },
    map: { nodeOf: () => 'peer', map: null, bytesMax: 0 },
    peers: { send: (_node, { type }) => sent.push(type) },
    turn,
    journal: {
      append: () => 1,
      entries: (_group: number, from: number, to: number) => log.slice(from - 1, to),
    } as unknown as ReplicaHost['journal'],
    store: { getMany: async () => [undefined] } as unknown as ReplicaHost['store'],
  }
  const raft: Partial<Raft> = {
    lastIndex: log.length,
    configurationIndex: log.findLast(({ type }) => type === 'configuration')?.index ?? 0,
    step: (input) => {
      steps.push(input)
      return step(input)
    },
  }
  const replica = new Replica(host as ReplicaHost, {
    group: 7,
    incarnation: 1,
    raft: raft as Raft,
    state: state as ReplicatedState,
    generation: 1,
    lastStamp: 0,
    firstIndex: 1,
    configuration,
    configurationIndex: 0,
  })
  return { replica, steps, sent, ticking: () => ticking, turn, endTurn: () => due.shift()?.() }
}

const receive = (replica: Replica, message: Message): void =>
  replica.receive({ group: 7, from: 2, to: 1, message, payloads: [] } satisfies GroupMessage)

/** Returns which of all messages reach the core. */
function heard(change: (replica: Replica) => void): string[] {
  const { replica, steps } = start()
  change(replica)
  for (const message of messages) receive(replica, message)
  return steps.map((input) => (input.type === 'message' ? input.message.type : input.type))
}

it('rule 3: while it installs a snapshot, a replica processes only vote requests and term notices', () => {
  expect(heard(() => {})).toEqual(messages.map(({ type }) => type))
  expect(heard((replica) => (replica.installing = true))).toEqual(['voteRequest', 'termNotice'])
})

it('a stopped replica ignores timeoutNow, so it cannot take over leadership', () => {
  const stopped = heard((replica) => (replica.condition = 'stopped'))
  expect(stopped).toEqual(messages.map(({ type }) => type).filter((type) => type !== 'timeoutNow'))
})

it('3.10: a replica applies its committed configurations before it processes timeoutNow', () => {
  const payload = encodeConfiguration(configuration)
  const entry: LogEntry = { index: 1, term: 3, type: 'configuration', stamp: 1, payload }
  const state = {
    appliedIndex: 0,
    scan: null,
    prefetch: () => [],
    apply: () => ((state.appliedIndex = 1), []),
  }
  const commits = (input: Input): Effects =>
    input.type === 'message' && input.message.type === 'appendRequest'
      ? { ...nothing, commitIndex: 1 }
      : nothing
  const { replica, steps } = start(commits, { state, log: [entry] })
  for (const message of messages)
    if (message.type === 'appendRequest' || message.type === 'timeoutNow') receive(replica, message)
  expect(steps.map((input) => (input.type === 'message' ? input.message.type : input.type))).toEqual([
    'appendRequest',
    'applied',
    'timeoutNow',
  ])
})

/** A follower has used up its budget for apply, and gets timeoutNow while committed entries of this type are unapplied. */
function busyTakeover(type: LogEntry['type'], length = 1) {
  const payload = encodeConfiguration(configuration)
  const log = Array.from({ length }, (_, at): LogEntry => ({
    index: at + 1,
    term: 3,
    type,
    stamp: 1,
    payload,
  }))
  const state = {
    appliedIndex: 0,
    lastVersion: 0,
    scan: null,
    prefetch: () => [],
    apply: () => ((state.appliedIndex += 1), []),
  }
  const { replica, steps, turn, endTurn } = start(() => nothing, { state, log })
  turn.applyBudget.charge(turn.applyBudget.totalUs)
  replica.apply.advance(length)
  receive(replica, { type: 'timeoutNow', term: 3 })
  return {
    raft: replica.raft,
    state,
    inputs: () => steps.map((input) => (input.type === 'message' ? input.message.type : input.type)),
    endTurns: () => Array.from({ length: 5 }, endTurn),
  }
}

it('rule 20: a takeover applies no commands beyond the budget, and does not wait for them', () => {
  const { state, inputs } = busyTakeover('commands')
  expect([state.appliedIndex, inputs()]).toEqual([0, ['timeoutNow']])
})

it('rule 20: a takeover waits until the budget lets the replica apply its configuration', () => {
  const { inputs, endTurns } = busyTakeover('configuration')
  expect(inputs()).toEqual([])
  endTurns()
  expect(inputs()).toEqual(['applied', 'timeoutNow'])
})

it.each([
  [128, true],
  [129, false],
])('a takeover behind %i entries happens after they are applied: %s', (length, happens) => {
  const { inputs, endTurns } = busyTakeover('commands', length)
  expect(inputs()).toEqual([])
  endTurns()
  expect(inputs().includes('timeoutNow')).toBe(happens)
})

it('a takeover that has waited is dropped if the leader has gone on appending', () => {
  const { raft, inputs, endTurns } = busyTakeover('configuration')
  Object.assign(raft, { lastIndex: 2 })
  endTurns()
  expect(inputs()).toEqual(['applied'])
})

it('a replica asks for a tick after it has applied an entry that had to wait for rows', async () => {
  const entry: LogEntry = { index: 1, term: 3, type: 'commands', stamp: 1, payload: new Uint8Array(1) }
  const state = {
    appliedIndex: 0,
    scan: null,
    prefetch: () => [{ kind: 1, slot: 1, key: new Uint8Array(1) }],
    apply: () => ((state.appliedIndex = 1), []),
  }
  const { replica, ticking } = start(() => nothing, { state, log: [entry] })
  replica.apply.advance(1)
  replica.apply.flush()
  const before = ticking()
  expect(state.appliedIndex).toBe(0)
  await new Promise((resolve) => setImmediate(resolve))
  expect(state.appliedIndex).toBe(1)
  expect(ticking()).toBeGreaterThan(before)
})

it.each([false, true])(
  'rule 10: a vote is sent once it is on disk, unless the replica was quarantined meanwhile (quarantined: %s)',
  (quarantines) => {
    const hardState = { currentTerm: 3, votedFor: 2 }
    const reply = { to: 2, message: { type: 'voteReply', term: 3, preVote: false, granted: true } } as const
    const { replica, sent } = start((input) => {
      if (input.type === 'message')
        return { ...nothing, persist: { number: 1, hardState, entries: [] }, sendAfterPersist: [reply] }
      if (quarantines) replica.quarantine('its state is another one')
      return nothing
    })
    const [request] = messages
    if (request !== undefined) receive(replica, request)
    expect(sent).toEqual([])
    replica.synced(1)
    expect(sent).toEqual(quarantines ? [] : ['messages'])
  },
)

it('a section that moves slots is proposed without waiting for the previous log entry to commit', () => {
  const { replica, steps } = start(({ type }) =>
    type === 'propose' ? { ...nothing, dropped: 'transferring' } : nothing,
  )
  Object.assign(replica.raft, {
    role: 'leader',
    lastIndex: 5,
    commitIndex: 4,
    hasCapacityFor: () => true,
  })
  const requester = { answers: () => {}, refused: () => {}, open: () => {} }
  const proposed = (): number => steps.filter(({ type }) => type === 'propose').length
  replica.proposals.enqueue({ bytes: new Uint8Array(1), requester })
  replica.proposeQueued()
  expect(proposed()).toBe(0)
  replica.proposals.enqueue({ bytes: new Uint8Array(1), requester, needsOwnEntry: true })
  replica.proposals.enqueue({ bytes: new Uint8Array(1), requester })
  replica.proposeQueued()
  // The section in front of it goes too, and the one behind it waits again.
  expect(proposed()).toBe(2)
  expect(replica.proposals.queued).toBe(true)
})
