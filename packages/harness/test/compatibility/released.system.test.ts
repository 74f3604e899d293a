/**
 * What was released keeps working: the programs, commands and types of `released/COMMIT` run against this checkout, or against
 * the one that QUORATE_CHECKOUT names. They find it through `node_modules`, as a project of their own does.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

const checkout = process.env['QUORATE_CHECKOUT'] ?? path.resolve(import.meta.dirname, '../../../..')
const modules = path.join(checkout, 'node_modules')
const released = path.join(import.meta.dirname, '../released')
/** Files that are no programs of their own: modules that the others import, and the cluster that they use. */
const supportFiles = new Set(['shape.mjs', 'quorate.mjs', 'ports.mjs', 'cluster.mjs'])

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const project = path.join(directory, 'project')
cpSync(released, project, { recursive: true, filter: (source) => !/\.(?:md|br)$/.test(source) })
symlinkSync(modules, path.join(project, 'node_modules'))
// Node also looks here: programs for Redis find their clients, which this package has.
symlinkSync(path.resolve(import.meta.dirname, '../../node_modules'), path.join(directory, 'node_modules'))
writeFileSync(path.join(project, 'package.json'), '{ "type": "module" }')
afterAll(() => rmSync(directory, { recursive: true }))

const run = promisify(execFile)
/** Enough for dozens of processes on a busy machine, as nothing here is about speed. */
const MS_MAX = 600_000
const environment = {
  ...process.env,
  PATH: `${path.join(modules, '.bin')}${path.delimiter}${process.env['PATH'] ?? ''}`,
}

const releases = readdirSync(released, { withFileTypes: true }).filter((entry) => entry.isDirectory())
// `quorate` is the bundle that users install. The workspace's module of that name loads hundreds of files for each program.
for (const { name } of releases) {
  mkdirSync(path.join(project, name, 'node_modules'))
  symlinkSync(checkout, path.join(project, name, 'node_modules/quorate'))
}

describe.each(releases.map(({ name }) => name))('%s', (release) => {
  const folder = path.join(project, release)
  const programs = readdirSync(folder).filter((name) => name.endsWith('.mjs') && !supportFiles.has(name))
  let stop: () => Promise<void>
  let endpoints = ''

  beforeAll(async () => {
    const cluster = spawn(process.execPath, [path.join(folder, 'cluster.mjs')], {
      env: environment,
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const exit = once(cluster, 'exit')
    stop = async () => {
      cluster.stdin.end()
      expect(await exit).toEqual([0, null])
    }
    for await (const line of createInterface({ input: cluster.stdout })) {
      endpoints = line
      break
    }
    expect(endpoints).not.toBe('')
  })
  afterAll(() => stop())

  test.each(programs)('the released program %s still works', { timeout: MS_MAX }, async (program) => {
    const env = { ...environment, QUORATE_ENDPOINTS: endpoints }
    await run(process.execPath, [path.join(folder, program)], { env })
  })

  test('the released TypeScript program still compiles', async () => {
    const compilerOptions = {
      target: 'es2023',
      module: 'nodenext',
      types: ['node'],
      strict: true,
      noEmit: true,
    }
    const lib = ['es2023', 'esnext.disposable']
    // Needed for unstorage alone, whose own types name packages that are not here.
    const skipLibCheck = true
    writeFileSync(
      path.join(folder, 'tsconfig.json'),
      JSON.stringify({ compilerOptions: { ...compilerOptions, lib, skipLibCheck }, include: ['*.ts'] }),
    )
    await run(process.execPath, [path.join(modules, 'typescript/bin/tsc'), '-p', folder])
  })
})
