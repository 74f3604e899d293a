// Makes the archives beside it with the packages of the release: `node make.mjs` where these are found. It is `make.mjs` of 507e88b that
// does it, but each life of its nodes has another one before it, in which `write.mjs` of this folder writes what is new.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { brotliDecompressSync } from 'node:zlib'
import { pack } from '../../support/pack.mjs'

const here = import.meta.dirname
const work = path.join(here, 'work')
cpSync(path.resolve(here, '../../507e88b/data'), work, { recursive: true })
renameSync(path.join(work, 'write.mjs'), path.join(work, 'write-then.mjs'))
writeFileSync(
  path.join(work, 'write.mjs'),
  `import { spawnSync } from 'node:child_process'
  import { readdirSync, rmSync } from 'node:fs'
  const directory = process.argv[3]
  spawnSync(process.execPath, ['${path.join(here, 'write.mjs')}', ...process.argv.slice(2)], { stdio: 'inherit' })
  const say = console.log
  console.log = (line) => {
    // 16 MiB that cannot be compressed. A node whose disk was full lacks them, too.
    for (const node of readdirSync(directory)) rmSync(directory + '/' + node + '/ballast')
    say(line)
  }
  await import('./write-then.mjs')`,
)
execFileSync(process.execPath, [path.join(work, 'make.mjs')], { stdio: 'inherit' })
renameSync(path.join(work, 'made.json'), path.join(here, 'made.json'))

// One archive for each cluster, as its nodes have much in common.
for (const cluster of ['alone', 'bounded']) {
  const nodes = path.join(work, cluster)
  mkdirSync(nodes)
  for (const name of readdirSync(work).filter((one) => one.startsWith(`${cluster}-`)))
    execFileSync('tar', ['-x', '-C', nodes], {
      input: brotliDecompressSync(readFileSync(path.join(work, name))),
    })
  pack(nodes, readdirSync(nodes), path.join(here, `${cluster}.tar.br`))
}
rmSync(work, { recursive: true })
