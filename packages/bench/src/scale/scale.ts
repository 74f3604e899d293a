// `--scale` measures the cost of more shards, more keys, idle shards, restarts and slot moves. Only one cluster runs at a time, and each
// run cycles through the sizes.
import path from 'node:path'
import { printLine, progress } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { LineRunner } from '../line-runner.ts'
import { startQuorate } from '../line-systems.ts'
import type { LoadSpec } from '../measurement.ts'
import { nameOf, sizeTable } from '../report/report.ts'
import type { Results, Size } from '../report/results.ts'
import { measureIdle } from './idle.ts'
import { measureMoves } from './move-slots.ts'
import { measureRestart } from './restart.ts'

/** Low concurrency exposes the cost per event loop turn, and high concurrency exposes the cost per operation. */
const loadSpecs: readonly LoadSpec[] = [
  { kind: 'write', outstanding: 256 },
  { kind: 'write', outstanding: 1_024 },
  { kind: 'read', outstanding: 256 },
]

export async function scale(given: BenchOptions, directory: string, results: Results): Promise<void> {
  const options = { ...given, loadSpecs }
  const { shards, keys } = options
  const byShards = options.scaleShards.map((count) => ({ shards: count, keys }))
  const byKeys = options.scaleKeys.map((count) => ({ shards, keys: count }))
  for (let run = 1; run <= options.runs; run++)
    for (const size of distinct([...byShards, ...byKeys])) {
      // Ten million keys take minutes to write, so they are measured only once.
      if (run > 1 && size.keys > KEYS_REPEATED_MAX) continue
      const place = path.join(directory, `${size.shards}-${size.keys}-${run}`)
      await measureSize({ ...options, ...size, profile: undefined }, place, run, results)
    }
  // A comparison table needs at least two sizes.
  for (const work of loadSpecs) {
    if (byShards.length > 1) printLine(`${sizeTable(results, work, byShards)}\n`)
    if (byKeys.length > 1) printLine(`${sizeTable(results, work, byKeys)}\n`)
  }
  if (options.idleShards > 0) await measureIdle(options, path.join(directory, 'idle'), results)
  if (options.restartKeys > 0) await measureRestart(options, path.join(directory, 'restart'), results)
  if (options.moveKeys > 0) await measureMoves(options, path.join(directory, 'moves'), results)
}

const KEYS_REPEATED_MAX = 1_000_000

async function measureSize(
  options: BenchOptions,
  directory: string,
  run: number,
  results: Results,
): Promise<void> {
  const { shards, keys } = options
  const runner = await LineRunner.start('quorate', await startQuorate(directory, options), directory, options)
  try {
    await runner.warmUp()
    for (const work of loadSpecs) {
      const measured = await runner.measure(work, run)
      results.addLoad(measured)
      progress(`${shards} shards, ${keys} keys, ${nameOf(work)}, run ${run}: ${measured.perSecond}/s`)
    }
  } finally {
    await runner.stop()
  }
}

function distinct(sizes: readonly Required<Size>[]): Required<Size>[] {
  return [...new Map(sizes.map((size) => [`${size.shards} ${size.keys}`, size])).values()]
}
