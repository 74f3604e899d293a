// Makes the archives beside it with the packages of the release: `node make.mjs` where these and `ioredis` are found. A copy of `make.mjs`
// of 02fa112 does the work, and each start of its `write.mjs` is followed by one of `write.mjs` of this folder.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

const here = import.meta.dirname
const before = path.resolve(here, '../../02fa112/data')
// The copy finds its neighbours by relative paths, so it must be as deep as the original.
const work = path.resolve(here, '../work')
mkdirSync(work)
cpSync(path.join(before, 'make.mjs'), path.join(work, 'make.mjs'))
writeFileSync(
  path.join(work, 'write.mjs'),
  `import { spawnSync } from 'node:child_process'
  spawnSync(process.execPath, ['${path.join(before, 'write.mjs')}', ...process.argv.slice(2)], { stdio: 'inherit' })
  await import('../data/write.mjs')`,
)
execFileSync(process.execPath, [path.join(work, 'make.mjs')], { stdio: 'inherit' })
for (const file of ['made.json', 'alone.tar.br', 'bounded.tar.br'])
  renameSync(path.join(work, file), path.join(here, file))
rmSync(work, { recursive: true })
