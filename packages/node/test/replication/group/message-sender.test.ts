// The bytes that appends carry: those of the entries that they name, from memory or from the log.
import type { PeerFrame } from '@quorate/protocol'
import type { EntryMeta } from '@quorate/raft'
import type { LogEntry } from '@quorate/storage'
import { expect, test } from 'vitest'
import { RaftMessageSender } from '../../../src/replication/group/message-sender.ts'
import { EntrySource } from '../../../src/replication/group/entry-source.ts'

const entry = (index: number, term = 2): LogEntry => ({
  index,
  term,
  type: 'commands',
  stamp: 1,
  payload: Buffer.from(`entry ${index} of term ${term}`),
})
const log = [entry(1, 1), entry(2), entry(3), entry(4)]

/** Sends an append with these entries, after a step that wrote `written`. Returns the payloads that left, and how often the log was read. */
function send(metas: readonly EntryMeta[], written: readonly LogEntry[]): readonly [string[], number] {
  const payloads: string[] = []
  let reads = 0
  const host = {
    journal: {
      entries: (_group: number, from: number, to: number) => {
        reads += 1
        return log.slice(from - 1, to)
      },
    },
    map: { nodeOf: () => 'peer' },
    peers: {
      send: (_node: unknown, frame: PeerFrame) => {
        if (frame.type !== 'messages') return
        for (const message of frame.messages)
          payloads.push(...message.payloads.map(({ payload }) => Buffer.from(payload).toString()))
      },
    },
  }
  const replica = { group: 1, incarnation: 7, condition: 'live', step: () => {}, quarantine: () => {} }
  const outgoing = new RaftMessageSender(
    host as unknown as ConstructorParameters<typeof RaftMessageSender>[0],
    replica as unknown as ConstructorParameters<typeof RaftMessageSender>[1],
  )
  const message = {
    type: 'appendRequest',
    term: 2,
    previousIndex: (metas[0]?.index ?? 1) - 1,
    previousTerm: 1,
    entries: metas,
    commitIndex: 0,
  } as const
  outgoing.send([{ to: 8, message }], written)
  return [payloads, reads]
}

test('an append of only the newest entry is built without reading the log', () => {
  expect(send([{ index: 4, term: 2, bytes: 17 }], [entry(4)])).toEqual([['entry 4 of term 2'], 0])
})

test('an append of any other entries reads them from the log', () => {
  expect(send([{ index: 3, term: 2, bytes: 17 }], [entry(4)])).toEqual([['entry 3 of term 2'], 1])
  // Another term has another entry there.
  expect(send([{ index: 4, term: 2, bytes: 17 }], [entry(4, 1)])).toEqual([['entry 4 of term 2'], 1])
  const both = [3, 4].map((index) => ({ index, term: 2, bytes: 17 }))
  expect(send(both, [entry(4)])).toEqual([['entry 3 of term 2', 'entry 4 of term 2'], 1])
  expect(send(both.slice(1), [entry(3), entry(4)])).toEqual([['entry 4 of term 2'], 1])
})

test.each([
  { to: 'an empty learner', gets: 'a snapshot' },
  { to: 'a learner that has the earlier entries', previousIndex: 3, gets: 'appends' },
  { to: 'an empty voter', learners: [], gets: 'appends' },
  { to: 'a learner of the meta group', group: 0, gets: 'appends' },
])('under a rate limit, $to gets $gets', ({ previousIndex = 0, learners = [8], group = 1, gets }) => {
  const seen: string[] = []
  const host = {
    snapshotThrottle: { hasOperatorLimit: true },
    map: { nodeOf: () => 'peer' },
    peers: { send: () => seen.push('appends') },
  }
  const replica = { group, raft: { configuration: { learners } }, step: () => seen.push('a snapshot') }
  const sender = new RaftMessageSender(
    host as unknown as ConstructorParameters<typeof RaftMessageSender>[0],
    replica as unknown as ConstructorParameters<typeof RaftMessageSender>[1],
  )
  const message = {
    type: 'appendRequest',
    term: 2,
    previousIndex,
    previousTerm: 0,
    entries: [],
    commitIndex: 0,
  } as const
  sender.send([{ to: 8, message }])
  expect(seen).toEqual([gets])
})

test('the newest entry is cached until it is applied or covered by a snapshot', () => {
  const source = new EntrySource({
    group: 1,
    clock: { read: () => 1 },
    proposals: { appended: () => {} },
    lastStamp: 0,
    now: () => 0,
  })
  const write = (index: number): void => {
    const noop = [{ index, term: 2, bytes: 0 }]
    source.entriesOf({ persist: { number: index, hardState: null, entries: noop }, appended: noop })
  }
  write(5)
  expect(source.latest?.index).toBe(5)
  source.appliedUpTo(4)
  expect(source.latest?.index).toBe(5)
  source.appliedUpTo(5)
  expect(source.latest).toBeNull()
  write(6)
  source.appliedUpTo(9)
  expect(source.latest).toBeNull()
})
