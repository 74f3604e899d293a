// The first commands of docs/contributing/harness.md as printed, and the mistakes of a new user.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished, vi } from 'vitest'
import { blockOf, readPage } from '../../../src/real/install/guide-examples.ts'
import { checkout } from '../../../src/real/install/package.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../../src/real/processes/work-directory.ts'
import { readResult } from '../../../src/real/trial/write-result.ts'
import { runBuilt } from '../../support/run-built.ts'
import { installPrograms, TIMEOUT_MS } from '../../support/run-harness.ts'

vi.setConfig({ testTimeout: TIMEOUT_MS })

const guide = readPage('docs/contributing/harness.md')

async function shell(script: string, cwd: string) {
  const child = spawn('sh', ['-ec', script], { cwd, stdio: ['ignore', 'pipe', 'pipe'] })
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return { code: child.exitCode, out, err, lines: out.trimEnd().split('\n') }
}

it('the first command finds a cluster linearizable under faults, and leaves a report that git ignores', async () => {
  const { code, out, err, lines } = await shell(blockOf(guide, 'sh'), checkout)
  expect(code, `${err}${out}`).toBe(0)
  expect(err).toMatch(/^\[ ?\d+ s\] crash: healed/m)
  expect(lines.slice(-3, -1)).toEqual(blockOf(guide, 'text').split('\n').slice(0, 2))
  const page = lines.at(-1) ?? ''
  expect(path.relative(checkout, page)).toMatch(/^harness-runs\/faults-\w+\/index\.html$/)
  expect(existsSync(page)).toBe(true)
  expect(readPage('.gitignore').split('\n')).toContain('/harness-runs')
  removeWorkDirectory(path.dirname(page))
})

it('the README shows the same command and output', () => {
  expect(readPage('README.md')).toContain(`$ ${blockOf(guide, 'sh')}...\n${blockOf(guide, 'text')}`)
})

it('the next commands take a nemesis, a workload, a duration and a relative path', async () => {
  installPrograms()
  const script = blockOf(guide.slice(guide.indexOf('## Choosing the faults')), 'sh')
  const { code, out, err } = await shell(script, checkout)
  expect(code, `${err}${out}`).toBe(0)
  const directory = path.join(checkout, 'harness-runs/cas')
  expect(readResult(directory)).toMatchObject({ nemeses: ['crash'], linearizable: ['cas'] })
  removeWorkDirectory(directory)
})

it('a node that cannot start ends the run with its cause; paths are relative to the caller of npm', async () => {
  installPrograms()
  const directory = makeWorkDirectory('first-run')
  onTestFinished(() => removeWorkDirectory(directory))
  // The probe never connects, so only the exit of a node can end the run.
  const store = `export const system = {
    name: 'broken', features: [], ports: ['client'], connect: () => new Promise(() => {}),
    command: () => ({ program: process.execPath, arguments: ['-e', 'throw new Error("no disk")'] }),
  }`
  writeFileSync(path.join(directory, 'broken.mjs'), store)
  const command = `npm --prefix "${checkout}" run harness -- run --system ./broken.mjs --out results`
  const { code, err } = await shell(command, directory)
  expect(err).toMatch(/FAILED n\d could not start: it exited with code 1\n.*Error: no disk/s)
  expect(err).not.toMatch(/^\s+at /m)
  expect(code).toBe(1)
  expect(existsSync(path.join(directory, 'results/lab'))).toBe(true)
})

it.each([
  ['run partitoin', 'npm run harness -- list'],
  ['partition', 'npm run harness -- run NAME'],
  ['run pause --workload cas', 'npm run harness -- run --nemesis pause'],
  ['run tracking', 'npm run sim -- --seeds 1..3 --workload tracking'],
])('`%s` is refused with the command to type', async (given, advice) => {
  const { code, output } = await runBuilt('main-harness', ...given.split(' '))
  expect(output).toContain(`type: ${advice}`)
  expect(code).toBe(2)
})
