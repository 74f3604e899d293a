// Compiles the examples of the README and the guides under `strict`, as a reader who pastes them into a TypeScript module would.
//
// The `js` examples are not checked with `checkJs`: each parameter would need a JSDoc type, which that reader must rewrite anyway. So the
// compiler does not check how an example uses a parameter without a type.
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { type Block, docBlocks } from '../support/doc-blocks.ts'
import { foreignModules, surroundings } from '../support/example-surroundings.ts'

const root = path.resolve(import.meta.dirname, '../../../..')
const compilerOptions = {
  strict: true,
  noEmit: true,
  target: 'es2023',
  lib: ['es2023', 'esnext.disposable'],
  module: 'nodenext',
  skipLibCheck: true,
  types: ['node'],
  paths: {
    '@opentelemetry/*': [`${root}/packages/harness/node_modules/@opentelemetry/*/build/src/index.d.ts`],
    'express-session': [`${root}/packages/express-session/node_modules/@types/express-session/index.d.ts`],
  },
}
/** JavaScript cannot annotate a parameter, so these errors count only in `ts` blocks. */
const UNTYPED_PARAMETER = /: error TS(?:7006|7019|7031):/

/** Compiles the blocks in one run, each as a module, and returns the errors with the page and its line. */
function typeErrorsOf(blocks: readonly Block[]): string[] {
  // The folder lies in the checkout, so that `quorate` resolves to the types of the package in `dist`, which set-up builds.
  const parent = path.join(root, 'node_modules', '.cache')
  mkdirSync(parent, { recursive: true })
  const directory = mkdtempSync(path.join(parent, 'quorate-example-types-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const files = new Map(blocks.map(({ text }, index) => [`${index}.mts`, text]))
  // A `.d.ts` file would escape the check, because of `skipLibCheck`.
  files.set('surroundings.mts', surroundings)
  files.set('foreign-modules.d.ts', foreignModules)
  files.set('tsconfig.json', JSON.stringify({ compilerOptions, files: [...files.keys()] }))
  for (const [name, text] of files) writeFileSync(path.join(directory, name), text)

  const tsc = [path.join(root, 'node_modules/typescript/bin/tsc'), '--pretty', 'false']
  const { status, stdout, stderr } = spawnSync(process.execPath, tsc, { cwd: directory, encoding: 'utf8' })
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

test('every example of the README and the guides compiles under strict', () => {
  const examples = docBlocks('js', 'mjs', 'ts').filter(({ name }) =>
    /^(?:README\.md|docs\/guide\/)/.test(name),
  )
  expect(examples.length).toBeGreaterThan(40)
  expect(typeErrorsOf(examples)).toEqual([])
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
  ])
  expect(errors.map((error) => /^.*?TS\d+/.exec(error)?.[0])).toEqual([
    'a:12: error TS2345',
    'b:21: error TS2532',
    'c:31: error TS2724',
    'd:41: error TS7006',
  ])
})
