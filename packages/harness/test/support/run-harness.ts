// One short run of the harness, as a test.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, type TestContext } from 'vitest'
import { ensurePackages } from '../../src/shared/os/debian-package.ts'
import { nemeses } from '../../src/shared/nemesis/nemeses.ts'
import { quorateUnsynced } from '../../src/real/store/quorate-controls.ts'
import { runBuilt } from './run-built.ts'
import { skipIfLacking } from './skip.ts'

/** The least. A run goes on until each nemesis has struck, and all copies are complete again. */
const SECONDS = '5'
export const TIMEOUT_MS = 240_000
/** With more runs at once, the load alone would cause elections. */
export const RUNS_AT_ONCE = 2

export type Cell = readonly [what: string, workload: string, nemesis: string]

/** Runs the harness and expects this verdict. */
export async function run(context: TestContext, verdict: string, ...flags: string[]): Promise<void> {
  const out = mkdtempSync(path.join(tmpdir(), 'quorate-harness-test-'))
  const ended = await runBuilt('main-harness', 'run', '--time', SECONDS, '--out', out, ...flags)
  skipIfLacking(context, ended)
  expect(ended.output).toContain(`verdict: ${verdict}`)
  rmSync(out, { recursive: true, force: true })
}

/** Defines a concurrent test for each cell. */
export function testCells(cells: readonly Cell[]): void {
  it.concurrent.for(cells)(
    'a cluster of real processes keeps its guarantees under %s',
    { timeout: TIMEOUT_MS },
    async ([, workload, nemesis], context) => {
      await run(context, 'ok', '--workload', workload, '--nemesis', nemesis)
    },
  )
}

/** Called before the first run, because two runs cannot install packages at the same time. */
export function installPrograms(): void {
  const namespaces = { name: 'namespaces', packages: { iproute2: 'ip' } }
  if (process.env['CI'] === 'true') ensurePackages([namespaces, quorateUnsynced, ...nemeses], true)
}
