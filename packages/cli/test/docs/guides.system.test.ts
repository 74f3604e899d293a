/**
 * Runs the code of the documentation against real nodes, block by block: `js` and `ts` as programs, `console` as a shell
 * would. A program that connects runs as a reader pastes it, but for the addresses; any other one gets a client called `cache`. In a program a
 * line `EXPRESSION // => VALUE` has to show that value, or at least its properties. In what a console shows, numbers may differ, and
 * `...` stands for anything.
 */
import { execFile, spawn } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { type DevCluster, startDevCluster } from '../../../keyv/test/support/dev-cluster.ts'
import { binPath } from '../../src/bin-path.ts'
import { docBlocks } from '../support/doc-blocks.ts'
import { freePort } from '../support/shell.ts'

const root = path.resolve(import.meta.dirname, '../../../..')
/** Lies in the checkout, so that programs find `quorate` as if it were installed. */
const directory = path.join(root, 'node_modules', '.cache', `quorate-guides-${process.pid}`)

const blocks = docBlocks('js', 'ts', 'console')

let cluster: DevCluster
/** Four nodes for what operators do, as three cannot spare one. Its blocks run in the order of the page. */
let operated: DevCluster | null = null
beforeAll(async () => {
  mkdirSync(directory, { recursive: true })
  for (const [name, line] of [
    ['quorate', `exec '${process.execPath}' '${binPath}' "$@"`],
    ['npx', 'exec "$@"'],
  ] as const) {
    writeFileSync(path.join(directory, name), `#!/bin/sh\n${line}\n`)
    chmodSync(path.join(directory, name), 0o755)
  }
  cluster = await startDevCluster()
})
afterAll(async () => {
  await cluster.stop()
  await operated?.stop()
  rmSync(directory, { recursive: true, force: true })
})

/** Starts the cluster that operators change, with 20 MB in it, and as many shards as it has by itself. */
async function startOperated(): Promise<DevCluster> {
  const started = await startDevCluster(undefined, undefined, 4, 8)
  const value = new Uint8Array(100_000)
  await started.cache.setMany(Array.from({ length: 200 }, (_, at) => [`key:${at}`, value] as const))
  return started
}

function run(command: string, ...args: string[]): Promise<string> {
  return runAt(cluster, command, ...args)
}

async function runAt(
  { endpoints: requested }: DevCluster,
  command: string,
  ...args: string[]
): Promise<string> {
  const searched = `${directory}${path.delimiter}${process.env['PATH'] ?? ''}`
  const endpoints = requested.join(',')
  const env = { ...process.env, PATH: searched, QUORATE_ENDPOINTS: endpoints, QUORATE_TIMEOUT: '30s' }
  const options = { cwd: directory, env, timeout: 60_000 }
  return new Promise((resolve, reject) => {
    execFile(command, args, options, (error, stdout) => {
      if (error === null) resolve(stdout)
      else reject(new Error(`${error.message}\n${stdout}`))
    })
  })
}

const prelude = `
import { deepStrictEqual } from 'node:assert/strict'
const shows = (actual, expected) => deepStrictEqual(partOf(actual, expected), expected)
function partOf(actual, expected) {
  if (typeof actual !== 'object' || actual === null || Array.isArray(actual) || actual instanceof Map || actual instanceof Set) return actual
  return Object.fromEntries(Object.keys(expected ?? {}).map((name) => [name, partOf(actual[name], expected[name])]))
}
`
const opened = `
import { connect } from 'quorate'
const cache = await connect('quorate://')
`

/** Adds the checks, and to a block that does not connect what a reader has above it. */
function programOf(text: string): string {
  const checked = text.replaceAll(/^(\S.*?);?[ ]+\/\/ => (.+)$/gm, ';shows($1, $2)')
  const whole = text.includes('connect(') ? checked : `${opened}${checked}\nawait cache.close()`
  const target = 'process.env.QUORATE_ENDPOINTS ?? ""'
  return whole
    .replaceAll(/connect\('quorate:[^']*'/g, `connect(${target}`)
    .replaceAll(/connect\(([^(),]+)\)/g, 'connect($1, { timeout: 30_000 })')
    .replaceAll('listen(3000', 'listen(process.env.WEB_PORT ?? 0')
}

/**
 * Writes a block into a file of the project that `npm init --yes` makes, and returns the file to run. A block may begin with the name that its
 * file needs. Types are checked, and what Node 20 does not know is compiled into what it does.
 */
async function programFile(language: string, text: string): Promise<string> {
  writeFileSync(path.join(directory, 'package.json'), '{ "name": "project", "type": "commonjs" }')
  if (language === 'js') {
    writeFileSync(path.join(directory, 'program.mjs'), prelude + programOf(text))
    return path.join(directory, 'program.mjs')
  }
  const [, name = 'program.ts'] = /^\/\/ (\S+\.m?ts)\n/.exec(text) ?? []
  writeFileSync(path.join(directory, name), programOf(text))
  const compilerOptions = {
    target: 'es2023',
    lib: ['es2023', 'esnext.disposable'],
    module: 'nodenext',
    types: ['node'],
    strict: true,
    skipLibCheck: true,
  }
  writeFileSync(path.join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: [name] }))
  await run(process.execPath, path.join(root, 'node_modules/typescript/bin/tsc'), '-p', directory)
  return path.join(directory, name.replace(/ts$/, 'js'))
}

/** Runs a program to its end. One that leaves its client open, as a server does, is ended behind its last line. */
async function runProgram(file: string): Promise<void> {
  if (readFileSync(file, 'utf8').includes('.close()')) return void (await run(process.execPath, file))
  const url = pathToFileURL(file).href
  await run(process.execPath, '--input-type=module', '-e', `await import('${url}'); process.exit()`)
}

/** Runs each command and checks what it prints. */
async function checkConsole(text: string, place: DevCluster = cluster): Promise<void> {
  for (const part of text.split(/^\$ /m).slice(1)) {
    const [command = '', ...lines] = part.trimEnd().split('\n')
    const shown = (await runAt(place, 'sh', '-c', `(${command}) 2>&1`)).trim()
    expect(shown, command).toMatch(patternOf(lines.join('\n')))
  }
}

function patternOf(text: string): RegExp {
  const pattern = text
    .replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)
    .replaceAll(/(?:\\\.){3}/g, String.raw`[\s\S]*`)
    .replaceAll(/\d+/g, String.raw`\d+`)
    .replaceAll(/\s+/g, String.raw`\s+`)
  return new RegExp(`^${pattern}$`)
}

test.each(blocks)(
  'the example at $name runs, and gives the documented output',
  async ({ name, language, text }) => {
    if (language === 'console' && name.startsWith('docs/operations/tasks.md'))
      return checkConsole(text, (operated ??= await startOperated()))
    const check = async (): Promise<void> => {
      if (language === 'console') return checkConsole(text)
      await runProgram(await programFile(language, text))
    }
    // A cluster is not healthy while a leader moves.
    await (/health|status/.test(text) ? vi.waitFor(check, { timeout: 60_000 }) : check())
  },
)

test('the example checker fails an example whose output differs from the documented output', async () => {
  const program = await programFile('js', 'await cache.get("nobody")   // => 5')
  await expect(runProgram(program)).rejects.toThrow('AssertionError')
  await expect(checkConsole('$ quorate get nobody ; echo 5\nfive\n')).rejects.toThrow('to match')
})

test.each(
  ['client', 'recipes', 'adapters', 'from-redis', 'from-etcd'].map((name) => `docs/guide/${name}.md`),
)('%s has code blocks, and the tests run all of them', (page) => {
  const fences = readFileSync(path.join(root, page), 'utf8').match(/^```/gm) ?? []
  const ofPage = blocks.filter(({ name }) => name.startsWith(`${page}:`))
  expect(ofPage.length).toBeGreaterThan(1)
  expect(fences).toHaveLength(2 * ofPage.length)
})

test('the web server in docs/guide/adapters.md recognizes the session of a visitor on the second request', async () => {
  const block = blocks.find(({ text }) => text.includes('new QuorateSessionStore('))
  const file = await programFile('js', block?.text ?? '')
  const port = await freePort()
  const env = { ...process.env, QUORATE_ENDPOINTS: cluster.endpoints.join(','), WEB_PORT: String(port) }
  const server = spawn(process.execPath, [file], { cwd: directory, env, stdio: 'inherit' })
  try {
    const url = `http://127.0.0.1:${port}/`
    const first = await vi.waitFor(() => fetch(url), { timeout: 60_000 })
    expect(await first.text()).toBe('visit 1\n')
    const cookie = first.headers.get('set-cookie')?.split(';')[0] ?? ''
    const second = await fetch(url, { headers: { cookie } })
    expect(await second.text()).toBe('visit 2\n')
  } finally {
    server.kill('SIGKILL')
  }
})
