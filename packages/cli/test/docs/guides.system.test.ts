/**
 * Runs the code of the documentation against real nodes, block by block: `js` and `ts` as programs, `console` as a shell
 * would. A program that connects runs as a reader pastes it, but for the addresses; any other one gets a client called `cache`. In a program a
 * line `EXPRESSION // => VALUE` has to show that value, or at least its properties. In what a console shows, numbers may differ, and
 * `...` stands for anything.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { type DevCluster, startDevCluster } from '../../../keyv/test/support/dev-cluster.ts'
import { binPath } from '../../src/bin-path.ts'
import { docBlocks } from '../support/doc-blocks.ts'
import { freePort } from '../support/shell.ts'

const root = path.resolve(import.meta.dirname, '../../../..')
/** Lies in the checkout, so that programs find the libraries that they import. */
const directory = path.join(root, 'node_modules', '.cache', `quorate-guides-${process.pid}`)

/** The blocks of this page change their cluster and build on each other, so they have a test of their own. */
const GROWTH_PAGE = 'docs/operations/grow-and-shrink.md'
/** The README's commands build on each other too. */
const readmeBlocks = docBlocks('sh', 'console').filter(({ name }) => name.startsWith('README.md'))
const blocks = docBlocks('js', 'ts', 'console').filter(
  ({ name }) => !name.startsWith(GROWTH_PAGE) && readmeBlocks.every((block) => block.name !== name),
)

let cluster: DevCluster
beforeAll(async () => {
  // `quorate` is the bundle that users install. The workspace's module of that name loads hundreds of files for each program.
  mkdirSync(path.join(directory, 'node_modules'), { recursive: true })
  symlinkSync(root, path.join(directory, 'node_modules/quorate'))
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
  rmSync(directory, { recursive: true, force: true })
})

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
 * file needs. Its types are checked.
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
  for (const part of text.split(/^ *\$ /m).slice(1)) {
    const [command = '', ...lines] = part.trimEnd().split('\n')
    const shown = (await runAt(place, 'sh', '-c', `(${command}) 2>&1`)).trim()
    expect(shown, command).toMatch(patternOf(lines.join('\n').trim()))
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
  async ({ language, text }) => {
    // A restore refuses a Redis database that the examples of other pages have filled.
    if (text.includes('$ quorate restore')) await cluster.cache.database(0).clear()
    const check = async (): Promise<void> => {
      if (language === 'console') return checkConsole(text)
      await runProgram(await programFile(language, text))
    }
    // A cluster is not healthy while a leader moves.
    await (/health|status/.test(text) ? vi.waitFor(check, { timeout: 60_000 }) : check())
  },
)

test(`the commands of ${GROWTH_PAGE} grow a full cache, and shrink it again`, async () => {
  const operated = await startDevCluster()
  onTestFinished(() => operated.stop())
  const { cache } = operated
  const maxBytes = 48 * 2 ** 20
  await cache.admin.apply({ maxBytes })
  const value = new Uint8Array(100_000)
  for (let at = 0; at * value.length < 1.1 * maxBytes; at += 1) await cache.set(`key:${at}`, value)

  const sizes: string[] = []
  for (const { name, language, text } of docBlocks('sh', 'console')) {
    if (!name.startsWith(GROWTH_PAGE)) continue
    if (language === 'sh') {
      // The steps that move a database have their own test.
      if (text.includes('quorate serve')) await joinNode(text, operated)
      continue
    }
    await checkConsole(text, operated)
    const view = await cache.admin.view()
    const hosts = view.nodes.filter(({ replicas }) => replicas > 0)
    sizes.push(`${(view.maxBytes ?? 0) / 2 ** 20} MiB on ${hosts.length}`)
  }
  expect([...new Set(sizes)]).toEqual(['48 MiB on 4', '96 MiB on 4', '48 MiB on 3'])
}, 300_000)

test('the commands of the README read a value, give a fourth node replicas, and drain and remove it', async () => {
  // The installation and the fault test call npm, and have their tests in the harness.
  const texts = readmeBlocks.map(({ text }) => text).filter((text) => !/^(?:\$ )?npm /.test(text))
  expect(texts).toHaveLength(3)
  const [read = '', join = '', rebalance = ''] = texts
  const [exported = ''] = /export .*/.exec(read) ?? []
  const found = await run('sh', '-c', `cd '${root}' && ${exported} && command -v quorate`)
  expect(found.trim()).toBe(path.join(root, join.split(' ')[0] ?? ''))

  await checkConsole(read)
  await joinNode(join, cluster)
  const drainAt = rebalance.indexOf('$ quorate node drain')
  await checkConsole(rebalance.slice(0, drainAt))
  const grown = await cluster.cache.admin.view()
  expect(grown.nodes.find(({ name }) => name === 'n4')?.replicas).toBeGreaterThan(0)
  await checkConsole(rebalance.slice(drainAt))
}, 300_000)

test("the README shows the fault test that the harness's tests run from its own page", () => {
  const [command, output] = docBlocks('sh', 'text').filter(({ name }) =>
    name.startsWith('docs/contributing/harness.md'),
  )
  expect(readmeBlocks.map(({ text }) => text)).toContain(`$ ${command?.text}...\n${output?.text}`)
})

/** Runs a `quorate serve --join` with this machine's addresses and directory, and waits until `quorate nodes` lists the node. */
async function joinNode(command: string, place: DevCluster): Promise<void> {
  const [member] = await place.cache.status()
  const local: Readonly<Record<string, string>> = {
    '--data': mkdtempSync(path.join(directory, 'n4-')),
    '--listen': `127.0.0.1:${await freePort()}`,
    '--peer-listen': `127.0.0.1:${await freePort()}`,
    '--join': member?.status?.['peerAddress'] as string,
  }
  const [, ...words] = command.trim().split(' ')
  expect(words).toEqual(expect.arrayContaining(Object.keys(local)))
  expect(command).toMatch(/--join \S+:7500$/m)
  const args = words.map((word, at) => local[words[at - 1] ?? ''] ?? word)
  const node = spawn(process.execPath, [binPath, ...args], { stdio: 'ignore' })
  const closed = once(node, 'close')
  onTestFinished(async () => {
    node.kill('SIGKILL')
    await closed
  })
  await vi.waitFor(async () => expect(await runAt(place, 'quorate', 'nodes')).toContain('n4'), {
    timeout: 60_000,
    interval: 500,
  })
}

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

test('the web server in docs/guide/adapters.md starts in an outage, survives it, and knows its visitors afterwards', async () => {
  const block = blocks.find(({ text }) => text.includes('new QuorateSessionStore('))
  const file = await programFile('js', (block?.text ?? '').replace('lazy: true', '$&, timeout: 1_000'))
  const place = await startDevCluster(undefined, undefined, 1, 1)
  onTestFinished(() => place.stop())
  const port = await freePort()
  const visit = (cookie = ''): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}/`, { headers: { cookie } })
  const eventually = { timeout: 60_000, interval: 100 }

  await place.whileStopped(async () => {
    const env = { ...process.env, QUORATE_ENDPOINTS: place.endpoints.join(','), WEB_PORT: String(port) }
    const server = spawn(process.execPath, [file], { cwd: directory, env, stdio: 'ignore' })
    onTestFinished(() => void server.kill('SIGKILL'))
    // The save fails after the response has begun.
    await (await vi.waitFor(() => visit(), eventually)).text()
  })
  const cookie = await vi.waitFor(async () => {
    const first = await visit()
    expect(await first.text()).toBe('visit 1\n')
    const known = first.headers.get('set-cookie')?.split(';')[0]
    expect(await (await visit(known)).text()).toBe('visit 2\n')
    return known
  }, eventually)

  await place.whileStopped(async () => expect((await visit(cookie)).status).toBe(503))
  await vi.waitFor(async () => expect(await (await visit(cookie)).text()).toMatch(/^visit [3-9]/), eventually)
})

test('the recipes that lead or watch start in an outage, outlast their timeout, and go on after it', async () => {
  const place = await startDevCluster(undefined, undefined, 1, 1)
  onTestFinished(() => place.stop())
  await place.cache.set('app:settings', { poolSize: 8 })
  await place.cache.set('flag:checkout', true)
  const recipes = blocks.filter(
    ({ name, text }) => name.startsWith('docs/guide/recipes.md') && /\.(?:lead|watch)\(/.test(text),
  )
  expect(recipes).toHaveLength(3)
  // The probe makes the client emit `away` once calls have failed for a whole timeout. The recipes' own writes are made above.
  const lazy = `import { connect } from 'quorate'
const cache = await connect({ lazy: true, timeout: 1_000 })
cache.on('away', () => console.log('away'))
void (async () => { while (await cache.has('probe').then(() => false, () => true)) await new Promise((next) => setTimeout(next, 100)) })()
`
  const env = { ...process.env, QUORATE_ENDPOINTS: place.endpoints.join(',') }
  const exits = await place.whileStopped(() =>
    Promise.all(
      recipes.map(async ({ text }) => {
        const program =
          prelude + programOf(`${lazy}${text.replace(/^await cache\.set\(.*$/m, '')}\nprocess.exit()`)
        const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
          cwd: directory,
          env,
          stdio: ['ignore', 'pipe', 'inherit'],
        })
        onTestFinished(() => void child.kill('SIGKILL'))
        const exit = once(child, 'exit')
        await Promise.race([once(child.stdout, 'data'), exit])
        return { exit }
      }),
    ),
  )
  for (const { exit } of exits) expect(await exit).toEqual([0, null])
})
