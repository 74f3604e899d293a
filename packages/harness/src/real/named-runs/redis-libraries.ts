// Runs rate limiters, locks and job queues against a cluster of the smallest size. The programs are in packages/redis/suite/libraries.
// Their arguments are the plain Redis port, of which they use database 0, and the number of visitors.
import { cpSync } from 'node:fs'
import path from 'node:path'
import { connect } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import { checkRun } from '../command-line/check-run.ts'
import { count, text } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { checkout, installInto } from '../install/package.ts'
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
/** The plain port's database 0. */
const STORED_DATABASE = 16

export const redisLibraries: NamedRun = checkRun({
  name: 'redis-libraries',
  about:
    'test three rate limiters, two locks, Bull, Celery, RQ and Sidekiq in a cluster of the smallest size',
  flags: {
    visitors: count('visitors of each rate limiter', 100_000),
    only: text('comma-separated programs to run', PROGRAMS.join()),
  },
  packages: { celery: 'celery', 'python3-rq': 'rq', 'ruby-sidekiq': 'sidekiq' },
  check: async ({ visitors, only }, directory) => {
    const project = path.join(directory, 'project')
    progress(`installing ${PACKAGES.join(' ')}`)
    await installInto(project, '--ignore-scripts', ...PACKAGES)
    cpSync(path.join(checkout, 'packages/redis/suite/libraries'), project, { recursive: true })
    const cluster = await startWithRedisPorts(
      { nodes: 3, shards: 1, directory },
      { 'max-bytes': limits.shardBytesMin },
    )
    await setEvictionPolicy(cluster)
    const { port } = portOf(cluster.machine('n1'), 'redis')
    const args = [port, visitors].map(String)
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
async function setEvictionPolicy(cluster: QuorateCluster): Promise<void> {
  await using cache = await connect(cluster.endpoints, { timeout: SETTINGS_TIMEOUT_MS })
  await cache.admin.apply({
    redis: { policies: { [STORED_DATABASE]: 'volatile-lru' }, lockPrefixes: ['lock:'] },
  })
  await cluster.waitFor(
    'all nodes know the settings',
    SETTINGS_TIMEOUT_MS,
    (all) =>
      all.length === cluster.machines.length && all.every(({ redis }) => redis?.lockPrefixes?.length === 1),
  )
}
