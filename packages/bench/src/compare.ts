// Compares Quorate with other systems or with another build. The systems take turns running the same workload, so that background load on
// the machine affects all of them equally.
import path from 'node:path'
import { hasDelays, missingPackages, ensurePackages, printLine, progress } from '@quorate/harness'
import type { BenchOptions } from './arguments.ts'
import { measureFailover } from './failover.ts'
import { LineRunner, taskOf } from './line-runner.ts'
import { starters } from './line-systems.ts'
import { usesRedisBenchmark } from './lines.ts'
import { ALONE_AFTER_MS } from './load/light-client.ts'
import { redisBenchmarkPackages } from './load/redis-benchmark.ts'
import type { SystemName, LoadSpec } from './measurement.ts'
import {
  aloneTable,
  baselineTable,
  delayTable,
  nameOf,
  serverTable,
  throughputTable,
} from './report/report.ts'
import type { Results } from './report/results.ts'
import { QuorateSystem } from './systems/quorate.ts'
import { hasValkey } from './systems/redis.ts'

const linesOf = (name: SystemName, loadSpecs: readonly LoadSpec[]): LoadSpec[] =>
  loadSpecs.filter(starters[name].runs ?? (() => true))

export async function compare(given: BenchOptions, directory: string, results: Results): Promise<void> {
  const options = withInstalledLines(given)
  const runners: LineRunner[] = []
  try {
    for (const name of options.systems) {
      const own = { ...options, loadSpecs: linesOf(name, options.loadSpecs) }
      // Quorate is started even if it has no workload, because the failover measurement needs it.
      if ((own.loadSpecs.length === 0 && name !== 'quorate') || !isInstalled(name, options.install)) continue
      const system = await starters[name].start(path.join(directory, name), own, name)
      runners.push(await LineRunner.start(name, system, directory, own))
      progress(
        `${name} ${system instanceof QuorateSystem ? `of ${system.build.directory}` : system.version} is ready`,
      )
    }
    for (const runner of runners) await runner.warmUp()
    for (const work of options.loadSpecs) {
      const running = runners.filter(({ name }) => linesOf(name, [work]).length > 0)
      await runInterleaved(running, work, options, results)
    }
    const quorate = runners.find(({ name }) => name === 'quorate')?.system
    if (quorate instanceof QuorateSystem) await measureFailover(quorate, options, results)
  } finally {
    await Promise.all(runners.map((runner) => runner.stop()))
  }
  printLine(throughputTable(results, options.loadSpecs, options.systems))
  if (hasDelays(options.delays)) printLine(`\n${delayTable(results, options)}`)
  if (options.systems.includes('quorate')) printLine(`\n${serverTable(results, options.loadSpecs)}`)
  if (options.against !== undefined) printLine(`\n${baselineTable(results, options.loadSpecs)}`)
  if (options.aloneToo) printLine(`\n${aloneTable(results, options.loadSpecs, options.systems)}`)
}

/** Every second run reverses the order of the systems, because each system is measured while the previous one is still cleaning up. */
async function runInterleaved(
  runners: readonly LineRunner[],
  work: LoadSpec,
  options: BenchOptions,
  results: Results,
): Promise<void> {
  const withLightClient = options.aloneToo ? [true, false] : [options.lightClient]
  const turns = runners.flatMap((runner) => withLightClient.map((lightClient) => ({ runner, lightClient })))
  /** The systems whose last run of this workload had no background reader (`lightClient`). */
  const alone = new Set<LineRunner>()
  for (let run = 1; run <= options.runs; run++)
    for (const { runner, lightClient } of run % 2 === 1 ? turns : turns.toReversed()) {
      if (lightClient) alone.delete(runner)
      else if (!alone.has(runner)) {
        await loadUntilAlone(runner, work, options)
        alone.add(runner)
      }
      const measured = await runner.measure(work, run, lightClient)
      results.addLoad(measured)
      progress(
        `${nameOf(work)}, run ${run}: ${runner.name}${lightClient ? '' : ' alone'} ${measured.perSecond}/s`,
      )
    }
}

/** Runs an unmeasured load on Quorate until its nodes no longer consider the clients of earlier loads active. */
async function loadUntilAlone(runner: LineRunner, work: LoadSpec, options: BenchOptions): Promise<void> {
  if (runner.system instanceof QuorateSystem)
    await runner.run({
      ...taskOf(work, 0, options),
      lightClient: false,
      warmMs: 0,
      measuredMs: ALONE_AFTER_MS,
    })
}

/** Drops the workloads that need `redis-benchmark` if it is not installed. */
function withInstalledLines(options: BenchOptions): BenchOptions {
  const { loadSpecs, install } = options
  if (!loadSpecs.some(usesRedisBenchmark) || hasPackages('redis-benchmark', redisBenchmarkPackages, install))
    return options
  return { ...options, loadSpecs: loadSpecs.filter((work) => !usesRedisBenchmark(work)) }
}

function isInstalled(name: SystemName, install: boolean): boolean {
  return name === 'valkey' ? hasValkey() : hasPackages(name, starters[name].packages ?? {}, install)
}

/** Installs missing packages only if `install` is set, because a benchmark should not modify its host. */
function hasPackages(name: string, packages: Readonly<Record<string, string>>, install: boolean): boolean {
  const needs = [{ name, packages }]
  if (install) ensurePackages(needs, true)
  const missing = missingPackages(needs)
  if (missing.length > 0)
    progress(`\nNO COMPARISON WITH ${name.toUpperCase()}: pass --system to install ${missing.join(', ')}\n`)
  return missing.length === 0
}
