// `quorate-harness run`, and the older commands that are such runs.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { runInside } from '../lab/enter-namespaces.ts'
import { workloads } from '../workload/workloads.ts'
import { nemeses } from '../nemesis/nemeses.ts'
import type { Nemesis } from '../nemesis/nemesis.ts'
import { printLine, progress } from '../process/report.ts'
import type { Store } from '../store/store.ts'
import { stores } from '../store/stores.ts'
import { printResult } from '../trial/print-result.ts'
import type { Verdict } from '../trial/result.ts'
import { findParts } from './find-part.ts'
import { UsageError } from '../process/refusal.ts'
import { needPrograms } from './programs.ts'
import { repeatCommand } from './repeat.ts'
import { report } from './report.ts'
import { runOnce } from './run.ts'

const NODES = 3
const EXIT = { ok: 0, illegal: 1, failed: 1, unknown: 3 } as const

export interface RunFlags {
  readonly workload: string
  readonly nemesis: string
  readonly system: string
  /** Default: 3, or what the nemeses need. */
  readonly nodes?: number
  readonly clients: number
  readonly time: number
  readonly seed: number
  readonly recovery: number
  readonly out?: string | undefined
  readonly install: boolean
  /** A control is good if it ends like this: `illegal` where something has to be found. */
  readonly expected?: Verdict
  /** Taken instead of the one that `system` names. */
  readonly store?: Store
}

/** Runs once and prints the result. Resolves with the exit code: 0 ok, 1 a wrong result or a run that proves nothing, 3 not decided. */
export async function runCommand(flags: RunFlags): Promise<number> {
  const store = flags.store ?? (await findStore(flags.system))
  const out = flags.out ?? mkdtempSync(path.join(tmpdir(), 'quorate-harness-'))
  const loads = await findParts('workload', flags.workload, workloads)
  const faults = await findNemeses(flags.nemesis)
  needPrograms([store, ...faults], flags.install)
  const code = await runInside(['--seed', String(flags.seed), '--out', out], flags.install)
  if (code !== null) return code
  const nodes = flags.nodes ?? Math.max(NODES, ...faults.map(({ nodesMin = NODES }) => nodesMin))
  progress(`${store.name}, seed ${flags.seed}, results in ${out}`)
  const result = await runOnce({
    store,
    workloads: loads,
    nemeses: faults,
    nodes,
    clients: flags.clients,
    lengthMs: flags.time * 1_000,
    seed: flags.seed,
    repeat: repeatCommand({
      workload: flags.workload,
      nemesis: flags.nemesis,
      system: flags.system,
      nodes,
      clients: flags.clients,
      time: flags.time,
      seed: flags.seed,
      recovery: flags.recovery,
    }),
    recoveryMsMax: flags.recovery * 1_000,
    out,
    progress,
  })
  printResult(result)
  printLine(report(out))
  if (flags.expected === undefined) return EXIT[result.verdict]
  const isExpected = result.verdict === flags.expected
  printLine(
    isExpected ? `verdict of the control: ok, it is ${flags.expected}` : 'verdict of the control: blind',
  )
  return isExpected ? 0 : 1
}

async function findNemeses(list: string): Promise<readonly Nemesis[]> {
  if (list === 'none') return []
  return list === 'all' ? nemeses : findParts('nemesis', list, nemeses)
}

async function findStore(name: string): Promise<Store> {
  const [store, ...others] = await findParts('system', name, stores)
  if (store === undefined || others.length > 0) throw new UsageError('--system takes one system')
  return store
}
