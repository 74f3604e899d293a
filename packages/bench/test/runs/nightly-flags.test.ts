// The nightly tier starts the benchmarks, so this test notices sooner that a run or a flag has changed.
import { addNamedRuns } from '@quorate/harness'
import { Command } from 'commander'
import { expect, test } from 'vitest'
import { benchmarkJobs } from '../../../harness/src/shared/nightly/jobs.ts'
import { namedRuns } from '../../src/runs/runs.ts'

test('the nightly tier starts each benchmark once, with arguments that it accepts', async () => {
  const started: string[] = []
  const command = new Command().exitOverride()
  for (const named of namedRuns) {
    const run = (): Promise<number> => {
      started.push(named.name)
      return Promise.resolve(0)
    }
    addNamedRuns(command, [{ ...named, run }])
  }
  for (const { args } of benchmarkJobs) await command.parseAsync(args.slice(1), { from: 'user' })
  expect(started.toSorted()).toEqual(namedRuns.map(({ name }) => name).toSorted())
})
