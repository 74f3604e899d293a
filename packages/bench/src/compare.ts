// Measures Quorate beside other systems, or beside another build. They take turns under the same load, so that what else the
// computer does falls on all of them.
import path from 'node:path'
import { missingPackages, needPrograms, printLine, progress } from '@quorate/harness'
import type { BenchOptions } from './arguments.ts'
import { measureGaps } from './gaps.ts'
import type { SystemName } from './measurement.ts'
import { baselineTable, nameOf, serverTable, throughputTable } from './report/report.ts'
import type { Results } from './report/results.ts'
import { measure, settle, type System } from './system.ts'
import { startCeiling } from './systems/ceiling.ts'
import { etcdPackages, startEtcd } from './systems/etcd.ts'
import { QuorateSystem } from './systems/quorate.ts'
import { redisPackages, startRedis, startRedisBenchmark } from './systems/redis.ts'

interface Starter {
  /** Resolves when the servers run and have all keys. */
  readonly start: (directory: string, options: BenchOptions) => Promise<System>
  /** Debian packages, with a program or file of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
}

const starters: Record<SystemName, Starter> = {
  quorate: { start: (directory, options) => QuorateSystem.start(directory, options) },
  'quorate-even': { start: (directory, options) => QuorateSystem.start(directory, options, 'quorate-even') },
  'quorate-tls': { start: (directory, options) => QuorateSystem.start(directory, options, 'quorate-tls') },
  baseline: { start: (directory, options) => QuorateSystem.start(directory, options, 'baseline') },
  ceiling: { start: startCeiling },
  etcd: { start: startEtcd, packages: etcdPackages },
  redis: { start: startRedis, packages: redisPackages },
  'redis-benchmark': { start: startRedisBenchmark, packages: redisPackages },
}

export async function compare(options: BenchOptions, directory: string, results: Results): Promise<void> {
  const systems: System[] = []
  try {
    for (const name of options.systems.filter((one) => isInstalled(one, options.install))) {
      const system = await starters[name].start(path.join(directory, name), options)
      systems.push(system)
      progress(`${name} ${system.version} is ready`)
    }
    for (const system of systems) await settle(system, options)
    await takeTurns(systems, options, results)
    const quorate = systems.find(({ name }) => name === 'quorate')
    if (quorate instanceof QuorateSystem) await measureGaps(quorate.cluster, options, results)
  } finally {
    await Promise.all(systems.map((system) => system.stop()))
  }
  printLine(throughputTable(results, options.works, options.systems))
  if (options.systems.includes('quorate')) printLine(`\n${serverTable(results, options.works)}`)
  if (options.against !== undefined) printLine(`\n${baselineTable(results, options.works)}`)
}

/** Every second run goes through the systems backwards, as a system is measured while the one before it still tidies up. */
async function takeTurns(systems: readonly System[], options: BenchOptions, results: Results): Promise<void> {
  for (const work of options.works)
    for (let run = 1; run <= options.runs; run++)
      for (const system of run % 2 === 1 ? systems : systems.toReversed()) {
        const measured = await measure(system, work, run, options)
        results.addLoad(measured)
        progress(`${nameOf(work)}, run ${run}: ${system.name} ${measured.perSecond}/s`)
      }
}

/** Installs packages only on request, as a benchmark does not change the computer that it runs on. */
function isInstalled(name: SystemName, install: boolean): boolean {
  const needs = [{ name, ...starters[name] }]
  if (install) needPrograms(needs, true)
  const missing = missingPackages(needs)
  if (missing.length > 0)
    progress(`\nNO COMPARISON WITH ${name.toUpperCase()}: --system installs ${missing.join(', ')}\n`)
  return missing.length === 0
}
