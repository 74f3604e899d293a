// `quorate finalize-upgrade` raises the level only when every node is known to support it.
import type { NodeReport } from '@quorate/client'
import { expect, test } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import { answered, nodeStatus, unanswered } from '../../../inspection/test/support/reports.ts'

const upgraded = (name: string, cluster = 6, supported = 11): NodeReport =>
  answered({ ...nodeStatus(name, []), level: { cluster, supported } })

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
