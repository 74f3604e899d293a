// Types the commands for a closed cluster into a shell, in an empty folder, as they stand in docs/operations/security.md.
import { execFile } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { binPath } from '../../src/bin-path.ts'
import { freeDevPort } from '../support/shell.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-security-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

test('the commands in docs/operations/security.md start a healthy cluster with TLS and tokens', async () => {
  const page = readFileSync(
    path.resolve(import.meta.dirname, '../../../../docs/operations/security.md'),
    'utf8',
  )
  const [, typed = ''] = /^```sh\n(.*?)^```$/ms.exec(page) ?? []
  // The ports of the page may be taken here.
  const port = await freeDevPort(10)
  const here = typed.replaceAll('740', `${port}`.slice(0, -1)).replaceAll('750', `${port + 100}`.slice(0, -1))
  writeFileSync(path.join(directory, 'quorate'), `#!/bin/sh\nexec '${process.execPath}' '${binPath}' "$@"\n`)
  chmodSync(path.join(directory, 'quorate'), 0o755)
  const environment = { ...process.env, PATH: `${directory}${path.delimiter}${process.env['PATH'] ?? ''}` }
  // As a probe on the machine of a node asks, which knows no secret.
  const probe = `env -u QUORATE_TLS_CA -u QUORATE_TOKEN_FILE quorate health --node 127.0.0.1:${`${port}`.slice(0, -1)}1 --alive -o json`
  const script = `trap 'kill $(jobs -p); wait' EXIT\n${here}${probe}\n`
  const options = { cwd: directory, env: environment, timeout: 60_000 }
  const { stdout } = await promisify(execFile)('bash', ['-c', script], options)
  const [greeting, health = ''] = stdout.trimEnd().split('\n').slice(-2)
  expect(greeting).toBe('hello')
  expect(JSON.parse(health)).toMatchObject({ verdict: 'healthy' })
})
