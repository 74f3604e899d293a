// Runs the same scenario against Quorate's near cache, etcd's `leasing` and Redis's client tracking, and checks each history for
// linearizability (docs/guide/near-cache.md).
import type { Verdict } from '@quorate/linearizability'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { redisPackage } from '../../redis-comparison/redis-server.ts'
import { checkRun } from '../../command-line/check-run.ts'
import { text } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { HarnessUsageError } from '../../../shared/os/errors.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { etcd } from '../../store/etcd.ts'
import type { Contender } from './contender.ts'
import { contenders } from './contenders.ts'
import { describeStep, checkSteps } from './recorder.ts'
import { runSteps } from './steps.ts'

interface Fault {
  readonly name: string
  readonly slowMs: number
  /** The expected verdict for each store. A store that is not listed may get either verdict. */
  readonly expected: Readonly<Record<string, Verdict>>
}

const faults: readonly Fault[] = [
  // etcd has no expected verdict, because its server and client each check for lease expiry on a timer, and either may fire first.
  { name: 'cut', slowMs: 0, expected: { quorate: 'ok', redis: 'illegal' } },
  // The link is slow for long enough to delay one renewal of etcd's lease (every 20 s). etcd's client times the lease from the arrival of
  // the response, so it trusts the lease for too long.
  { name: 'slow, then cut', slowMs: 30_000, expected: { quorate: 'ok', etcd: 'illegal', redis: 'illegal' } },
]

const names = contenders.map(({ name }) => name)

export const nearControls: NamedRun = checkRun({
  name: 'near-controls',
  about: 'partition a reader with a client-side cache, in Quorate, etcd (leasing) and Redis (tracking)',
  flags: { only: text('comma-separated stores to test', names.join()) },
  packages: { ...redisPackage, ...etcd.packages },
  check: async ({ only }, directory) => {
    const wanted = only.split(',')
    const unknown = wanted.find((name) => !names.includes(name))
    if (unknown !== undefined)
      throw new HarnessUsageError(`unknown store "${unknown}"; the stores are ${names.join(', ')}`)
    // Run all trials concurrently, because most of the time is spent waiting for etcd's lease to expire.
    const trials = contenders
      .filter(({ name }) => wanted.includes(name))
      .flatMap((contender) =>
        faults.map((fault, at) =>
          tryFault(contender, fault, path.join(directory, `${contender.name}-${at}`)),
        ),
      )
    return (await Promise.all(trials)).flat()
  },
})

async function tryFault(
  contender: Contender,
  { name, slowMs, expected }: Fault,
  directory: string,
): Promise<string[]> {
  const title = `${contender.name}, ${name}`
  mkdirSync(directory)
  const server = await contender.start(directory)
  try {
    const steps = await runSteps(server, slowMs)
    const { verdict, shortest } = checkSteps(steps)
    const write = steps.findLast(({ f }) => f === 'set')
    const tookMs = write === undefined ? NaN : (write.return - write.call) / 1000
    printLine(`${title}: ${verdict} (${steps.length} operations; the write took ${tookMs.toFixed(0)} ms)`)
    for (const step of shortest) printLine(`  ${describeStep(step)}`)
    const wanted = expected[contender.name] ?? verdict
    return verdict === wanted ? [] : [`${title}: ${verdict}, expected ${wanted}`]
  } catch (error) {
    return [`${title}: ${String(error)}`]
  } finally {
    await server.kill()
  }
}
