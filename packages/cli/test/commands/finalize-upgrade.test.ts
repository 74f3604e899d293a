// `quorate finalize-upgrade` and `quorate dev` raise the level only when every node is known to support it, and `status` says when it rises.
import type { NodeReport } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import type { CliContext } from '../../src/context.ts'
import { finalizeOrHold } from '../../src/dev/finalize.ts'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import { answered, nodeStatus, unanswered } from '../../../inspection/test/support/reports.ts'

const upgraded = (name: string, cluster = 6, supported = 11, more = {}): NodeReport =>
  answered({ ...nodeStatus(name, []), level: { cluster, supported, ...more } })

function beside(other: NodeReport): Terminal {
  const terminal = openTerminal()
  terminal.cache.reports = [upgraded('n1'), other]
  return terminal
}

test('finalize-upgrade raises the level only after a confirmation', async () => {
  const terminal = beside(upgraded('n2'))
  expect((await terminal.type('finalize-upgrade', '--dry-run')).code).toBe(10)
  expect((await terminal.type('finalize-upgrade')).code).toBe(2)
  expect(terminal.cache.admin.requests).toEqual([])
  expect(await terminal.type('finalize-upgrade', '--yes')).toMatchObject({
    code: 0,
    out: 'the cluster is at level 11\n',
  })
  expect(terminal.cache.admin.requests).toEqual([{ level: 11 }])
})

test.each([
  ['supports a lower level', upgraded('n2', 6, 10), 1, 'n2 must be upgraded first'],
  ['is unreachable', unanswered('n2'), 1, 'cannot check the version of n2'],
  ['reports that the level is already raised', upgraded('n2', 11), 0, 'nothing to change'],
])('finalize-upgrade changes nothing if a node %s', async (_, other, expected, message) => {
  const terminal = beside(other)
  const { code, out, err } = await terminal.type('finalize-upgrade', '--yes')
  expect([code, terminal.cache.admin.requests]).toEqual([expected, []])
  expect(out + err).toContain(message)
})

test('--hold needs neither a confirmation nor every node, and a later finalize-upgrade ends a hold without an upgrade', async () => {
  const terminal = beside(unanswered('n2'))
  expect(await terminal.type('finalize-upgrade', '--hold')).toMatchObject({
    code: 0,
    out: 'the cluster stays at level 6 until you run: quorate finalize-upgrade\n',
  })
  terminal.cache.reports = [upgraded('n1', 11, 11, { isHeld: true })]
  expect((await terminal.type('status')).out).toContain('but the next one is held')
  expect((await terminal.type('finalize-upgrade', '--dry-run')).code).toBe(10)
  expect((await terminal.type('finalize-upgrade')).out).toContain('its hold has ended')
  expect(terminal.cache.admin.requests).toEqual([{ holdUpgrade: true }, { holdUpgrade: false }])
})

test('--hold does not promise a way back once the upgrade is finalized', async () => {
  const { out } = await beside(upgraded('n2', 11)).type('finalize-upgrade', '--hold')
  expect(out).toMatch(/^no upgrade waits to be finalized, but the next one is held/)
})

test('--hold says what to do if the leader is too old for it', async () => {
  const terminal = beside(upgraded('n2', 6, 10))
  const refusal = new QuorateError('ARGUMENT_INVALID', 'not-done', 'there is no setting holdUpgrade')
  vi.spyOn(terminal.cache.admin, 'apply').mockRejectedValue(refusal)
  expect(await terminal.type('finalize-upgrade', '--hold')).toMatchObject({
    code: 1,
    err: expect.stringContaining('repeat this after the last node is upgraded'),
  })
})

test.each([
  [upgraded('n2', 6, 11, { finalizesInMs: 7_200_000 }), 'will be finalized in 2.0 h; to keep the way back'],
  [upgraded('n2', 6, 11, { finalizesInMs: 0 }), 'will be finalized within a minute; '],
  [unanswered('n2'), 'will be finalized within a minute, but not while n2 cannot be reached'],
  [upgraded('n2', 6, 11, { isHeld: true }), 'is held until you run: quorate finalize-upgrade'],
  [upgraded('n2', 6, 6), 'waits for n2 to be upgraded'],
  [upgraded('n2'), 'waits until you run: quorate finalize-upgrade'],
])('status says when the upgrade will be finalized (%#)', async (other, expected) => {
  const terminal = openTerminal()
  terminal.cache.reports = [upgraded('n1', 6, 11, { finalizesInMs: 0 }), other]
  expect((await terminal.type('status')).out).toContain(`the upgrade from level 6 to 11 ${expected}`)
})

test.each([
  ['finalizes at its start', false, upgraded('n2'), [{ level: 11 }], /has risen from 6 to 11/],
  ['holds with --hold-upgrade', true, upgraded('n2'), [{ holdUpgrade: true }], /stays at level 6/],
  ['obeys an earlier hold', false, upgraded('n2', 6, 11, { isHeld: true }), [], /stays at level 6/],
  ['does not finalize without a member', false, unanswered('n2'), [], /^$/],
  ['says nothing at the newest level', false, upgraded('n2', 11), [], /^$/],
])('dev %s', async (_, holds, other, requests, printed) => {
  const { cache, interruption } = beside(other)
  let text = ''
  const context = { ...({} as CliContext), signal: interruption.signal, connect: async () => cache }
  await finalizeOrHold({ ...context, err: (more) => (text += more) }, ['127.0.0.1:9000'], {}, holds)
  expect([cache.admin.requests, text]).toEqual([requests, expect.stringMatching(printed)])
})
