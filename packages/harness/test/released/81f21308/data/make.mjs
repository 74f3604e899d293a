// Makes the archives beside it with the packages of the release: `node make.mjs` where these, `ioredis` and `bullmq` are found. A copy of
// `make.mjs` of 02fa112 does the work. Each start of its `write.mjs` is followed by those of the later releases and this folder.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

const here = import.meta.dirname
const before = path.resolve(here, '../../02fa112/data')
// The copy finds its neighbours by relative paths, so it must be as deep as the original.
const work = path.resolve(here, '../work')
mkdirSync(work)
cpSync(path.join(before, 'make.mjs'), path.join(work, 'make.mjs'))
// The script of 66dfe779 opens the Redis port through an internal function, whose names have changed since.
writeFileSync(
  path.join(work, 'write-66dfe779.mjs'),
  readFileSync(path.resolve(here, '../../66dfe779/data/write.mjs'), 'utf8')
    .replaceAll('openRedisDoor', 'openRedisServer')
    .replace('placeOf', 'endpointOf')
    .replace('./contents.mjs', '../../66dfe779/data/contents.mjs'),
)
const earlier = [
  path.join(before, 'write.mjs'),
  path.join(work, 'write-66dfe779.mjs'),
  path.resolve(here, '../../fe3f977b/data/write.mjs'),
  path.resolve(here, '../../b404f5d9/data/write.mjs'),
]
writeFileSync(
  path.join(work, 'write.mjs'),
  `import { spawnSync } from 'node:child_process'
  for (const script of ${JSON.stringify(earlier)})
    spawnSync(process.execPath, [script, ...process.argv.slice(2)], { stdio: 'inherit' })
  await import('../data/write.mjs')`,
)
// The late starts make no checkpoint, however long they take, so that their writes are in the log alone.
const preload = path.join(work, 'no-late-checkpoint.mjs')
writeFileSync(
  preload,
  `import { defaultSettings } from '@quorate/node'
  if (process.argv.at(-1) === 'late') defaultSettings.checkpointMsMax = 3_600_000`,
)
const env = { ...process.env, NODE_OPTIONS: `--import "${preload}"` }
execFileSync(process.execPath, [path.join(work, 'make.mjs')], { stdio: 'inherit', env })
for (const file of ['made.json', 'alone.tar.br', 'bounded.tar.br'])
  renameSync(path.join(work, file), path.join(here, file))
rmSync(work, { recursive: true })
