// Nodes of the last release become today's under load, one by one, all go back, and are upgraded again: no operation fails, and one history
// explains all. The load comes from clients of both versions. What the release founded then moves to other shards, and the upgrade
// finalizes itself. From then on, the release refuses to start if the level has risen.
import { LEVEL } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { lastRelease } from '../../src/real/releases/released-build.ts'
import { LAST_RELEASE_LEVEL } from '../support/releases.ts'
import { runBuilt } from '../support/run-built.ts'

test('a cluster of the last release is upgraded, rolled back, upgraded again and finalizes itself, while clients of both versions work', async () => {
  const out = makeWorkDirectory('upgrade')
  const flags = [
    '--steps',
    'n1,n2,n3,n3,n1,n2,n2,n3,n1',
    '--finalize',
    'self',
    '--clients',
    '8',
    '--out',
    out,
  ]
  const { code, output } = await runBuilt('main-harness', 'run', 'upgrade', ...flags)
  expect(output).toContain('verdict: ok')
  expect(output.match(/(?<=^n\d restarts as )\w+(?=: )/gm)).toEqual(
    ['today', lastRelease, 'today'].flatMap((build) => [build, build, build]),
  )
  expect(output).toMatch(/^\d\d slots move: \d/m)
  expect(output).toContain(`the upgrade from level ${LAST_RELEASE_LEVEL} to ${LEVEL} finalizes itself: `)
  const afterwards = LAST_RELEASE_LEVEL < LEVEL ? 'refuses to start' : 'still starts'
  expect(output).toContain(`n1 ${afterwards} as ${lastRelease}: `)
  expect(output).toContain('Redis scripts and transactions, each applied once')
  expect(code).toBe(0)
  removeWorkDirectory(out)
}, 360_000)

test('--hold keeps a cluster from finalizing itself, and a node can still go back', async () => {
  const out = makeWorkDirectory('upgrade')
  const flags = ['--steps', 'n1,n2,n3', '--finalize', 'hold', '--clients', '8', '--out', out]
  const { code, output } = await runBuilt('main-harness', 'run', 'upgrade', ...flags)
  expect(output).toContain('verdict: ok')
  expect(output).toContain(`the upgrade from level ${LAST_RELEASE_LEVEL} to ${LEVEL} is held: `)
  expect(output).toContain(`n1 still starts as ${lastRelease}: `)
  expect(code).toBe(0)
  removeWorkDirectory(out)
}, 360_000)
