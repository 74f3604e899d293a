// Measures the time from an empty directory to the first answer, as a new user experiences it. The package is installed with npm outside
// this repository. Then a dev cluster and a program with an embedded node are started without data.
import { connect } from '@quorate/client'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import {
  checkout,
  checkRun,
  freePorts,
  installInto,
  type NamedRun,
  packPackage,
  printLine,
  progress,
  toggle,
} from '@quorate/harness'

const RUNS = 3
const TIMEOUT_MS = 60_000

const PROGRAM = `import { connect } from 'quorate'
import { createNode } from 'quorate/node'
const node = createNode({ name: 'n1', dataDirectory: process.argv[2] })
await node.start()
const cache = await connect(node.endpoint, { timeout: 60_000 })
await cache.get('key')
process.stdout.write('answered')
await cache.close()
await node.stop()
`

export const firstGet: NamedRun = checkRun({
  name: 'first-get',
  about: 'time the first get after a fresh install',
  flags: { git: toggle('install from git, not from a packed file') },
  check: async ({ git }, directory) => {
    const project = path.join(directory, 'project')
    await install(project, git ? `git+file://${checkout}` : await packed(directory))
    writeFileSync(path.join(project, 'program.mjs'), PROGRAM)
    printTimes('quorate dev', await repeated(() => timeDevCluster(project)))
    printTimes('embedded', await repeated((run) => timeEmbeddedNode(project, run)))
    return []
  },
})

function printTimes(what: string, runs: readonly number[]): void {
  printLine(`${what}: the first get after ${runs.map(seconds).join(', ')} s`)
}

async function packed(directory: string): Promise<string> {
  const file = await packPackage(directory)
  printLine(`packed: ${megabytes(statSync(file).size)} MB`)
  return file
}

async function install(project: string, spec: string): Promise<void> {
  const startedMs = performance.now()
  await installInto(project, spec)
  const tookMs = performance.now() - startedMs
  const files = readdirSync(path.join(project, 'node_modules'), { recursive: true, withFileTypes: true })
  const bytes = files
    .filter((file) => file.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(path.join(parentPath, name)).size, 0)
  printLine(
    `installed in ${seconds(tookMs)} s, network included: ${megabytes(bytes)} MB including dependencies`,
  )
}

async function repeated(measure: (run: number) => Promise<number>): Promise<number[]> {
  const runs: number[] = []
  for (let run = 0; run < RUNS; run += 1) {
    runs.push(await measure(run))
    progress(`${seconds(runs.at(-1) ?? 0)} s`)
  }
  return runs
}

async function timeDevCluster(project: string): Promise<number> {
  const [port = 0] = await freePorts(1)
  const startedMs = performance.now()
  const dev = spawn('node_modules/.bin/quorate', ['dev', '--port', `${port}`, '--data', `dev-${port}`], {
    cwd: project,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const exit = once(dev, 'exit')
  dev.stdout.once('data', () => progress(`ready after ${seconds(performance.now() - startedMs)} s`))
  try {
    const cache = await connect(`quorate://127.0.0.1:${port}`, { timeout: TIMEOUT_MS })
    await cache.get('key', { timeout: TIMEOUT_MS })
    const tookMs = performance.now() - startedMs
    await cache.close()
    return tookMs
  } finally {
    dev.kill('SIGTERM')
    await exit
  }
}

async function timeEmbeddedNode(project: string, run: number): Promise<number> {
  const data = path.join(project, `embedded-${run}`)
  mkdirSync(data)
  const startedMs = performance.now()
  const program = spawn(process.execPath, ['program.mjs', data], {
    cwd: project,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exit = once(program, 'exit')
  const answered = await Promise.race([once(program.stdout, 'data').then(() => true), exit.then(() => false)])
  const tookMs = performance.now() - startedMs
  const [code] = await exit
  if (!answered || code !== 0) throw new Error(`the program with an embedded node exited with ${code}`)
  return tookMs
}

function seconds(milliseconds: number): string {
  return (milliseconds / 1_000).toFixed(1)
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1)
}
