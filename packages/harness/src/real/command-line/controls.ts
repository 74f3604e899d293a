// `quorate-harness controls` tests that the harness can detect bugs: a correct store must pass, and each faulty store must fail.
import { tmpdir } from 'node:os'
import path from 'node:path'
import { nemeses } from '../../shared/nemesis/nemeses.ts'
import { printLine } from '../../shared/command-line/output.ts'
import { formatTable } from '../../shared/command-line/table.ts'
import { stores } from '../store/stores.ts'
import type { Verdict } from '../trial/result.ts'
import { childRun } from './child-run.ts'
import { count, duration, installFlag, location, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { ensurePackages } from '../../shared/os/debian-package.ts'

interface Control {
  readonly system: string
  readonly workload: string
  readonly nemesis: string
  readonly expected: Verdict
}

const expectations: readonly Control[] = [
  { system: 'etcd', workload: 'register', nemesis: 'crash,pause,partition', expected: 'ok' },
  { system: 'etcd', workload: 'cas', nemesis: 'crash,pause,partition', expected: 'ok' },
  { system: 'redis', workload: 'register', nemesis: 'crash', expected: 'illegal' },
  { system: 'redis', workload: 'register', nemesis: 'partition', expected: 'illegal' },
  { system: 'quorate-unsynced', workload: 'register', nemesis: 'power-loss', expected: 'illegal' },
  { system: 'quorate-stale', workload: 'readers', nemesis: 'partition', expected: 'illegal' },
]

/** Faults are chosen at random, so it may take several runs to expose a store's bug. */
const RUNS_MAX = 5

const flags = {
  out: location(
    'output directory, with a report for each run',
    path.join(tmpdir(), 'quorate-harness-controls'),
  ),
  time: duration('s', count('duration of each run in seconds', 30, 5, 86_400)),
  install: installFlag,
}

export const controls: NamedRun = {
  name: 'controls',
  about: 'test the harness itself: etcd must pass, and stores with known bugs must fail',
  flags,
  run: runControls,
}

async function runControls(request: Values<typeof flags>): Promise<number> {
  ensurePackages([...stores, ...nemeses], request.install)
  const rows: string[][] = []
  let isGood = true
  for (const control of expectations) {
    const { system, workload, nemesis, expected } = control
    const { found, runs, page } = await runControl(control, request)
    isGood &&= found === expected
    rows.push([system, workload, nemesis, expected, found, String(runs), page])
  }
  printLine(formatTable(['system', 'workload', 'faults', 'expected', 'found', 'runs', 'page'], rows))
  printLine(
    isGood
      ? 'verdict: ok, every store got the expected verdict'
      : 'verdict: failed, a store got an unexpected verdict',
  )
  return isGood ? 0 : 1
}

/** Reruns a faulty store with new seeds until its bug is detected. A correct store gets a single run, which must pass. */
async function runControl(
  { expected, ...runFlags }: Control,
  { out, time }: Values<typeof flags>,
): Promise<{ readonly found: string; readonly runs: number; readonly page: string }> {
  const max = expected === 'ok' ? 1 : RUNS_MAX
  for (let seed = 1; ; seed += 1) {
    const name = [...Object.values(runFlags), seed].join('+').replaceAll(',', '-')
    const directory = path.join(out, name)
    const result = await childRun(directory, { ...runFlags, time, seed })
    const found = result?.verdict ?? 'did not finish'
    if (found === expected || seed === max)
      return { found, runs: seed, page: path.join(directory, 'index.html') }
  }
}
