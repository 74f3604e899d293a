/**
 * The package `quorate` as a user has it who follows the README in an empty folder. `quorate-harness run install` does what takes longer
 * and needs other packages of the registry.
 */
import { build } from 'esbuild'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { isBuiltin } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { buildVersion } from '@quorate/runtime'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type DevCluster, startDevCluster } from '../../../../keyv/test/support/dev-cluster.ts'
import { checkout, runIn } from '../../../src/real/install/package.ts'
import { writeTypeProjects } from '../../../src/real/install/type-projects.ts'
import { filesOf, isInside, referencesOf } from '../../support/file-references.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-package-'))
const project = path.join(directory, 'project')
const installed = path.join(project, 'node_modules', 'quorate')

// scripts/test.mjs takes these certificates from all other tests. npm may need them to reach the registry.
if (process.env['REGISTRY_CA_CERTS'] !== undefined)
  process.env['NODE_EXTRA_CA_CERTS'] = process.env['REGISTRY_CA_CERTS']

let cluster: DevCluster
beforeAll(async () => {
  mkdirSync(project)
  const commands = fromReadme('Use it in your project').trimEnd().split('\n')
  expect(commands.pop()).toBe('npx quorate dev')
  for (const command of commands) {
    const typed = command.replace('/path/to/quorate', `'${checkout}'`)
    // npm prefers its cache, so that this also runs where the registry cannot be reached.
    await runIn(project, 'sh', '-c', typed.replace('npm install', 'npm install --prefer-offline'))
  }
  // Runs what npx would run, as npx leaves the command behind when it is told to end.
  cluster = await startDevCluster([path.join(project, 'node_modules/.bin/quorate')], project)
  // The time limit is long, as the registry may take its time.
}, 300_000)
afterAll(async () => {
  await cluster.stop()
  rmSync(directory, { recursive: true })
})

/** Returns the first block of code after a heading. */
function fromReadme(heading: string): string {
  const readme = readFileSync(path.join(checkout, 'README.md'), 'utf8')
  return new RegExp(`^## ${heading}$.*?^\`\`\`\\w+\\n(.*?)^\`\`\``, 'ms').exec(readme)?.[1] ?? ''
}

/** Writes a program into a folder, and returns what it prints. */
async function run(folder: string, name: string, text: string, ...flags: readonly string[]): Promise<string> {
  writeFileSync(path.join(folder, name), text)
  return runIn(folder, process.execPath, ...flags, name)
}

/** Returns a program that writes, reads, and meets an error, which must be an instance of the one class. */
const useOf = (target: string) => `
async function use() {
  const cache = await connect(${target}, { timeout: 30_000 })
  await cache.set('user:2', { name: 'Grace' })
  const error = await cache.incr('user:2').catch((reason) => reason)
  console.log(await cache.get('user:2'), error instanceof QuorateError, error.code)
  await cache.close()
}
`
const used = "{ name: 'Grace' } true NOT_A_NUMBER\n"
const overNetwork = () => useOf(`'${cluster.endpoints.join(',')}'`)
const embedded = `${useOf('node.endpoint')}
const node = createNode({ name: 'n1', dataDirectory: process.argv[1] + '.data' })
node.start().then(use).then(() => node.stop())
`

test('the example program of the README prints the documented output', async () => {
  const program = fromReadme('The client').replace(
    /quorate:\/\/[\d.:,]+/,
    `quorate://${cluster.endpoints.join(',')}`,
  )
  expect(program).toContain(cluster.endpoints[0])
  expect(await run(project, 'first.mjs', program)).toBe("{ name: 'Ada' }\n")
})

test('`npx quorate --version` prints the version and the commit of the build', async () => {
  const describe = ['describe', '--always', '--dirty', '--abbrev=7', '--exclude=*']
  const commit = existsSync(path.join(checkout, '.git'))
    ? `+${await runIn(checkout, 'git', ...describe)}`
    : '\n'
  expect(await runIn(project, 'npx', 'quorate', '--version')).toBe(`${buildVersion}${commit}`)
})

test('the package has the checker, as a program and as an import', async () => {
  const read = { process: 1, type: 'ok', f: 'get', key: 'k', applied: false, callMs: 1, returnMs: 2 }
  for (const [name, value] of Object.entries({ right: null, wrong: 'never written' }))
    writeFileSync(path.join(project, `${name}.jsonl`), JSON.stringify({ ...read, seen: { value } }))
  const command = path.join(project, 'node_modules/.bin/quorate-check')
  expect(await runIn(project, command, 'right.jsonl')).toMatch(/^ok: 1 ok/)
  const program = `import { checkHistory, readHistory } from 'quorate/checker'
    console.log(checkHistory(readHistory('wrong.jsonl')).verdict)`
  expect(await run(project, 'checker.mjs', program)).toBe('illegal\n')
})

test('require and import of the package give the same working client', async () => {
  const program = `const { connect, QuorateError } = require('quorate')
    ${overNetwork()}
    console.log(require('quorate/package.json').name)
    import('quorate').then((module) => console.log(module.connect === connect)).then(use)`
  expect(await run(project, 'require.cjs', program)).toBe(`quorate\ntrue\n${used}`)
})

test('the package loads as CommonJS if require cannot load ES modules, as in Jest', async () => {
  const program = `const { connect, QuorateError } = require('quorate')
    const { createNode } = require('quorate/node')
    ${embedded}`
  expect(await run(project, 'jest.cjs', program, '--no-experimental-require-module')).toBe(used)
})

test.each([
  ['memory.mjs', "import { createTestCache } from 'quorate/testing'"],
  ['memory.cjs', "const { createTestCache } = require('quorate/testing')"],
])('a test cache needs no native module, and lets %s exit without a close', async (name, header) => {
  const program = `${header}
    createTestCache({ nearCacheBytes: 1_000_000 }).then(async (cache) => {
      await cache.set('key', 1, { ttl: '1d' })
      const before = await cache.get('key')
      await cache.advanceTime('1d')
      console.log(before, await cache.get('key'))
    })`
  const flags = ['--no-addons', '--no-experimental-require-module']
  expect(await run(project, name, program, ...flags)).toBe('1 undefined\n')
})

test('a node that cannot load LevelDB names the module, and does not blame its directory', async () => {
  const program = `import { createNode } from 'quorate/node'
    const node = createNode({ name: 'n1', dataDirectory: process.argv[1] + '.data' })
    await node.start().catch((error) => console.log(error.code, error.message))`
  expect(await run(project, 'addons.mjs', program, '--no-addons')).toMatch(
    /^undefined cannot load classic-level/,
  )
})

test('without its optional dependencies, the package has a working client, and a node names what it lacks', async () => {
  const lean = path.join(directory, 'lean')
  cpSync(project, lean, { recursive: true, verbatimSymlinks: true })
  await runIn(lean, 'npm', 'prune', '--omit=optional', '--offline', '--no-audit')
  const program = `import { connect, QuorateError } from 'quorate'
    import { createNode } from 'quorate/node'
    ${overNetwork()}
    await use()
    await createNode({ name: 'n1', dataDirectory: 'data' }).start().catch((error) => console.log(error.message))`
  const printed = await run(lean, 'lean.mjs', program)
  expect(printed).toContain(used)
  expect(printed).toMatch(/cannot load classic-level: Cannot find .* this optional dependency/)
})

test('errors from every entry point of the package are instances of the same QuorateError class', async () => {
  for (const name of ['express-session', 'keyv', 'unstorage'])
    symlinkSync(path.join(checkout, 'node_modules', name), path.join(project, 'node_modules', name))
  const program = `import { connect, QuorateError } from 'quorate'
    import { QuorateSessionStore } from 'quorate/express-session'
    import { QuorateKeyv } from 'quorate/keyv'
    import { quorateDriver } from 'quorate/unstorage'
    const cache = await connect('${cluster.endpoints.join(',')}', { timeout: 30_000 })
    const tooLong = 'k'.repeat(20_000)
    const store = new QuorateSessionStore(cache)
    const errors = await Promise.all([
      new QuorateKeyv(cache).set(tooLong, 1).catch((error) => error),
      quorateDriver(cache).setItem(tooLong, '1', {}).catch((error) => error),
      new Promise((resolve) => store.set(tooLong, { cookie: { originalMaxAge: null } }, resolve)),
    ])
    console.log(...errors.map((error) => error instanceof QuorateError && error.code))
    await cache.close()`
  expect(await run(project, 'adapters.mjs', program)).toBe('KEY_INVALID KEY_INVALID KEY_INVALID\n')
})

test.each(['esm', 'cjs'] as const)(
  'esbuild bundles a program that uses the package into one %s file',
  async (format) => {
    const lonely = mkdtempSync(path.join(directory, 'lonely-'))
    const bundle = async (folder: string, program: string): Promise<string> => {
      const outfile = path.join(folder, `bundle.${format === 'esm' ? 'mjs' : 'cjs'}`)
      await build({
        stdin: { contents: program, resolveDir: project },
        outfile,
        format,
        bundle: true,
        platform: 'node',
        external: ['classic-level'],
        logLevel: 'silent',
      })
      return runIn(folder, process.execPath, outfile)
    }
    const client = `import { connect, QuorateError } from 'quorate'\n${overNetwork()}\nuse()`
    expect(await bundle(lonely, client)).toBe(used)
    const node = `import { connect, QuorateError } from 'quorate'\nimport { createNode } from 'quorate/node'\n${embedded}`
    expect(await bundle(project, node)).toBe(used)
  },
)

test.each([
  ['5.9', 'packages/harness/node_modules/typescript-5/lib/tsc.js'],
  ['of this workspace', 'node_modules/typescript/bin/tsc'],
])('TypeScript %s resolves the types of the package without @types/node', async (version, compiler) => {
  // Without this flag most of the time goes into the libraries of TypeScript itself.
  const projects = writeTypeProjects(path.join(project, 'types'), { types: [], skipDefaultLibCheck: true })
  const known = version === '5.9' ? projects : projects.filter((name) => !name.endsWith('node10'))
  await runIn(project, process.execPath, path.join(checkout, compiler), '-b', ...known)
})

test('a declaration file imports no module but the library that its adapter is for', () => {
  // TypeScript knows Node's modules only if the program lists @types/node in `types`.
  const dist = path.join(installed, 'dist')
  const declarations = filesOf(dist).filter((file) => file.endsWith('.d.ts'))
  const imports = referencesOf(dist, declarations)
    .filter(({ target }) => !target.startsWith('.'))
    .map(({ file, target }) => `${path.basename(file)}: ${target}`)
  expect(new Set(imports)).toEqual(
    new Set(['express-session.d.ts: express-session', 'unstorage.d.ts: unstorage']),
  )
})

test('the package contains no sources, tests or source maps, and no relative reference leaves it', () => {
  const files = filesOf(installed)
  expect(files.filter((file) => /(?<!\.d)\.ts$|\.map$|\b(?:src|test)\b.*(?<!\.md)$/.test(file))).toEqual([])
  const leads = referencesOf(installed, files)
  const relative = leads.filter(({ file, target }) => file.endsWith('.md') || target.startsWith('.'))
  expect(relative.length).toBeGreaterThan(100)
  // The pages for contributors may link to sources, which no package holds. A release omits those pages.
  const isLinkToSource = ({ file, target }: (typeof leads)[number]): boolean =>
    /^docs\/(?:internals|contributing)\//.test(file) && /\/packages\/.+(?<!\.md)$/.test(target)
  expect(relative.filter((lead) => !isInside(installed, lead) && !isLinkToSource(lead))).toEqual([])
})

test('the package depends on exactly the modules that it imports, in the versions of the workspace', () => {
  const manifest = JSON.parse(readFileSync(path.join(installed, 'package.json'), 'utf8')) as {
    readonly dependencies: Record<string, string>
    readonly optionalDependencies: Record<string, string>
    readonly peerDependencies: Record<string, string>
  }
  const dependencies = { ...manifest.dependencies, ...manifest.optionalDependencies }
  const imported = referencesOf(path.join(installed, 'dist'), filesOf(path.join(installed, 'dist')))
    .filter(({ target }) => !target.startsWith('.') && !isBuiltin(target))
    .map(({ target }) => /^(?:@[^/]+\/)?[^/]+/.exec(target)?.[0] ?? '')
  // The package that an adapter is for may be missing.
  const needed = imported.filter((name) => !Object.hasOwn(manifest.peerDependencies, name))
  expect([...new Set(needed)].toSorted()).toEqual(Object.keys(dependencies).toSorted())
  const lock = readFileSync(path.join(checkout, 'pnpm-lock.yaml'), 'utf8')
  const locked = [...lock.matchAll(/^ {2}'?(@?[^@'\n]+)@([^:('\n]+)/gm)].map(([, name, version]) => ({
    name,
    version,
  }))
  for (const [name, version] of Object.entries(dependencies))
    expect(new Set(locked.filter((one) => one.name === name).map((one) => one.version))).toEqual(
      new Set([version]),
    )
})

test('dist/LICENSES names the version of each bundled library', () => {
  const sections = readFileSync(path.join(installed, 'dist/LICENSES'), 'utf8').split(/^-{80}\n\n/m)
  const headings = sections.map((section) => section.slice(0, section.indexOf('\n')))
  const { devDependencies } = JSON.parse(readFileSync(path.join(checkout, 'package.json'), 'utf8')) as {
    devDependencies: Record<string, string>
  }
  for (const name of ['ws', 'wasmoon-lua5.1']) expect(headings).toContain(`${name}@${devDependencies[name]}`)
  expect(headings.filter((heading) => !/.@\d+\.\d+\.\d+$/.test(heading))).toEqual([
    'Lua 5.1, Emscripten and musl, within wasmoon-lua5.1',
  ])
})
