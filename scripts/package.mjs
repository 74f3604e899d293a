// Makes `dist`, the code of the package `quorate`. It joins the packages of this workspace from their sources, so that each
// module is there once, whatever a program imports. npm runs this script as `prepack` for `npm pack`, and as `preprepare` where
// somebody installs from git. `prepare` alone would do both, but npm counts that among the scripts that a user is warned of.
import { copyFileSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { builtinModules, createRequire } from 'node:module'
import path from 'node:path'
import process from 'node:process'
import { deflateSync } from 'node:zlib'
import { entries } from './entries.mjs'
import { isPackageOld } from './package-age.mjs'
import { stampCommit } from './stamp.mjs'
import { root, runScript } from './steps.mjs'

// In a clone, each `npx quorate` links the clone into npm's cache and runs `preprepare`. A build would delay each command by seconds.
if (process.env.npm_command === 'exec' && !isPackageOld()) process.exit(0)

/** Becomes `dist` when it is whole: a running command may load a part of that at any time. */
const dist = path.join(root, 'node_modules', '.quorate-dist')
const commonJs = path.join(dist, 'cjs')
const sourceOf = (name, entry = 'index') => path.join(root, 'packages', name, 'src', `${entry}.ts`)

const inputs = Object.fromEntries(Object.entries(entries).map(([entry, name]) => [entry, sourceOf(name)]))

const { rolldown, esmExternalRequirePlugin, dts } = await loadTools()
const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(
  readFileSync(path.join(root, 'package.json'), 'utf8'),
)
const installed = Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies })

/** Leads imports between the packages to their sources, because npm does not link them where it prepares a package from git. */
const workspace = {
  name: 'workspace',
  transform: {
    order: 'pre',
    filter: { code: '@quorate/' },
    handler: (code, id) =>
      code.replaceAll(/'@quorate\/([\w-]+)(?:\/(\w+))?'/g, (_, name, entry) => {
        const file = path.relative(path.dirname(id), sourceOf(name, entry))
        return `'${file.replaceAll(path.sep, '/')}'`
      }),
  },
}
const disposal = `declare global {
  interface SymbolConstructor { readonly dispose: unique symbol; readonly asyncDispose: unique symbol }
  interface Disposable { [Symbol.dispose](): void }
  interface AsyncDisposable { [Symbol.asyncDispose](): PromiseLike<void> }
}
`
/**
 * Names `classic-level` directly, as this is what a user's bundler is told to leave out. In Node `level` only hands on what
 * `classic-level` has, and does so in CommonJS.
 */
const level = {
  name: 'level',
  transform: {
    filter: { id: /storage[\\/]src[\\/]state[\\/]leveldb[\\/]database\.ts$/ },
    handler: (code) => replaced(code, "import('level')).Level", "import('classic-level')).ClassicLevel"),
  },
}
/** Names the launcher in `dist`, as the command starts itself again for each node of `quorate dev`. */
const launcher = {
  name: 'launcher',
  transform: {
    filter: { id: /cli[\\/]src[\\/]bin-path\.ts$/ },
    handler: (code) => replaced(code, '../bin/quorate.js', './quorate.cjs'),
  },
}
/** Names the folder of the page in `dist`. */
const pageFolder = {
  name: 'page-folder',
  transform: {
    filter: { id: /server[\\/]src[\\/]dashboard[\\/]files\.ts$/ },
    handler: (code) => replaced(code, '../../../../dist/page/', './page/'),
  },
}
/** Puts Lua's WebAssembly file into the code, as a user's bundler would leave a separate file behind. */
const luaModule = {
  name: 'lua-module',
  load: {
    filter: { id: /lua[\\/]src[\\/]wasm[\\/]module-file\.ts$/ },
    handler() {
      const file = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm')
      include(path.join(file, '../..'))
      included.set(
        'Lua 5.1, Emscripten and musl, within wasmoon-lua5.1',
        path.join(root, 'packages/lua/notices'),
      )
      const packed = deflateSync(readFileSync(file)).toString('base64')
      return `import { inflateSync } from 'node:zlib'
        export const readModuleFile = () => inflateSync(Buffer.from('${packed}', 'base64'))`
    },
  },
}
/** Puts the code of the worker for large programs into the node's code, for the same reason. */
const workerFile = {
  name: 'worker-file',
  load: {
    filter: { id: /node[\\/]src[\\/].*[\\/]worker-file\.ts$/ },
    async handler(id) {
      workerCode ??= await bundleWorker(path.join(id, '../main-worker.ts'))
      return `import { Worker } from 'node:worker_threads'
        import { inflateSync } from 'node:zlib'
        export const startWorker = (options) =>
          new Worker(inflateSync(Buffer.from('${workerCode}', 'base64')).toString(), { ...options, eval: true })`
    },
  },
}
let workerCode
/** Libraries that become a part of `dist`: ws, those of the page, and those for encodings, character widths, CSV, heaps and certificates. */
const joined =
  /^(?:ws|@exodus\/bytes|csv-parse|tinyqueue|get-east-asian-width|htm|preact|uplot|@peculiar\/.+|asn1js|pvtsutils|pvutils|reflect-metadata|tslib|tsyringe)$/
/** The directories of those that did, by `name@version`: two versions of one library can both be a part. */
const included = new Map()
// ws is CommonJS, and its `require('events')` would fail in a program that is bundled into an ES
// module. This plugin makes ws import what Node has.
const builtins = esmExternalRequirePlugin({ external: builtinModules, skipDuplicateCheck: true })
const types = dts({ generator: 'oxc', dtsOnly: true, tsconfig: false })

rmSync(dist, { recursive: true, force: true })
await build(
  {
    ...inputs,
    cli: sourceOf('cli'),
    'main-check': path.join(root, 'packages/linearizability/src/main-check.ts'),
  },
  [workspace, level, luaModule, workerFile, launcher, pageFolder, builtins],
  {
    format: 'esm',
  },
)
// Jest refuses `import()` in CommonJS, so it becomes `require`.
await build(inputs, [workspace, level, luaModule, workerFile], {
  format: 'cjs',
  dynamicImportInCjs: false,
  exports: 'named',
  dir: commonJs,
})
await build(inputs, [workspace, level, types], { format: 'esm', comments: true })
for (const name of readdirSync(dist)) if (name.endsWith('.d.ts')) finishTypes(name)
await buildPage()
await buildEdge()
writeFileSync(path.join(commonJs, 'package.json'), '{ "type": "commonjs" }\n')

const bin = path.join(root, 'packages/cli/bin')
const launcherText = replaced(
  readFileSync(path.join(bin, 'quorate.js'), 'utf8'),
  '../../../dist/cli.js',
  './cli.js',
)
const launcherParts = ['node-version', 'compile-cache']
writeFileSync(
  path.join(dist, 'quorate.cjs'),
  launcherParts.reduce((text, name) => replaced(text, `./${name}.js`, `./${name}.cjs`), launcherText),
  { mode: 0o755 },
)
for (const name of launcherParts) copyFileSync(path.join(bin, `${name}.js`), path.join(dist, `${name}.cjs`))
const checkerText = readFileSync(path.join(root, 'packages/linearizability/bin/quorate-check.js'), 'utf8')
writeFileSync(
  path.join(dist, 'quorate-check.cjs'),
  replaced(checkerText, '../src/main-check.ts', './main-check.js'),
  { mode: 0o755 },
)
writeFileSync(path.join(dist, 'LICENSES'), licenses())
stampCommit(root, dist)
rmSync(path.join(root, 'dist'), { recursive: true, force: true })
renameSync(dist, path.join(root, 'dist'))

async function build(input, plugins, output) {
  const bundle = await rolldown({
    input,
    plugins,
    platform: 'node',
    checks: { bundlerTimings: false },
    external: [/^node:/, ...installed.map((name) => new RegExp(`^${name}(?:/|$)`))],
    transform: {
      target: 'es2025',
      // Without these variables ws looks for packages that are not there. Node has what they would add.
      define: { 'process.env.WS_NO_BUFFER_UTIL': '"1"', 'process.env.WS_NO_UTF_8_VALIDATE': '"1"' },
      // The global `Buffer` is a getter, which V8 calls at each use. That makes `Buffer.allocUnsafe` take 130 ns instead of 80.
      ...(!plugins.includes(types) && { inject: { Buffer: ['node:buffer', 'Buffer'] } }),
    },
  })
  const { output: chunks } = await bundle.write({
    dir: dist,
    chunkFileNames: fileNameOf,
    minifyInternalExports: false,
    comments: { legal: true, annotation: true, jsdoc: false },
    ...output,
  })
  await bundle.close()
  for (const { moduleIds } of chunks) for (const id of moduleIds) checkOrigin(id)
}

/** Returns the worker as one CommonJS script, compressed and in base64. It requires only Node's own modules, so that it runs anywhere. */
async function bundleWorker(input) {
  const msgpackr = path.join(root, 'node_modules', 'msgpackr')
  const bundle = await rolldown({
    input,
    plugins: [workspace, luaModule],
    platform: 'node',
    checks: { bundlerTimings: false },
    external: [/^node:/],
    // This entry of msgpackr loads no native module.
    resolve: { alias: { msgpackr: path.join(msgpackr, 'index.js') } },
    transform: { target: 'es2025', inject: { Buffer: ['node:buffer', 'Buffer'] } },
  })
  const { output } = await bundle.generate({ format: 'cjs', codeSplitting: false, comments: false })
  await bundle.close()
  include(msgpackr)
  return deflateSync(output[0].code).toString('base64')
}

/** Makes the module for the export condition `edge-light`. An import of one of Node's modules would fail every request of a middleware. */
async function buildEdge() {
  const bundle = await rolldown({
    input: { edge: path.join(root, 'packages/next/src/main-edge.ts') },
    plugins: [workspace],
    platform: 'neutral',
    checks: { bundlerTimings: false },
    external: (id) => !id.startsWith('.') && !path.isAbsolute(id),
    treeshake: { moduleSideEffects: false },
    transform: { target: 'es2025' },
  })
  const { output } = await bundle.write({ dir: dist, format: 'esm', comments: false })
  await bundle.close()
  const imported = output[0].code.match(/^import .*/gm)
  if (imported !== null) throw new Error(`edge.js must import nothing, but has:\n${imported.join('\n')}`)
}

/** Makes the files that a browser loads: the page's module, one for its charts, and one style sheet. */
async function buildPage() {
  const [from, to] = [path.join(root, 'packages/dashboard/src'), path.join(dist, 'page')]
  const bundle = await rolldown({
    input: { page: path.join(from, 'main-dashboard.ts') },
    plugins: [workspace],
    platform: 'browser',
    checks: { bundlerTimings: false },
    transform: { target: 'es2022' },
  })
  const { output } = await bundle.write({ dir: to, format: 'esm', minify: true, chunkFileNames: 'charts.js' })
  await bundle.close()
  for (const { moduleIds } of output) for (const id of moduleIds) checkOrigin(id)
  for (const name of ['index.html', 'icon.svg']) copyFileSync(path.join(from, name), path.join(to, name))
  const own = ['base', 'frame', 'overview', 'cluster', 'keys'].map((name) =>
    path.join(from, `styles/${name}.css`),
  )
  const styles = [
    createRequire(path.join(from, 'main-dashboard.ts')).resolve('uplot/dist/uPlot.min.css'),
    ...own,
  ]
  writeFileSync(path.join(to, 'page.css'), styles.map((file) => readFileSync(file, 'utf8')).join('\n'))
}

/** Names a file as stack traces should show it: by the package of its last module, or for the command by that module itself. */
function fileNameOf({ moduleIds }) {
  const place = /packages[\\/]([\w-]+)[\\/]src[\\/].*?([\w-]+)(?:\.d)?\.ts$/.exec(moduleIds.at(-1))
  if (place === null) return 'chunk-[name].js'
  return `chunk-${['cli', 'inspection', 'server'].includes(place[1]) ? place[2] : place[1]}.js`
}

function checkOrigin(id) {
  // The bundler's own modules have no path.
  if (id.includes('\0') || !path.isAbsolute(id)) return
  if (/[\\/]packages[\\/][\w-]+[\\/]src[\\/]/.test(id)) return
  const [directory, name] = /^.*[\\/]node_modules[\\/]((?:@[\w.-]+[\\/])?[\w.-]+)/.exec(id) ?? []
  if (name === undefined || !joined.test(name.replaceAll('\\', '/')))
    throw new Error(
      `${id} would be a part of the package. Is it missing in the dependencies of package.json?`,
    )
  include(directory)
}

function include(directory) {
  const { name, version } = JSON.parse(readFileSync(path.join(directory, 'package.json'), 'utf8'))
  included.set(`${name}@${version}`, directory)
}

/** Returns the terms of everything that became a part of `dist`, as they ask for. */
function licenses() {
  return [...included]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, directory]) => {
      const file = readdirSync(directory).find((one) => /^licen[cs]e/i.test(one))
      if (file === undefined) throw new Error(`${directory} has no license`)
      return `${name}\n\n${readFileSync(path.join(directory, file), 'utf8').trim()}\n`
    })
    .join(`\n${'-'.repeat(80)}\n\n`)
}

/**
 * Adds the types of disposal, which TypeScript knows only with a newer `lib` or @types/node. It also makes a copy for CommonJS:
 * types of an ES module are an error to a CommonJS program (TS1479), though Node lets it require one.
 */
function finishTypes(name) {
  const file = path.join(dist, name)
  const text = readFileSync(file, 'utf8')
  writeFileSync(file, text.includes('AsyncDisposable') ? `${text}\n${disposal}` : text)
  copyFileSync(file, path.join(commonJs, name))
}

function replaced(text, from, to) {
  if (!text.includes(from)) throw new Error(`there is no ${from} to replace in:\n${text}`)
  return text.replace(from, to)
}

/**
 * Imports the tools of the build. A fresh checkout lacks them until set-up has run; npm has installed them where it prepares a
 * package from git.
 */
async function loadTools() {
  try {
    return await importTools()
  } catch (error) {
    if (error.code !== 'ERR_MODULE_NOT_FOUND' || runScript('install.mjs') !== 0) throw error
    return importTools()
  }
}

async function importTools() {
  return {
    ...(await import('rolldown')),
    ...(await import('rolldown/plugins')),
    ...(await import('rolldown-plugin-dts')),
  }
}
