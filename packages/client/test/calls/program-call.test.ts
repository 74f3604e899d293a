// When a program outlasts its deadline to learn its outcome.
import { limits, type Program } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { ProgramCall } from '../../src/calls/program-call.ts'
import type { Session } from '../../src/calls/session.ts'

const TIMEOUT_MS = 5_000

function openCall(change: Partial<ProgramCall> = {}, options: Partial<Program> = {}): ProgramCall {
  const program = { key: Uint8Array.of(1), body: Uint8Array.of(), isReadOnly: false, awaitsReply: () => true }
  const call = new ProgramCall({ ...program, ...options }, 0, TIMEOUT_MS, () => undefined)
  return Object.assign(call, { session: {} as Session, openAttempts: 1 }, change)
}

it('a program with an open attempt gets one more timeout at a time, until its session may have ended', () => {
  const call = openCall()
  expect([call.extendDeadline(TIMEOUT_MS), call.deadlineAt]).toEqual([true, 2 * TIMEOUT_MS])
  expect(call.extendDeadline(limits.sessionIdleMs)).toBe(false)
})

it.each([
  ['no attempt is open', { openAttempts: 0 }],
  ['its token has been revoked', { lastFailure: { code: 'NOT_ALLOWED', message: 'revoked' } }],
] as const)('a program keeps its deadline if %s', (_, change) => {
  expect(openCall(change).extendDeadline(TIMEOUT_MS)).toBe(false)
})

it('the attempts after a moved deadline carry the later body', () => {
  const [body, later] = [Uint8Array.of(1), Uint8Array.of(2)]
  const call = openCall({}, { body, laterBody: () => later })
  expect(call.framedBody).toBe(body)
  call.extendDeadline(TIMEOUT_MS)
  expect(call.framedBody).toBe(later)
})
