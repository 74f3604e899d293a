// Compiles the examples of the README and the guides with the settings of `tsc --init`, as a reader who pastes them into a TypeScript module would.
//
// The `js` examples are not checked with `checkJs`: each parameter would need a JSDoc type, which that reader must rewrite anyway. So the
// compiler does not check how an example uses a parameter without a type.
import { spawnSync, type SpawnSyncReturns } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { type Block, docBlocks } from '../support/doc-blocks.ts'
import { foreignModules, surroundings } from '../support/example-surroundings.ts'

const root = path.resolve(import.meta.dirname, '../../../..')
const compilerOptions = {
  noEmit: true,
  types: ['node'],
  paths: {
    '@opentelemetry/*': [`${root}/packages/harness/node_modules/@opentelemetry/*/dist/index.d.mts`],
    'express-session': [`${root}/packages/express-session/node_modules/@types/express-session/index.d.ts`],
  },
}
/** JavaScript cannot annotate a parameter, so these errors count only in `ts` blocks. */
const UNTYPED_PARAMETER = /: error TS(?:7006|7019|7031):/

/** Compiles the blocks in one run, each as a module, and returns the errors with the page and its line. */
function typeErrorsOf(blocks: readonly Block[], options: object = {}): string[] {
  // The folder lies in the checkout, so that `quorate` resolves to the types of the package in `dist`, which set-up builds.
  const parent = path.join(root, 'node_modules', '.cache')
  mkdirSync(parent, { recursive: true })
  const directory = mkdtempSync(path.join(parent, 'quorate-example-types-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const files = new Map(blocks.map(({ text }, index) => [`${index}.mts`, text]))
  // A `.d.ts` file would escape the check, because of `skipLibCheck`.
  files.set('surroundings.mts', surroundings)
  files.set('foreign-modules.d.ts', foreignModules)
  const config = {
    extends: './tsconfig.json',
    compilerOptions: { ...compilerOptions, ...options },
    files: [...files.keys()],
  }
  files.set('examples.json', JSON.stringify(config))
  for (const [name, text] of files) writeFileSync(path.join(directory, name), text)

  const tsc = (...args: string[]): SpawnSyncReturns<string> =>
    spawnSync(process.execPath, [path.join(root, 'node_modules/typescript/bin/tsc'), ...args], {
      cwd: directory,
      encoding: 'utf8',
    })
  tsc('--init')
  const { status, stdout, stderr } = tsc('--project', 'examples.json', '--pretty', 'false')
  if (status !== 0 && !stdout.includes('error TS')) throw new Error(`tsc failed: ${stdout}${stderr}`)
  return (stdout.match(/^\S.*(?:\n .*)*/gm) ?? []).flatMap((error) => {
    const [place = '', index, line] = /^(\d+)\.mts\((\d+),\d+\)/.exec(error) ?? []
    const block = blocks[Number(index)]
    if (block === undefined) return [error]
    // The guide offers the OpenTelemetry module for both languages.
    const isTypeScript = block.language === 'ts' || block.text.includes('@opentelemetry/')
    if (!isTypeScript && UNTYPED_PARAMETER.test(error)) return []
    const [page, fence] = block.name.split(':')
    return [`${page}:${Number(fence) + Number(line)}${error.slice(place.length)}`]
  })
}

test('every example of the README and the guides compiles with the settings of tsc --init', () => {
  const examples = docBlocks('js', 'mjs', 'ts').filter(({ name }) =>
    /^(?:README\.md|docs\/guide\/)/.test(name),
  )
  expect(examples.length).toBeGreaterThan(40)
  expect(typeErrorsOf(examples)).toEqual([])
})

test('the declarations of every entry point compile with the settings of tsc --init, also without skipLibCheck', () => {
  const { exports } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as { exports: object }
  const entryPoints = Object.keys(exports).filter((name) => !name.endsWith('.json'))
  expect(entryPoints).toContain('./express-session')
  const text = entryPoints
    .map((name, at) => `export * as entry${at} from 'quorate${name.slice(1)}'`)
    .join('\n')
  const errors = typeErrorsOf([{ name: 'exports:0', language: 'ts', text }], { skipLibCheck: false })
  // The declarations of other libraries need packages that are missing here, or only declared in part.
  expect(errors.filter((error) => !error.startsWith('../../.pnpm/'))).toEqual([])
})

test('the session store fits a library with exact optional fields, and keeps its types for callers and subclasses', () => {
  const text = `import { promisify } from 'node:util'
import type { SessionData } from 'express-session'
import { QuorateSessionStore } from 'quorate/express-session'

// This is how @fastify/session declares a session, with a field of the application.
interface Session { cookie: { originalMaxAge: number | null; maxAge?: number }; user: string }
const store = new QuorateSessionStore(cache)
const fastify: { get(id: string, callback: (error: any, session?: Session | null) => void): void } = store

// @ts-expect-error
store.get('id', (error, session) => session?.cookie.missing)
// @ts-expect-error
void (await promisify(store.get.bind(store))('id'))?.cookie.missing
class Logged extends QuorateSessionStore {
  override get(id: string, callback: (error?: unknown, session?: SessionData | null) => void) { super.get(id, callback) }
}`
  expect(typeErrorsOf([{ name: 'store:0', language: 'ts', text }])).toEqual([])
})

test('the compiler reports a wrong example with its page and line, and lets only JavaScript omit the types of parameters', () => {
  const errors = typeErrorsOf([
    {
      name: 'a:10',
      language: 'js',
      text: "const rule = { max: 5, window: '1m' }\nawait cache.limit('k', rule)",
    },
    { name: 'b:20', language: 'mjs', text: "(await cache.getEntry('k')).version" },
    { name: 'c:30', language: 'ts', text: "import { connects } from 'quorate'" },
    { name: 'd:40', language: 'ts', text: 'const read = (key) => cache.get(key)' },
    { name: 'e:50', language: 'js', text: 'const read = (key) => cache.get(key)' },
    { name: 'f:60', language: 'ts', text: 'const exact: { name?: string } = { name: undefined }' },
  ])
  expect(errors.map((error) => /^.*?TS\d+/.exec(error)?.[0])).toEqual([
    'a:12: error TS2345',
    'b:21: error TS2532',
    'c:31: error TS2724',
    'd:41: error TS7006',
    'f:61: error TS2375',
  ])
})
