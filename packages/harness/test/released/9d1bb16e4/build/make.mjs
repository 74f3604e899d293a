// Makes the archive beside it from a checkout of the release that `npm run setup` has built: `node make.mjs CHECKOUT`. The command,
// the clients of the release's own harness (`load-run.js`) and the worker for large programs share what they import of the other packages.
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { build } from 'esbuild'
import { pack } from '../../support/pack.mjs'

const root = path.resolve(process.argv[2] ?? assert.fail('usage: node make.mjs CHECKOUT'))
const work = mkdtempSync(path.join(tmpdir(), 'quorate-build-'))

/** The packages of 0.12.0 export compiled files, and later ones their sources. */
const isCompiled = readFileSync(path.join(root, 'packages/cli/package.json'), 'utf8').includes('./dist/')
const moduleOf = (name, file) => `packages/${name}/${isCompiled ? `dist/${file}.js` : `src/${file}.ts`}`

/** Leaves out the code of other projects, names `classic-level` as the release's package does, and finds the worker in `dist`. */
const dependencies = {
  name: 'dependencies',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^[^./]/ }, ({ path: name, kind }) =>
      kind === 'entry-point' || name.startsWith('@quorate/') ? null : { path: name, external: true },
    )
    onLoad({ filter: /storage\/\w+\/state\/leveldb\/database\.[jt]s$/ }, ({ path: file }) => ({
      loader: 'default',
      contents: replaced(file, "import('level')).Level", "import('classic-level')).ClassicLevel"),
    }))
    onLoad({ filter: /large\/worker-file\.[jt]s$/ }, ({ path: file }) => ({
      loader: 'default',
      contents: replaced(file, /'[^']*main-worker\.[jt]s'/, "'./main-worker.js'"),
    }))
  },
}

for (const name of ['package.json', 'bin'])
  cpSync(path.join(root, 'packages/cli', name), path.join(work, name), { recursive: true })
const launcher = path.join(work, 'bin/quorate.js')
writeFileSync(launcher, replaced(launcher, '../../../dist/cli.js', '../dist/index.js'))
await build({
  absWorkingDir: root,
  entryPoints: [
    moduleOf('cli', 'index'),
    moduleOf('harness', 'real/releases/load-run'),
    moduleOf('node', 'shard/programs/large/main-worker'),
  ],
  entryNames: '[name]',
  outdir: path.join(work, 'dist'),
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  // Names stay, as stack traces show them.
  minifySyntax: true,
  minifyWhitespace: true,
  plugins: [dependencies],
})
pack(work, ['bin', 'dist', 'package.json'], path.join(import.meta.dirname, 'quorate.tar.br'))
rmSync(work, { recursive: true })

function replaced(file, from, to) {
  const parts = readFileSync(file, 'utf8').split(from)
  assert.equal(parts.length, 2, `${file} has ${from} once`)
  return parts.join(to)
}
