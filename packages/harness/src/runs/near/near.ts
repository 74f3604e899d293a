// Measures near caches on real processes, and prints each figure beside its target (docs/guide/near-cache.md).
import { redisPackage } from '../../answers/redis-server.ts'
import { checkRun } from '../../command/check-run.ts'
import { amount, count, text } from '../../command/flags.ts'
import type { NamedRun } from '../../command/named-run.ts'
import { UsageError } from '../../process/refusal.ts'
import { printLine, progress } from '../../process/report.ts'
import { type Figure, formatFigures, missesOf } from './figure.ts'
import { measureGaps } from './gaps.ts'
import { measureReads } from './reads.ts'
import { type Sizes, Stage } from './stage.ts'
import { measureStalls } from './stalls.ts'
import { measureCounter, measureWrites } from './writes.ts'

const parts: Readonly<Record<string, (stage: Stage, sizes: Sizes) => Promise<Figure[]>>> = {
  reads: measureReads,
  writes: measureWrites,
  counter: measureCounter,
  stalls: measureStalls,
  gaps: measureGaps,
}

export const near: NamedRun = checkRun({
  name: 'near',
  about: 'near caches: speed of reads, cost for writers, stopped programs, gaps after a change of leader',
  flags: {
    only: text('which of the parts to measure', Object.keys(parts).join()),
    rounds: count('rounds of reads and gaps, and half the rounds of the counter; the median counts', 3),
    seconds: amount('how long a round of reads or of the counter lasts', 1),
    keys: count('remembered keys to write', 10_000),
    programs: count('clients that remember each key in the second measurement of writes', 100),
    writeSeconds: amount('ends a measurement of writes early, with fewer keys', 50),
  },
  packages: redisPackage,
  check: async ({ only, ...sizes }, directory) => {
    const wanted = only.split(',')
    const unknown = wanted.find((name) => !Object.hasOwn(parts, name))
    if (unknown !== undefined)
      throw new UsageError(`there is no part "${unknown}"; the parts are ${Object.keys(parts).join(', ')}`)
    const stage = new Stage(directory)
    const misses: string[] = []
    try {
      for (const [name, measure] of Object.entries(parts)) {
        if (!wanted.includes(name)) continue
        const startMs = performance.now()
        const figures = await measure(stage, sizes)
        progress(`${name} took ${((performance.now() - startMs) / 1000).toFixed(0)} s`)
        printLine(`${formatFigures(name, figures)}\n`)
        misses.push(...missesOf(figures))
      }
    } finally {
      await stage.end()
    }
    return misses
  },
})
