// Makes the archives beside it. The script of 81f21308 does the work, and says how to call it.
//
// It runs on a copy of the earlier releases' scripts, because these need three changes here. The databases that they write are now those of
// the cluster port, `standalone: false` is refused, and the last of their starts also writes the data of `features.mjs`.
import { execFileSync } from 'node:child_process'
import { cpSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

const here = import.meta.dirname
const released = path.resolve(here, '../..')
const copy = `${released}-copy`
cpSync(released, copy, { recursive: true })
const edit = (file, change) =>
  writeFileSync(path.join(copy, file), change(readFileSync(path.join(copy, file), 'utf8')))

for (const file of globSync('*/data/write.mjs', { cwd: copy }))
  edit(file, (text) => text.replace('  port: 0,', '  port: 0, isCluster: true,'))
edit('b404f5d9/data/features.mjs', (text) => text.replace('standalone: false, ', ''))
edit('8d0eb5393/data/write.mjs', (text) =>
  text.replace(
    'await change(',
    "await (await import('../../9d1bb16e4/data/features.mjs')).writeAll(when, { cache, redis })\n$&",
  ),
)

const made = path.join(copy, '8d0eb5393/data')
execFileSync(process.execPath, [path.join(made, 'make.mjs')], { stdio: 'inherit' })
for (const file of ['made.json', 'alone.tar.br', 'bounded.tar.br'])
  renameSync(path.join(made, file), path.join(here, file))
rmSync(copy, { recursive: true })
