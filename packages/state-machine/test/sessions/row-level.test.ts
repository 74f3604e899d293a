// A follower must raise its format before it stores a snapshot that the previous release cannot read (docs/correctness.md, rule 46).
import { NOEVICTION_LEVEL, VISIBILITY_LEVEL } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { levelOfMachineHeader, levelOfRow } from '../../src/index.ts'
import { decodeMachineHeader, encodeMachineHeader } from '../../src/machine-header.ts'
import { rowKind } from '../../src/rows/row-kind.ts'
import { AnswerWindow } from '../../src/sessions/answer-window.ts'
import { encodeSessionRow, sessionRowKey, storeAnswer } from '../../src/sessions/session.ts'
import { storedAnswer } from '../../src/sessions/stored-answer.ts'

test.each([
  ['undecided', VISIBILITY_LEVEL],
  ['notANumber', 0],
] as const)('a session with the stored answer %s needs the level %d', (type, level) => {
  const session = { id: { group: 1, version: 1 }, ackedUpTo: 0, lastUse: 0, answers: new AnswerWindow() }
  storeAnswer(
    session,
    1,
    storedAnswer({ type: 'applied', position: { epoch: 1, version: 1, t: 1 }, result: { type } }),
  )
  expect(
    levelOfRow({ kind: rowKind.session, key: sessionRowKey(session.id), value: encodeSessionRow(session) }),
  ).toBe(level)
})

test('a header needs a level only if it records noeviction', () => {
  const released = new Uint8Array(69).with(0, 1)
  const recording = encodeMachineHeader({ ...decodeMachineHeader(released), noevictionEpoch: 7 })
  expect(encodeMachineHeader(decodeMachineHeader(released))).toEqual(released)
  expect([released, recording].map(levelOfMachineHeader)).toEqual([0, NOEVICTION_LEVEL])
})
