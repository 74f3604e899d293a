// A cluster that 0.11.0 made keeps level 15 on the last release, if nobody has finalized that upgrade. The first upgraded node raises the
// level, also while a member is down. The cluster must serve throughout, and every node must still be able to go back.
import { LEVEL, LEVEL_MIN } from '@quorate/protocol'
import path from 'node:path'
import { expect, test } from 'vitest'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import { lastRelease } from '../../src/real/releases/released-build.ts'
import { LAST_RELEASE_LEVEL, released } from '../support/releases.ts'
import { runBuilt } from '../support/run-built.ts'

test('a cluster of level 15 is upgraded while a member is down, rolled back, upgraded again and finalized', async () => {
  const out = makeWorkDirectory('upgrade')
  const data = path.join(released, 'aa52b623c/data/bounded.tar.br')
  const steps = ['stop:n3,n1,n2,start:n3,n3', 'n3,n1,n2', 'n2,n3,n1'].join()
  const flags = ['--data', data, '--shards', '2', '--steps', steps, '--clients', '8', '--out', out]
  const { code, output } = await runBuilt('main-harness', 'run', 'upgrade', ...flags)
  expect(output).toContain('verdict: ok')
  // After the first upgrade, the raise waits for the stopped member to connect, while n2 serves. After the second, only the raise helps.
  const [first, withoutN3, , upgraded] = output.match(/(?<=^levels: ).*/gm) ?? []
  expect([first, withoutN3, upgraded]).toEqual([
    'n1 15, n2 15, n3 15',
    'n1 15, n2 15',
    `n1 ${LEVEL_MIN}, n2 ${LEVEL_MIN}`,
  ])
  expect(output.match(/(?<=^n\d restarts as )\w+(?=: )/gm)).toEqual(
    ['today', lastRelease, 'today'].flatMap((build) => [build, build, build]),
  )
  expect(output).toContain(`the upgrade from level ${LAST_RELEASE_LEVEL} to ${LEVEL} is finalized: `)
  expect(output).toContain('Redis scripts and transactions, each applied once')
  expect(code).toBe(0)
  removeWorkDirectory(out)
}, 360_000)
