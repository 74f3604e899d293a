// Starts real nodes, as a user does, and a client.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { type Cache, connect } from '@quorate/client'

const launcher = fileURLToPath(new URL('../../../cli/bin/quorate.js', import.meta.url))
const START_MS_MAX = 60_000
/** Long enough for a machine that stands still for a while, ms: no test here is about a deadline. */
const OPERATION_MS_MAX = 30_000
const PORT_TRIES = 64

export interface DevCluster {
  readonly cache: Cache
  readonly endpoints: readonly string[]
  /** Stops all nodes, calls `during`, and starts the nodes again with their data. */
  whileStopped<Result>(during: () => Promise<Result>): Promise<Result>
  stop(): Promise<void>
}

/** Starts a cluster of `nodes` and `shards`. `command` may name another `quorate` than that of the checkout; it runs in `cwd`. */
export async function startDevCluster(
  command: readonly [string, ...string[]] = [process.execPath, launcher],
  cwd: string = process.cwd(),
  nodes: number = 3,
  shards: number = 4,
): Promise<DevCluster> {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-adapter-'))
  const port = await freePort(nodes)
  const [program, ...words] = command
  const args = [
    ...words,
    'dev',
    '--nodes',
    `${nodes}`,
    '--shards',
    `${shards}`,
    '--port',
    `${port}`,
    '--data',
    directory,
  ]
  let dev = spawnDev(program, args, cwd)
  const stop = async (): Promise<void> => {
    await dev.stop()
    rmSync(directory, { recursive: true, force: true })
  }
  try {
    await dev.ready
    const endpoints = Array.from({ length: nodes }, (_, index) => `127.0.0.1:${port + index}`)
    const cache = await connect(endpoints, { timeout: OPERATION_MS_MAX })
    return {
      cache,
      endpoints,
      whileStopped: async (during) => {
        await dev.stop()
        try {
          return await during()
        } finally {
          dev = spawnDev(program, args, cwd)
          await dev.ready
        }
      },
      stop: async () => {
        await cache.close()
        await stop()
      },
    }
  } catch (error) {
    await stop()
    throw error
  }
}

function spawnDev(
  program: string,
  args: readonly string[],
  cwd: string,
): { ready: Promise<void>; stop(): Promise<void> } {
  const child = spawn(program, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  const exit = once(child, 'close')
  const ready = new Promise<void>((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('dev did not start in time')), START_MS_MAX)
    child.once('close', (code) => reject(new Error(`dev ended with ${code}`)))
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (!text.includes('ready ')) return
      clearTimeout(timer)
      resolve()
    })
  })
  return {
    ready,
    stop: async () => {
      child.kill('SIGTERM')
      await exit
    },
  }
}

/**
 * Returns a free port for clients with free ones behind it, and a hundred (for peers) and two hundred (for operators) above. All are
 * below the range that the system uses for connections, which could take one of them between this check and the start.
 */
async function freePort(nodes: number): Promise<number> {
  for (let at = 0; at < PORT_TRIES; at += 1) {
    const port = 10_000 + ((process.pid + at * 307) % 22_000)
    const ports = [0, 100, 200].flatMap((above) =>
      Array.from({ length: nodes }, (_, index) => port + above + index),
    )
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return port
  }
  throw new Error('no free ports')
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer()
  return new Promise((resolve) => {
    server.once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
