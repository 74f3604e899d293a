// `quorate-harness matrix` executes many runs in sequence, each in its own process and directory. If restarted, it resumes where it
// stopped.
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { workloads } from '../../shared/workload/workloads.ts'
import { nemeses } from '../../shared/nemesis/nemeses.ts'
import { formatMatrix, type MatrixRow } from '../report/matrix-report.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { printLine } from '../../shared/command-line/output.ts'
import { quorateStore } from '../store/quorate.ts'
import { percentile } from '../trial/percentile.ts'
import { recoveriesOf, type TrialResult } from '../trial/result.ts'
import { readResult } from '../trial/write-result.ts'
import { type Cell, planCells } from './cells.ts'
import { childRun } from './child-run.ts'
import {
  count,
  duration,
  installFlag,
  location,
  optional,
  text,
  type Values,
} from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { ensurePackages } from '../../shared/os/debian-package.ts'

const flags = {
  out: location('output directory', path.join(tmpdir(), 'quorate-harness-matrix')),
  time: duration('s', count('duration of each run in seconds', 30, 5, 86_400)),
  only: optional(text('select only the runs whose workload or nemesis has this name')),
  install: installFlag,
}

export const matrix: NamedRun = {
  name: 'matrix',
  about:
    'run each workload under two nemeses and each nemesis with two workloads; skips runs that passed before',
  flags,
  run: async ({ out, time, only, install }: Values<typeof flags>) => {
    const cells = planCells(names(onRealProcesses), names(nemeses)).filter(
      ({ workload, nemesis }) => only === undefined || workload === only || nemesis === only,
    )
    if (cells.length === 0) throw new HarnessUsageError(`no workload or nemesis is named ${only}`)
    ensurePackages(nemeses, install)
    return (await runMatrix(cells, out, time)) ? 0 : 1
  },
}

const { features } = quorateStore()
const onRealProcesses = workloads.filter(({ needs = [] }) => needs.every((need) => features.includes(need)))

const names = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name)

/** Returns true if all cells are `ok`. Cells that were `ok` before are not run again. */
async function runMatrix(cells: readonly Cell[], out: string, time: number): Promise<boolean> {
  const rows: MatrixRow[] = []
  for (const cell of cells) {
    const name = `${cell.workload}+${cell.nemesis}`.replaceAll(/[^\w+,.-]/g, '_')
    const directory = path.join(out, name)
    const before = readResult(directory)
    const result = before?.verdict === 'ok' ? before : await childRun(directory, { ...cell, time })
    rows.push({ ...cell, directory: name, result })
    printLine(describeRow(cell, result, before === result))
    writeFileSync(path.join(out, 'index.html'), formatMatrix(rows, cells.length))
  }
  const good = rows.filter(({ result }) => result?.verdict === 'ok').length
  const recoveries = rows.flatMap(({ result }) => recoveriesOf(result?.faults ?? []))
  printLine(
    `${rows.length} runs, ${good} ok; ${recoveries.length} recoveries, median ${percentile(recoveries, 0.5).toFixed(0)} ms, ` +
      `p99 ${percentile(recoveries, 0.99).toFixed(0)} ms`,
  )
  printLine(path.join(out, 'index.html'))
  return good === rows.length
}

function describeRow({ workload, nemesis }: Cell, result: TrialResult | null, isOld: boolean): string {
  const name = `${workload} + ${nemesis}`.padEnd(34)
  if (result === null) return `${name} did not finish`
  const { verdict, counts, faults, findings } = result
  const longest = Math.max(0, ...recoveriesOf(faults))
  const stats = `${counts.ok} ok, ${counts.fail} failed, ${counts.info} unknown; ${faults.length} faults, recovery up to ${longest.toFixed(0)} ms`
  const reason = findings[0] === undefined ? '' : `: ${findings[0].message}`
  return `${name} ${verdict}${reason}; ${stats}${isOld ? ' (earlier result)' : ''}`
}
