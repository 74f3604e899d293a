// Which terms of other replicas a replica believes.
import { limits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { validateMessage } from '../../../src/replication/heartbeat/message-validation.ts'

const isBelieved = (currentTerm: number, term: number): boolean =>
  validateMessage(
    { currentTerm, leader: null, role: 'follower', lastIndex: 0 },
    { group: 1, from: 2, to: 1, message: { type: 'termNotice', term }, payloads: [] },
  ) === null

it('a large jump in term that one replica accepts is also accepted by replicas a few terms behind it', () => {
  for (const talkedInto of [4, 1_000])
    for (const jump of [1, limits.termsPerEra - 2_000, limits.termsPerEra, 2 * limits.termsPerEra - 2_000]) {
      expect(isBelieved(talkedInto, talkedInto + jump)).toBe(true)
      for (const behind of [0, 1, 3]) expect(isBelieved(behind, talkedInto + jump)).toBe(true)
    }
})

it('a term that no realistic number of elections could reach is refused', () => {
  expect(isBelieved(1, 2 * limits.termsPerEra)).toBe(false)
  expect(isBelieved(1, limits.termMax)).toBe(false)
  expect(isBelieved(limits.termMax - 1, limits.termMax)).toBe(true)
  expect(isBelieved(limits.termMax - 1, limits.termMax + 1)).toBe(false)
})
