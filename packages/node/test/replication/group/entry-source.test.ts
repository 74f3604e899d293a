// The memory that the payloads of a leader's and a follower's log entries keep alive (rule 55).
import assert from 'node:assert/strict'
import { decodePeerFrame, encodePeerFrame, retained } from '@quorate/protocol'
import type { LogEntry } from '@quorate/storage'
import { expect, test } from 'vitest'
import { keptBytes, passFrames } from '../../support/kept-bytes.ts'
import { EntrySource } from '../../../src/replication/group/entry-source.ts'
import type { QueuedSection } from '../../../src/replication/group/proposals.ts'

const ENTRIES = 200
/** The first and the last slab may be nearly empty. */
const EDGE_BYTES = 256 * 1_024

const newSource = (): EntrySource =>
  new EntrySource({
    group: 1,
    clock: { read: () => 1 },
    proposals: { appended: () => {} },
    lastStamp: 0,
    now: () => 0,
  })

function leaderEntry(sections: readonly Uint8Array[]): LogEntry[] {
  const source = newSource()
  source.propose(sections.map((section) => ({ bytes: retained(section) }) as QueuedSection))
  const entries = [{ index: 1, term: 1, bytes: 1 }]
  return source.entriesOf({ persist: { number: 1, hardState: null, entries }, appended: entries })
}

function followerEntry(sections: readonly Uint8Array[]): LogEntry[] {
  const payload = Buffer.concat(sections)
  const entries = [{ index: 1, term: 1, bytes: payload.length }]
  const message = {
    type: 'appendRequest',
    term: 1,
    previousIndex: 0,
    previousTerm: 0,
    commitIndex: 0,
    entries,
  } as const
  const payloads = [{ type: 'commands', stamp: 1, payload } as const]
  const frame = decodePeerFrame(
    encodePeerFrame({ type: 'messages', messages: [{ group: 1, from: 1, to: 2, message, payloads }] }),
  )
  assert.ok(frame.type === 'messages')
  const source = newSource()
  source.incoming = frame.messages[0] ?? null
  return source.entriesOf({ persist: { number: 1, hardState: null, entries }, appended: [] })
}

const batches = [[40], [20, 20], [200], [200, 200], [1_100], [3_000, 3_000], [16_000], [9_000, 9_000]]

test.each([
  ['leader', leaderEntry],
  ['follower', followerEntry],
])(
  'between reads, the payloads of a %s keep little more memory alive than their length',
  (_role, entryOf) => {
    for (const lengths of batches) {
      const sectionsOf = (at: number): Buffer[] => lengths.map((length) => Buffer.alloc(length, at))
      const payloads = Array.from({ length: ENTRIES }, (_, at) => {
        passFrames()
        return entryOf(sectionsOf(at)).map(({ payload }) => payload)
      }).flat()
      const expected = Buffer.concat(Array.from({ length: ENTRIES }, (_, at) => sectionsOf(at)).flat())
      expect(Buffer.concat(payloads).equals(expected)).toBe(true)
      expect(keptBytes(payloads), `sections of ${lengths.join(' and ')} bytes`).toBeLessThan(
        1.2 * expected.length + EDGE_BYTES,
      )
    }
  },
)

test('a leader does not copy a large section that is alone in its entry', () => {
  const section = new Uint8Array(20_000)
  expect(leaderEntry([section])[0]?.payload).toBe(section)
})
