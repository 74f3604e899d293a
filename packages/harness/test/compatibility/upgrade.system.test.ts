// Nodes of the last release become today's under load, one by one: no operation fails, and one history explains all. The load comes from
// clients of today and of each release. What the release founded moves to other shards once all nodes are upgraded. Then the
// upgrade is finalized, and the release refuses to start, because the level has risen.
import { expect, test } from 'vitest'
import { lastRelease } from '../../src/process/released-build.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/os/work-directory.ts'
import { runBuilt } from '../support/run-built.ts'

test('a cluster of the last release is partly upgraded, rolled back and fully upgraded, while clients of all versions work', async () => {
  const out = makeWorkDirectory('upgrade')
  const flags = ['--steps', 'n1,n2,n1,n1,n3', '--clients', '8', '--out', out]
  const { code, output } = await runBuilt('main-harness', 'run', 'upgrade', ...flags)
  expect(output).toContain('verdict: ok')
  expect(output).toContain('upgraded nodes at the end: n1, n2, n3\n')
  expect(output).toMatch(/^\d\d slots move: \d/m)
  expect(output).toContain(`n1 refuses to start as ${lastRelease}: `)
  expect(output).toContain('Redis scripts and transactions, each applied once')
  expect(code).toBe(0)
  removeWorkDirectory(out)
}, 360_000)
