// Runs BullMQ's own tests on the plain port of a node, and on a real server as the control.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import path from 'node:path'
import { redisPackage } from '../../redis-comparison/redis-server.ts'
import { checkRun } from '../../command-line/check-run.ts'
import { count, location, text } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { machineNamed } from '../../../shared/lab/machine.ts'
import { HarnessUsageError } from '../../../shared/os/errors.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { portOf, singleRedis } from '../../store/redis.ts'
import { startWithRedisPorts } from '../../store/redis-port-cluster.ts'
import { startServers } from '../../store/servers.ts'

/** Many tests ignore REDIS_PORT. The run has a network of its own, so the default port is free. */
const SUITE_PORT = 6379
const VITEST = 'node_modules/vitest/vitest.mjs'
const PASSED_FRACTION_MIN = 0.99

interface TestResult {
  readonly fullName: string
  readonly status: string
  readonly failureMessages: readonly string[]
}

interface Report {
  readonly testResults: readonly {
    readonly name: string
    readonly message: string
    readonly assertionResults: readonly TestResult[]
  }[]
}

export const bullmqSuite: NamedRun = checkRun({
  name: 'bullmq-suite',
  about: "run BullMQ's test suite on the plain port, with redis-server as the control",
  flags: {
    suite: location('a checkout of BullMQ whose tests are ready to run'),
    files: text('comma-separated parts of the names of the test files to run'),
    workers: count("test files that run at a time; BullMQ's own test command runs one", 1),
  },
  packages: redisPackage,
  network: 'loopback',
  check: async ({ suite, files, workers }, directory) => {
    if (suite === '' || !existsSync(path.join(suite, VITEST)))
      throw new HarnessUsageError('--suite must name a checkout of BullMQ with its dependencies installed')
    const args = [`--maxWorkers=${workers}`, ...files.split(',').filter(Boolean)]
    const run = (name: string, port: number): Promise<Map<string, TestResult>> =>
      runSuite(suite, args, port, path.join(directory, `${name}.json`))
    const cluster = await startWithRedisPorts({ nodes: 1, shards: 1, directory })
    const ours = await run('quorate', portOf(cluster.machine('n1'), 'redis').port)
    await cluster.kill()
    const redis = await startServers(singleRedis(), 1, path.join(directory, 'redis'))
    const control = await run('redis', portOf(machineNamed(redis.machines, 'n1'), 'client').port)
    await redis.kill()
    return compare(ours, control)
  },
})

function compare(ours: ReadonlyMap<string, TestResult>, control: ReadonlyMap<string, TestResult>): string[] {
  const counts = { passed: 0, failed: 0, leftOut: 0 }
  for (const [name, { status }] of control) {
    const own = ours.get(name)
    const outcome = status !== 'passed' ? 'leftOut' : own?.status === 'passed' ? 'passed' : 'failed'
    counts[outcome] += 1
    if (outcome === 'leftOut') printLine(`left out (${status} on the control): ${name}`)
    if (outcome === 'failed')
      printLine(`failed: ${name}: ${own?.failureMessages[0]?.split('\n')[0] ?? 'not run'}`)
  }
  const { passed, failed, leftOut } = counts
  printLine(`${passed} passed, ${failed} failed, ${leftOut} left out`)
  return passed / (passed + failed) >= PASSED_FRACTION_MIN
    ? []
    : ['fewer than 99 % of the tests that pass on the control']
}

/** Runs the suite's default configuration, which leaves out the files that name other hosts. Returns the results by file and name. */
async function runSuite(
  suite: string,
  args: readonly string[],
  port: number,
  reportFile: string,
): Promise<Map<string, TestResult>> {
  const relay = createServer({ noDelay: true, allowHalfOpen: true }, (client) => forward(client, port))
  await once(relay.listen(SUITE_PORT, '127.0.0.1'), 'listening')
  const command = [VITEST, 'run', '--reporter=json', `--outputFile=${reportFile}`, ...args]
  const env = { ...process.env, REDIS_HOST: 'localhost', REDIS_PORT: String(SUITE_PORT) }
  await once(spawn(process.execPath, command, { cwd: suite, env, stdio: 'ignore' }), 'exit')
  relay.close()
  const results = new Map<string, TestResult>()
  for (const { name, message, assertionResults } of (JSON.parse(readFileSync(reportFile, 'utf8')) as Report)
    .testResults) {
    if (assertionResults.length === 0) printLine(`no test of ${path.basename(name)} ran: ${message}`)
    for (const [at, test] of assertionResults.entries())
      results.set(`${path.basename(name)} #${at} ${test.fullName}`, test)
  }
  return results
}

/** Connects the client to the server as if the server had the suite's port. */
function forward(client: Socket, port: number): void {
  const server = connect({ host: '127.0.0.1', port, noDelay: true })
  client.on('error', () => server.destroy())
  server.on('error', () => client.destroy())
  client.pipe(server).pipe(client)
}
