// Runs rate limiters, locks and job queues against a cluster of the smallest size. The programs are in packages/redis/suite/libraries.
// Their arguments are the Redis port, the number of visitors, and the database for job queues.
import { cpSync } from 'node:fs'
import path from 'node:path'
import { connect } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import { Redis } from 'ioredis'
import { checkRun } from '../command-line/check-run.ts'
import { count, text, toggle } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { checkout, installInto } from '../install/package.ts'
import { waitFor } from '../../shared/lab/wait-for.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { outputOf } from '../../shared/os/restartable-process.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { portOf } from '../store/redis.ts'
import { startWithRedisPorts } from '../store/redis-port-cluster.ts'

const PACKAGES = [
  '@fastify/rate-limit@11.3.0',
  '@nest-lab/throttler-storage-redis@1.2.0',
  '@nestjs/common@11.1.6',
  '@nestjs/core@11.1.6',
  '@nestjs/platform-express@11.1.6',
  '@nestjs/throttler@6.8.0',
  'bull@4.16.5',
  'express@5.3.0',
  'express-rate-limit@8.7.6',
  'fastify@5.12.10',
  'ioredis@5.11.1',
  'rate-limit-redis@4.3.1',
  'redlock@5.0.0-beta.2',
]
const PROGRAMS = [
  'fastify.mjs',
  'express.mjs',
  'throttler.mjs',
  'redlock.mjs',
  'py_lock.py',
  'bull.mjs',
  'celery_job.py',
  'rq_job.py',
  'sidekiq_job.rb',
]
/** Only Debian's own Python finds Debian's Python packages. */
const INTERPRETERS: Readonly<Record<string, string>> = { '.py': '/usr/bin/python3', '.rb': 'ruby' }
const PROGRAM_TIMEOUT_MS = 600_000
const SETTINGS_TIMEOUT_MS = 60_000
/** The first database that lies in one slot. Standalone mode shows it as database 0. */
const QUEUE_DATABASE = 16

export const redisLibraries: NamedRun = checkRun({
  name: 'redis-libraries',
  about:
    'test three rate limiters, two locks, Bull, Celery, RQ and Sidekiq in a cluster of the smallest size',
  flags: {
    visitors: count('visitors of each rate limiter', 100_000),
    only: text('comma-separated programs to run', PROGRAMS.join()),
    standalone: toggle('turn on standalone mode, and run every program in database 0'),
  },
  packages: { celery: 'celery', 'python3-rq': 'rq', 'ruby-sidekiq': 'sidekiq' },
  check: async ({ visitors, only, standalone }, directory) => {
    const project = path.join(directory, 'project')
    progress(`installing ${PACKAGES.join(' ')}`)
    await installInto(project, '--ignore-scripts', ...PACKAGES)
    cpSync(path.join(checkout, 'packages/redis/suite/libraries'), project, { recursive: true })
    const cluster = await startWithRedisPorts(
      { nodes: 3, shards: 1, directory },
      { 'max-bytes': limits.shardBytesMin },
    )
    if (standalone) await turnOnStandaloneMode(cluster)
    const { port } = portOf(cluster.machine('n1'), 'redis')
    const args = [port, visitors, standalone ? 0 : QUEUE_DATABASE].map(String)
    const violations: string[] = []
    for (const name of only.split(',')) {
      const interpreter = INTERPRETERS[path.extname(name)] ?? process.execPath
      await outputOf(interpreter, [name, ...args], { cwd: project, timeout: PROGRAM_TIMEOUT_MS }).then(
        (output) => printLine(`${name}: ok (${output.trim().replaceAll('\n', ', ')})`),
        (error: unknown) => violations.push(`${name}: ${messageOf(error)}`),
      )
    }
    await cluster.kill()
    return violations
  },
})

/** The counters of the rate limiters exceed database 0, so it evicts keys that have a time to live, except for locks. */
async function turnOnStandaloneMode(cluster: QuorateCluster): Promise<void> {
  const cache = await connect(cluster.endpoints, { timeout: SETTINGS_TIMEOUT_MS })
  try {
    await cache.admin.apply({
      redis: { standalone: true, policies: { [QUEUE_DATABASE]: 'volatile-lru' }, lockPrefixes: ['lock:'] },
    })
  } finally {
    await cache.close()
  }
  const isOn = await waitFor(
    async () => ((await reportsStandalone(cluster)) ? true : null),
    SETTINGS_TIMEOUT_MS,
  )
  if (isOn === null) throw new Error(`n1 is not in standalone mode after ${SETTINGS_TIMEOUT_MS} ms`)
}

async function reportsStandalone(cluster: QuorateCluster): Promise<boolean> {
  const redis = new Redis({ ...portOf(cluster.machine('n1'), 'redis'), retryStrategy: null })
  // The node closes its connections when it hears of the change, which fails the command.
  redis.on('error', () => undefined)
  const info = await redis.info('cluster').catch(() => '')
  redis.disconnect()
  return info.includes('cluster_enabled:0')
}
