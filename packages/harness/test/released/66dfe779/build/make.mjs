// Makes the archive beside it from a checkout of the release that `npm run setup` has built: `node make.mjs CHECKOUT`. The script of
// 02fa112 does most of it. That script writes beside itself, so a copy of it runs here.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { brotliDecompressSync } from 'node:zlib'
import { pack } from '../../pack.mjs'

const copy = new URL('make-copy.mjs', import.meta.url)
cpSync(new URL('../../02fa112/build/make.mjs', import.meta.url), copy)
try {
  await import(copy.href)
} finally {
  rmSync(copy)
}

// The launcher has gained a file.
const archive = path.join(import.meta.dirname, 'quorate.tar.br')
const work = mkdtempSync(path.join(tmpdir(), 'quorate-build-'))
execFileSync('tar', ['-x', '-C', work], { input: brotliDecompressSync(readFileSync(archive)) })
cpSync(path.join(process.argv[2], 'packages/cli/bin/node-version.js'), path.join(work, 'bin/node-version.js'))
pack(work, readdirSync(work).toSorted(), archive)
rmSync(work, { recursive: true })
