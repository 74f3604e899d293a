// Runs random programs whose entries go through a backup or an export, and demands that the model allows their results (README.md).
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { printRun } from './print-program.ts'
import type { Program } from './program.ts'
import { RoundTrips } from './round-trip.ts'
import { disagreementOf } from './search.ts'
import { tripExamples, tripPrograms } from './trip-programs.ts'

/** A program with a round trip takes several times as long as one without. */
const PROGRAMS = Math.ceil(Number(process.env['MODEL_PROGRAMS'] ?? 300) / 10)
/** Every backup reads the state of all earlier programs' tags. */
const PROGRAMS_PER_CLUSTER = 100

test(
  'after a round trip, every call answers as before, apart from what the summary counts as left out',
  async () => {
    using directory = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-trips-'))
    let trips: RoundTrips | null = null
    const property = fc.asyncProperty(tripPrograms, async (program) => {
      if (trips === null || trips.home.programs >= PROGRAMS_PER_CLUSTER)
        trips = await RoundTrips.start(propertySeed(1), directory.path)
      const used = trips
      // A program that throws or hangs may leave work behind.
      trips = null
      await used.alignClocks()
      const record = await used.home.run(program, used)
      expect([used.home, used.other].flatMap(({ near }) => near.world.violations)).toEqual([])
      if (record.hung === undefined) trips = used
      const disagreement = record.hung
        ? { call: record.hung, problem: 'the call never ends' }
        : disagreementOf(record.calls)
      if (disagreement !== null)
        throw new Error(`\n${printRun(record, program.hasNearCache, disagreement)}\n`)
    })
    const examples = tripExamples.map((program): [Program] => [program])
    await fc.assert(property, { numRuns: PROGRAMS, examples, unbiased: true, seed: propertySeed(1) })
  },
  Math.max(360_000, 1_000 * PROGRAMS),
)
