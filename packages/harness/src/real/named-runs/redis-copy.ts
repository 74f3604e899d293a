// Copies keys of all types from redis-server to a node and on to a second redis-server, kills the first copy halfway, and follows later changes
// (docs/guide/redis-copy.md, "Moving from Redis"). The verdict comes from the servers' own digests, and not from the copy's comparison.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { redisPackage } from '../redis-comparison/redis-server.ts'
import { checkRun } from '../command-line/check-run.ts'
import { count } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { killAtExit } from '../../shared/os/restartable-process.ts'
import { launcher } from '../store/quorate-serve.ts'
import { startWithRedisPorts } from '../store/redis-port-cluster.ts'
import { portOf, singleRedis } from '../store/redis.ts'
import { startServers } from '../store/servers.ts'

const BATCH_KEYS = 1_000
const POLL_MS = 100
/** One key in this many is a collection that needs several transactions. */
const LARGE_EVERY = 10_007
const LARGE_MEMBERS = 20_000
/** A prime, so that keys of every type change. */
const CHANGED_EVERY = 101

export const redisCopy: NamedRun = checkRun({
  name: 'redis-copy',
  about:
    'time quorate copy from redis-server to a node and back, with one kill -9 and with --follow, and compare the digests',
  flags: { keys: count('number of keys', 100_000) },
  packages: redisPackage,
  check: async ({ keys }, directory) => {
    const serversDirectory = path.join(directory, 'redis')
    mkdirSync(serversDirectory)
    const servers = await startServers(singleRedis({ 'enable-debug-command': 'local' }), 2, serversDirectory)
    const cluster = await startWithRedisPorts({ nodes: 1, shards: 4, directory }, { 'max-bytes': '2GiB' })
    const [first = '', last = ''] = servers.endpoints.map((endpoint) => `redis://${endpoint}`)
    const node = `redis://127.0.0.1:${portOf(cluster.machine('n1'), 'redis').port}`
    const [source, middle, target] = [new Redis(first), new Redis(node), new Redis(last)]
    try {
      await fill(source, keys)
      const codes = [
        await copy('to Quorate, killed halfway', [first, node], async (child) => {
          if ((await middle.dbsize()) > keys / 2) child.kill('SIGKILL')
        }),
        await copy('to Quorate, second run', [first, node]),
      ]
      await change(source, keys, 0)
      const follow = async (child: ChildProcess, printed: string): Promise<void> => {
        if (child.killed || !printed.includes('following the changes')) return
        await change(source, keys, 1)
        child.kill('SIGTERM')
      }
      codes.push(await copy('follow', [first, node, '--follow'], follow), await copy('back', [node, last]))
      const [before, after] = await Promise.all([source, target].map((one) => one.call('DEBUG', 'DIGEST')))
      const held = await middle.dbsize()
      return [
        ...(codes.join() === 'SIGKILL,0,0,0' ? [] : [`the four copies ended with ${codes.join(', ')}`]),
        ...(held === keys ? [] : [`the node has ${held} keys instead of ${keys}`]),
        ...(before === after ? [] : ['the digests of the two servers differ']),
      ]
    } finally {
      for (const client of [source, middle, target]) client.disconnect()
      await Promise.all([cluster.stop(), servers.kill()])
    }
  },
})

/** Resolves with the exit code, or with the signal that ended the copy. `poll` is called repeatedly, with all of standard error so far. */
async function copy(
  title: string,
  args: readonly string[],
  poll?: (child: ChildProcess, printed: string) => Promise<void>,
): Promise<string> {
  const startedMs = performance.now()
  const child = spawn(process.execPath, [launcher, 'copy', ...args], { stdio: ['ignore', 'inherit', 'pipe'] })
  killAtExit(child)
  let printed = ''
  child.stderr.on('data', (chunk) => (printed += String(chunk))).pipe(process.stderr)
  const exit = once(child, 'exit')
  let peakKiB = 0
  while (child.exitCode === null && child.signalCode === null) {
    const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '')
    peakKiB = Math.max(peakKiB, Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0))
    await poll?.(child, printed)
    await Promise.race([exit, sleep(POLL_MS)])
  }
  const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1)
  printLine(`${title}: ${seconds} s, at most ${Math.round(peakKiB / 1_024)} MiB of memory`)
  return child.signalCode ?? String(child.exitCode)
}

async function fill(redis: Redis, keys: number): Promise<void> {
  progress(`writing ${keys} keys`)
  for (let from = 0; from < keys; from += BATCH_KEYS) {
    const commands = Array.from({ length: Math.min(BATCH_KEYS, keys - from) }, (_, at) => writesOf(from + at))
    const failure = (await redis.pipeline(commands.flat()).exec())?.find(([error]) => error !== null)?.[0]
    if (failure) throw failure
  }
}

/** Renames one key in a hundred, so that a mirror has to write and to delete. */
async function change(redis: Redis, keys: number, offset: number): Promise<void> {
  const renames = Array.from({ length: Math.floor(keys / CHANGED_EVERY) }, (_, at) =>
    keyOf(at * CHANGED_EVERY + offset),
  )
  await Promise.all(renames.map((key, at) => redis.rename(key, `renamed:${offset}:${at}`)))
}

const keyOf = (at: number): Buffer => Buffer.from(`key:${at}${at % 7 === 0 ? '\xff' : ''}`, 'latin1')

/** Half of the keys are strings, and a tenth are of each other type. A third have a deadline. */
function writesOf(at: number): (string | Buffer)[][] {
  const key = keyOf(at)
  const length = at % LARGE_EVERY === 0 ? LARGE_MEMBERS : 5
  const members = Array.from({ length }, (_, place) => `member ${place} of ${at}`)
  const byType = [
    () => [['hset', key, ...members.flatMap((member) => [member, String(at)])]],
    () => [['set', key, String(at)]],
    () => [['set', key, Buffer.alloc(100, at)]],
    () => [['set', key, members[0] ?? '']],
    () => [['rpush', key, ...members]],
    () => [['set', key, 'x'.repeat(300)]],
    () => [['set', key, '']],
    () => [['sadd', key, ...members]],
    () => [['zadd', key, ...members.flatMap((member, place) => [String(place / 10), member])]],
    () => members.map((member) => ['xadd', key, '*', 'job', member]),
  ]
  return [...(byType[at % byType.length]?.() ?? []), ...(at % 3 === 0 ? [['expire', key, '86400']] : [])]
}
