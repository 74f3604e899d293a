/**
 * The programs in `released/programs` keep working, and the backups and exports of every release come back. Both run against this checkout,
 * or against the one that QUORATE_CHECKOUT names. They find it through `node_modules`, as a project of their own does.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { released, releases } from '../support/releases.ts'

const checkout = process.env['QUORATE_CHECKOUT'] ?? path.resolve(import.meta.dirname, '../../../..')
const modules = path.join(checkout, 'node_modules')

// Node looks for a package in each folder above a program. The nearest has `quorate`, the bundle that users install. The next has the
// checkout's libraries, and the last has the Redis clients of this package.
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const project = path.join(directory, 'checkout/project')
cpSync(released, project, { recursive: true, filter: (source) => !/\.(?:md|br)$/.test(source) })
mkdirSync(path.join(project, 'node_modules'))
symlinkSync(checkout, path.join(project, 'node_modules/quorate'))
symlinkSync(modules, path.join(directory, 'checkout/node_modules'))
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

interface Cluster {
  readonly endpoints: string
  stop(): Promise<void>
}

async function startCluster(nodes: number): Promise<Cluster> {
  const flags = ['--nodes', `${nodes}`, '--shards', '4', '--max-bytes', '256MiB']
  const child = spawn(process.execPath, [path.join(project, 'support/cluster.mjs'), ...flags], {
    env: environment,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const exit = once(child, 'exit')
  const firstLine = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
  if (firstLine.done === true) throw new Error('the cluster did not start')
  return {
    endpoints: firstLine.value,
    stop: async () => {
      child.stdin.end()
      expect(await exit).toEqual([0, null])
    },
  }
}

/** Rejects if the program fails. */
async function runProgram(program: string, { endpoints }: Cluster): Promise<void> {
  const env = { ...environment, QUORATE_ENDPOINTS: endpoints }
  await run(process.execPath, [path.join(project, program)], { env })
}

describe('the programs of the manual', () => {
  const programs = readdirSync(path.join(project, 'programs')).filter((name) => name.endsWith('.mjs'))
  let cluster: Cluster
  beforeAll(async () => {
    cluster = await startCluster(3)
  })
  afterAll(() => cluster.stop())

  test.each(programs)('%s still works', { timeout: MS_MAX }, async (program) => {
    await runProgram(`programs/${program}`, cluster)
  })

  test('the TypeScript programs still compile', async () => {
    const compilerOptions = {
      target: 'es2023',
      module: 'nodenext',
      lib: ['es2023', 'esnext.disposable'],
      types: ['node'],
      strict: true,
      noEmit: true,
      // Needed for unstorage alone, whose own types name packages that are not here.
      skipLibCheck: true,
    }
    const folder = path.join(project, 'programs/types')
    writeFileSync(path.join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }))
    await run(process.execPath, [path.join(modules, 'typescript/bin/tsc'), '-p', folder])
  })
})

/** Backups and exports came with 0.3.0. */
const WITHOUT_FILES = new Set(['507e88b', '02fa112'])

test.each(releases.filter((release) => !WITHOUT_FILES.has(release)))(
  'the backup of release %s is restored, and its exports are imported',
  { timeout: MS_MAX },
  async (release) => {
    // The releases use the same keys, so each needs an empty cluster.
    const cluster = await startCluster(1)
    onTestFinished(() => cluster.stop())
    await runProgram(`${release}/files/check.mjs`, cluster)
  },
)
