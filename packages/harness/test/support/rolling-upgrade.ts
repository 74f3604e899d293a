// Nodes of a release become today's under load, one by one: no operation fails, and one history explains all. The load comes from clients
// of today and of each release. What the release founded moves to other shards once all nodes are upgraded. Then the upgrade is
// finalized, and the release refuses to start if the level has risen.
import { LEVEL } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { runBuilt } from './run-built.ts'

interface Upgrade {
  readonly version: string
  readonly commit: string
  /** The highest level of the release. */
  readonly level: number
  /** The nodes that change to the other version, in this order. */
  readonly steps: string
}

export function testUpgrade({ version, commit, level, steps }: Upgrade): void {
  test(`a cluster of ${version} is upgraded, partly rolled back and finalized, while clients of all versions work`, async () => {
    const out = makeWorkDirectory('upgrade')
    const flags = ['--from', commit, '--steps', steps, '--clients', '8', '--out', out]
    const { code, output } = await runBuilt('main-harness', 'run', 'upgrade', ...flags)
    expect(output).toContain('verdict: ok')
    expect(output).toContain('upgraded nodes at the end: n1, n2, n3\n')
    expect(output).toMatch(/^\d\d slots move: \d/m)
    expect(output).toContain(`n1 ${level < LEVEL ? 'refuses to start' : 'still starts'} as ${commit}: `)
    expect(output).toContain('Redis scripts and transactions, each applied once')
    expect(code).toBe(0)
    removeWorkDirectory(out)
  }, 360_000)
}
