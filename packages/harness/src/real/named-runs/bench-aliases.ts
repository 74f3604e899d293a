// Makes some benchmarks available to `quorate-harness run NAME`. They run as child processes, because the `bench` package imports the
// harness and so cannot be imported from it.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { checkout } from '../install/package.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'

const NAMES = ['first-get', 'locks', 'near', 'own-clients', 'page-cost', 'shares', 'watch']

export const benchAliases: readonly NamedRun[] = NAMES.map((name) => ({
  name,
  about: `alias of \`npm run bench -- run ${name}\``,
  flags: {},
  forwardsArguments: true,
  run: (_values, args) => runBench(name, args),
}))

async function runBench(name: string, args: readonly string[]): Promise<number> {
  const program = path.join(checkout, 'packages/bench/dist/main-bench.js')
  if (!existsSync(program))
    throw new HarnessUsageError(`${program} is missing; run \`npm run build\` in a checkout of Quorate`)
  const child = spawn(process.execPath, [...process.execArgv, program, 'run', name, ...args], {
    stdio: 'inherit',
  })
  // SIGTERM lets the run stop its servers, which SIGKILL would leave behind.
  process.once('exit', () => child.kill('SIGTERM'))
  await once(child, 'exit')
  return child.exitCode ?? 1
}
