// Runs Redis's own test suite against a node, except for the tests listed in packages/redis/suite/skip.txt.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { stripVTControlCharacters } from 'node:util'
import { checkRun } from '../command/check-run.ts'
import type { NamedRun } from '../command/named-run.ts'
import { freePorts } from '../process/free-ports.ts'
import { HarnessUsageError } from '../process/errors.ts'
import { printLine } from '../process/report.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'

const FILES = [
  'type/string',
  'type/incr',
  'expire',
  'keyspace',
  'protocol',
  'scan',
  'quit',
  'multi',
  'pubsub',
]
/** Excludes slow tests, and tests that need Redis-specific debug or config switches, a replica, or Redis's data files. */
const TAGS = '-needs:debug -slow -needs:repl -needs:save -needs:config-maxmemory'
const SERVED_TIMEOUT_MS = 30_000
/** Each file has a timeout, because a hanging test would otherwise block the results of all the others. */
const FILE_TIMEOUT_MS = 120_000
const skipFile = fileURLToPath(new URL('../../../redis/suite/skip.txt', import.meta.url))

interface Counts {
  passed: number
  readonly failed: string[]
}

export const redisSuite: NamedRun = checkRun({
  name: 'redis-suite',
  about: 'run the Redis test suite against a node',
  flags: {},
  operand: ['[dir]', 'the Redis 7.0.15 source directory, from `apt-get source redis` (default: .)'],
  check: async (_, directory, [given = '.']) => {
    const source = path.resolve(given)
    if (!existsSync(path.join(source, 'runtest')))
      throw new HarnessUsageError(`${source} has no runtest script: pass the Redis 7.0.15 source directory`)
    const [port = 0] = await freePorts(1)
    const cluster = await QuorateCluster.open({
      nodes: 1,
      shards: 1,
      directory,
      flags: { redis: `127.0.0.1:${port}` },
    })
    await cluster.start(SERVED_TIMEOUT_MS)
    const all: Counts = { passed: 0, failed: [] }
    for (const file of FILES) {
      // Run the files sequentially, because their tests use the same database and would interfere.
      const { passed, failed } = await runFile(source, `unit/${file}`, port)
      printLine(`${file}: ${passed} passed, ${failed.length} failed`)
      all.passed += passed
      all.failed.push(...failed)
    }
    await cluster.stop()
    printLine(`${all.passed} passed, ${all.failed.length} failed`)
    return all.failed
  },
})

async function runFile(source: string, file: string, port: number): Promise<Counts> {
  const options = ['--host', '127.0.0.1', '--port', String(port), '--clients', '1', '--durable']
  const limits = ['--ignore-encoding', '--ignore-digest', '--tags', TAGS, '--skipfile', skipFile]
  const child = spawn(path.join(source, 'runtest'), [...options, '--single', file, ...limits], {
    cwd: source,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: FILE_TIMEOUT_MS,
  })
  const [colored, [code]] = await Promise.all([text(child.stdout), once(child, 'close')])
  const output = stripVTControlCharacters(colored)
  const passed = output.match(/^\[ok\]:/gm)?.length ?? 0
  const failed = [...output.matchAll(/^\[(?:err|exception)\]: (.*)/gm)].map(([, what = '']) => what)
  // Report a file that crashed or passed no tests as a failure, because it has proved nothing.
  if ((code !== 0 || passed === 0) && failed.length === 0)
    failed.push(`${file} exited with ${code ?? 'a signal'}`)
  return { passed, failed }
}
