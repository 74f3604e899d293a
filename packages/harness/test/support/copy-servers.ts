// Real servers for the tests of `quorate copy`. Each ends with its test.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Cluster, Redis } from 'ioredis'
import { expect, onTestFinished, vi } from 'vitest'
import { freePort } from '../../../cli/test/support/shell.ts'
import { startTestServer } from './redis-test-server.ts'

export const WAIT = { timeout: 60_000 }

export interface Server {
  readonly url: string
  readonly port: number
  readonly redis: Redis
}

function clientOf(port: number): Server {
  const redis = new Redis(port, '127.0.0.1')
  onTestFinished(() => redis.disconnect())
  return { url: `redis://127.0.0.1:${port}`, port, redis }
}

export async function startRedis(...flags: string[]): Promise<Server> {
  const port = await freePort()
  const own = ['--bind', '127.0.0.1', '--port', String(port), '--save', '']
  await spawnRedis([...own, ...flags], 'Ready to accept connections')
  return clientOf(port)
}

export async function spawnRedis(args: readonly string[], readyLine: string): Promise<void> {
  const directory = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-copy-'))
  const child = spawn('redis-server', args, { cwd: directory.path })
  const exit = once(child, 'exit')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await exit
    directory.remove()
  })
  let log = ''
  child.stdout.on('data', (chunk) => (log += String(chunk)))
  await vi.waitFor(() => expect(log).toContain(readyLine), WAIT)
}

/** Resolves with the plain port, and with the URL of the cluster port. */
export async function startQuorate(maxBytes?: number): Promise<Server & { readonly clusterUrl: string }> {
  const server = await startTestServer(maxBytes === undefined ? {} : { maxBytes })
  onTestFinished(() => server.close())
  return { ...clientOf(server.port), clusterUrl: `redis://127.0.0.1:${server.clusterPort}` }
}

export async function send(redis: Redis, lines: string): Promise<void> {
  for (const line of lines.trim().split(/\s*\n\s*/)) {
    const [name = '', ...args] = line.split(' ')
    await redis.call(name, ...args)
  }
}

export async function startCluster(): Promise<{ one: Server; other: Server; cluster: Cluster }> {
  const busPorts = [String(await freePort()), String(await freePort())] as const
  const flags = ['--cluster-enabled', 'yes', '--cluster-port']
  const [one, other] = [await startRedis(...flags, busPorts[0]), await startRedis(...flags, busPorts[1])]
  await send(other.redis, 'CLUSTER ADDSLOTSRANGE 8192 16383')
  await send(one.redis, `CLUSTER ADDSLOTSRANGE 0 8191\nCLUSTER MEET 127.0.0.1 ${other.port} ${busPorts[1]}`)
  for (const { redis } of [one, other])
    await vi.waitFor(async () => expect(await redis.cluster('INFO')).toContain('cluster_state:ok'), WAIT)
  const cluster = new Cluster([{ host: '127.0.0.1', port: one.port }])
  onTestFinished(() => cluster.disconnect())
  await cluster.ping()
  return { one, other, cluster }
}
