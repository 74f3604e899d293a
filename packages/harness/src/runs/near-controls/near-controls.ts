// The same steps for Quorate's near cache, etcd's `leasing` and Redis's tracking, judged by the checker (docs/guide/near-cache.md).
import type { Verdict } from '@quorate/linearizability'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { redisPackage } from '../../answers/redis-server.ts'
import { checkRun } from '../../command/check-run.ts'
import { text } from '../../command/flags.ts'
import type { NamedRun } from '../../command/named-run.ts'
import { HarnessUsageError } from '../../process/errors.ts'
import { printLine } from '../../process/report.ts'
import { etcd } from '../../store/etcd.ts'
import type { Contender } from './contender.ts'
import { contenders } from './contenders.ts'
import { describeStep, checkSteps } from './recorder.ts'
import { runSteps } from './steps.ts'

interface Fault {
  readonly name: string
  readonly slowMs: number
  /** By store. A store without an entry may have either verdict. */
  readonly expected: Readonly<Record<string, Verdict>>
}

const faults: readonly Fault[] = [
  // etcd's server and client each look for the end of the lease on a timer, and chance decides which is first.
  { name: 'cut', slowMs: 0, expected: { quorate: 'ok', redis: 'illegal' } },
  // Long enough for one renewal of etcd's lease, which comes every 20 s. Its client counts the lease from the late answer.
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
    // All at once, as most of the time is spent waiting for etcd's lease.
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
