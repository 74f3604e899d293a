// Nodes and clients in processes that differ from a plain Node process: workers of `node:cluster`, and runtimes with permissions.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import cluster from 'node:cluster'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../../cli/test/support/shell.ts'

/** The processes run this package's sources, because mutants do not reach the bundle. */
const home = path.resolve(import.meta.dirname, '../../../cli')
const ANY_PORT = '127.0.0.1:0'

/** Starts a cluster of one node in a worker of `node:cluster`, and returns the addresses of its client, operator and Redis ports. */
async function forkNode(): Promise<string[]> {
  const data = mkdtempSync(path.join(tmpdir(), 'quorate-worker-'))
  const peer = `127.0.0.1:${await freePort()}`
  const ports = ['--listen', '--http', '--redis'].flatMap((flag) => [flag, ANY_PORT])
  const args = [
    'serve',
    '--id',
    'n1',
    '--data',
    path.join(data, 'n1'),
    '--peer-listen',
    peer,
    '--bootstrap',
    `n1=${peer}`,
  ]
  const exec = path.join(data, 'worker.mjs')
  const index = JSON.stringify(pathToFileURL(path.join(home, 'src/index.ts')))
  writeFileSync(exec, `(await import(${index})).main(process.argv.slice(2), { environment: process.env })`)
  cluster.setupPrimary({
    exec,
    args: [...args, '--shards', '1', '--log-format', 'json', ...ports],
    execArgv: [],
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  })
  const child = cluster.fork().process
  const exit = once(child, 'exit')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await exit
    rmSync(data, { recursive: true })
  })
  const addresses = new Map<string, string>()
  const codes = ['listening', 'http_listening', 'redis_listening']
  const log = child.stderr ?? assert.fail('the worker has no log')
  for await (const line of createInterface({ input: log })) {
    const { code, address, clientAddress } = JSON.parse(line)
    if (codes.includes(code)) addresses.set(code, clientAddress ?? address)
    if (addresses.size === codes.length) break
  }
  log.resume()
  return codes.flatMap((code) => addresses.get(code) ?? [])
}

test('nodes in two workers of node:cluster share no port', async () => {
  const addresses = [...(await forkNode()), ...(await forkNode())]
  expect(new Set(addresses).size, addresses.join()).toBe(6)
})

test('a client asks the system nothing that Deno guards with --allow-sys or --allow-all', async () => {
  const [endpoint = ''] = await forkNode()
  const program = `
    const [fs, os] = [require('node:fs'), require('node:os')]
    const asked = []
    const note = (module, name, isGuarded) => {
      const original = module[name]
      module[name] = (...args) => (isGuarded(String(args[0])) && asked.push(name), original(...args))
    }
    for (const name of ['cpus', 'loadavg', 'hostname', 'totalmem', 'freemem', 'networkInterfaces', 'release', 'uptime', 'userInfo'])
      note(os, name, () => true)
    note(fs, 'readFileSync', (file) => /^.(?:proc|sys)/.test(file))
    require('node:module').syncBuiltinESMExports()
    import('@quorate/client').then(async ({ connect }) => {
      const cache = await connect(process.argv[1], { timeout: '1m' })
      await cache.getOrSet('key', () => 'value', { ttl: '1m', tags: ['tag'] })
      console.log(JSON.stringify([await cache.get('key'), asked]))
      await cache.close()
    })`
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', program, endpoint], { cwd: home })
  expect(JSON.parse(stdout)).toEqual(['value', []])
})
