import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, test } from 'vitest'
import { binPath } from '../src/bin-path.ts'

// Loaded before the launcher: counts the threads that were added until the process ends. Importing the program uses the pool.
const probe = `
  const { readdirSync } = require('node:fs')
  const threads = () => readdirSync('/proc/self/task').length
  const before = threads()
  process.on('exit', () => process.stderr.write(String(threads() - before)))
`

test.runIf(process.platform === 'linux')(
  'a command exits 6 if a full disk loses its output, and exits 0 if the reader closes the pipe',
  () => {
    const shell = (command: string) => spawnSync('sh', ['-c', command], { encoding: 'utf8' })
    const print = `"${process.execPath}" "${binPath}" config print`
    const lost = shell(`${print} > /dev/full`)
    expect([lost.status, lost.stderr]).toEqual([
      6,
      expect.stringContaining('cannot write to standard output: Error: ENOSPC'),
    ])
    expect(shell(`(${print}; echo "exit $?" >&2) | true`).stderr).toBe('exit 0\n')
  },
)

test.runIf(process.platform === 'linux')(
  'the launcher sizes the libuv thread pool to 12 threads before the pool starts',
  () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-launcher-'))
    try {
      const file = path.join(directory, 'probe.cjs')
      writeFileSync(file, probe)
      const { UV_THREADPOOL_SIZE: _, ...without } = process.env
      const command = `"${process.execPath}" --require "${file}" "${binPath}" --version 2>&1 >/dev/null`
      for (const env of [without, { ...without, UV_THREADPOOL_SIZE: '' }]) {
        const added = Number(execFileSync('sh', ['-c', command], { env, encoding: 'utf8' }))
        expect(added).toBeGreaterThanOrEqual(12)
      }
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
)

test('the command line loads neither the node nor the Redis commands before a command needs them', () => {
  const dist = path.resolve(import.meta.dirname, '../../../dist')
  const loaded = new Set(['cli.js'])
  for (const file of loaded) {
    const code = readFileSync(path.join(dist, file), 'utf8')
    for (const [, imported] of code.matchAll(/^import .*"\.\/(.+)";$/gm)) loaded.add(imported)
  }
  expect(loaded).toContain('chunk-client.js')
  expect(readdirSync(dist).filter((file) => !loaded.has(file))).toEqual(
    expect.arrayContaining(['chunk-node.js', 'chunk-commands.js']),
  )
})
