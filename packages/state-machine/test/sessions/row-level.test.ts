// A follower must raise its format before it stores a snapshot that the previous release cannot read (docs/correctness.md, rule 46).
import { VISIBILITY_LEVEL } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { levelOfRow } from '../../src/index.ts'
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
