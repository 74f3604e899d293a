import { printLine } from '../../shared/command-line/output.ts'
import { countErrors } from '../../shared/history/history.ts'
import { describeLinearizability } from './linearizability.ts'
import { describeUnchecked } from '../../shared/check/unchecked.ts'
import { isProved, recoveriesOf } from './result.ts'
import type { TrialOutput } from './trial.ts'

const FINDINGS_SHOWN = 10
const OPERATIONS_SHOWN = 12

/** Prints a human-readable result, with the verdict on the last line. */
export function printResult({ result, history }: TrialOutput): void {
  const { verdict, counts, rates, faults, near, tally = {}, findings } = result
  printLine(`operations ok ${counts.ok}, failed ${counts.fail}, unknown ${counts.info}`)
  for (const [error, count] of countErrors(history)) printLine(`  ${error} ${count}`)
  printLine(
    `operations/s before ${rates.before.toFixed(0)}, during ${rates.during.toFixed(0)}, after ${rates.after.toFixed(0)}`,
  )
  for (const nemesis of new Set(faults.map((fault) => fault.nemesis))) {
    const own = faults.filter((fault) => fault.nemesis === nemesis)
    const recoveries = recoveriesOf(own)
    const longest =
      recoveries.length === 0 ? '' : `, recovered within ${Math.max(...recoveries).toFixed(0)} ms`
    printLine(`${nemesis}: ${own.length} faults, ${own.filter(isProved).length} proved${longest}`)
  }
  if (near !== undefined) {
    const { fromMemory, lease, gateWaits } = near
    printLine(
      `near caches: ${fromMemory} of ${lease} lease reads from memory, ${gateWaits} answers waited for an invalidation`,
    )
    for (const [kind, count] of Object.entries(near.faults)) printLine(`${kind}: ${count} faults proved`)
  }
  for (const [name, count] of Object.entries(tally)) printLine(`${name} ${count}`)
  for (const { by, message, operations } of findings.slice(0, FINDINGS_SHOWN)) {
    printLine(`${by}: ${message}`)
    for (const operation of operations.slice(0, OPERATIONS_SHOWN)) printLine(`  ${operation}`)
  }
  if (findings.length > FINDINGS_SHOWN) printLine(`... and ${findings.length - FINDINGS_SHOWN} more`)
  for (const line of [describeLinearizability(result, history), describeUnchecked(result)])
    if (line !== null) printLine(line)
  printLine(`verdict: ${verdict}`)
}
