import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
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

// Node would otherwise finish the import before it delivers the signal, so this hook makes the program load for ever.
const endlessImport = `require('node:module').registerHooks({
  load: (url, context, next) => url.endsWith('/dist/cli.js')
    ? { format: 'module', source: 'await new Promise(() => setInterval(() => {}, 1000))', shortCircuit: true }
    : next(url, context),
})`

// The agent sends the signal when the launcher has begun to import the program, or when it has handed the signals over to the program.
test.for([
  ['the command loads', "process.nextTick(() => process.kill(process.pid, 'SIGTERM'))", 143, endlessImport],
  [
    'serve loads',
    "process.on('removeListener', (name) => name === 'SIGTERM' && !sent++ && process.kill(1, name))",
    0,
    '',
  ],
] as const)(
  'as process 1, a node ends on a SIGTERM that arrives while %s',
  ([, signal, code, hook], context) => {
    const namespace = ['--map-root-user', '--pid', '--kill-child', '--mount-proc']
    if (spawnSync('unshare', [...namespace, 'true']).status !== 0)
      context.skip('cannot create a PID namespace')
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-launcher-'))
    try {
      const agent = path.join(directory, 'agent.cjs')
      const once =
        "const { runMain } = require('node:module'); let sent = 0; require('node:module').runMain = (...all) => { runMain(...all);"
      writeFileSync(agent, `${hook}; ${once} ${signal} }`)
      const serve = [
        'serve',
        '--id',
        'n1',
        '--data',
        directory,
        '--listen',
        '127.0.0.1:0',
        '--peer-listen',
        '127.0.0.1:0',
      ]
      const args = [...namespace, process.execPath, '--require', agent, binPath, ...serve]
      expect(spawnSync('unshare', args, { timeout: 60_000, killSignal: 'SIGKILL' }).status).toBe(code)
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
)

test.each([
  'serve --id n1 --data data --listen 127.0.0.1:0 --peer-listen 127.0.0.1:0',
  'backup cache.bak --endpoints 127.0.0.1:1 --timeout 100ms',
  'restore missing.bak --check',
])('"quorate %s" turns off the fast API calls in which Node can abort', (command) => {
  const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-launcher-'))
  try {
    const agent = path.join(cwd, 'agent.cjs')
    const exit = "(flag) => flag === '--no-turbo-fast-api-calls' && process.exit(42)"
    writeFileSync(agent, `require('node:v8').setFlagsFromString = ${exit}`)
    const args = ['--require', agent, binPath, ...command.split(' ')]
    expect(spawnSync(process.execPath, args, { cwd, timeout: 60_000, killSignal: 'SIGKILL' }).status).toBe(42)
  } finally {
    rmSync(cwd, { recursive: true })
  }
})
