// Loads the client of the last release into this process, so that it can run on a simulated cluster.
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { connect } from '@quorate/client'
import { unpackLastRelease } from '../../src/real/releases/released-build.ts'

/** Returns the release's `connect`. The release shares msgpackr's extensions with today's client, so use it only for plain values. */
export function releasedConnect(): typeof connect {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-client-'))
  try {
    const dist = path.dirname(unpackLastRelease(directory).loadRun)
    const module = readdirSync(dist)
      .map((file) => path.join(dist, file))
      .find((file) => readFileSync(file, 'utf8').includes('async function connect('))
    if (module === undefined) throw new Error('the release has no connect')
    appendFileSync(module, ';export { connect as releasedConnect }')
    // Unlike `import`, `require` bypasses Vitest, which would transform the whole bundle.
    return (createRequire(import.meta.url)(module) as { releasedConnect: typeof connect }).releasedConnect
  } finally {
    rmSync(directory, { recursive: true })
  }
}
