// Runs one fault-injection trial: creates its test machines (the lab), prints the result, and writes the result and the HTML report to a
// directory.
import { createSeededRandom, messageOf } from '@quorate/runtime'
import { accessSync, constants, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { RealLab } from '../lab/real-lab.ts'
import { openLab, openPlainLab } from '../lab/open-lab.ts'
import {
  delayCountsOf,
  hasDelays,
  meanDelays,
  noDelays,
  PEER_PORT,
  type SteadyDelays,
} from '../lab/steady-delays.ts'
import { type Nemesis, unsupportedReasonOf } from '../../shared/nemesis/fault.ts'
import { UnsupportedEnvironmentError, HarnessUsageError } from '../../shared/os/errors.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { printResult } from '../trial/print-result.ts'
import type { Verdict } from '../trial/result.ts'
import { runTrial, type TrialOutput, type TrialPlan } from '../trial/trial.ts'
import { writeResult } from '../trial/write-result.ts'
import { report } from './report.ts'

export const EXIT_CODES: Readonly<Record<Verdict, number>> = { ok: 0, illegal: 1, failed: 1, unknown: 3 }

export interface RunRequest extends Omit<TrialPlan, 'lab' | 'random' | 'progress'> {
  readonly nodes: number
  readonly delays?: SteadyDelays
  /**
   * The absolute path of the output. Logs, disks and images are kept in its `lab` subdirectory, which is removed after an `ok` run. Default: a new
   * temporary directory.
   */
  readonly out: string | undefined
}

export async function runOnce(request: RunRequest): Promise<Verdict> {
  const { store, workloads, nemeses, seed } = request
  for (const { name, needs = [] } of [...workloads, ...nemeses])
    for (const need of needs)
      if (!store.features.includes(need))
        throw new HarnessUsageError(`${store.name} lacks the feature "${need}", which ${name} needs`)
  if (request.hasNearCaches === true && !store.features.includes('quorate'))
    throw new HarnessUsageError(`${store.name} has no near cache, which --near needs`)
  if ((request.delays?.roundTripMs ?? 0) > 0 && !store.ports.includes(PEER_PORT))
    throw new HarnessUsageError(
      `${store.name} has no port named ${PEER_PORT}, which --round-trip-delay needs`,
    )
  const out = makeOutputDirectory(request.out)
  progress(`${store.name}, seed ${seed}, results in ${out}`)
  const directory = path.join(out, 'lab')
  // Remove files from an earlier run, which would otherwise be mistaken for this run's data.
  rmSync(directory, { recursive: true, force: true })
  const end = await runIn(directory, request)
  writeResult(out, end)
  if (end.result.verdict === 'ok') rmSync(directory, { recursive: true, force: true })
  printResult(end)
  printLine(report(out))
  return end.result.verdict
}

function makeOutputDirectory(out: string | undefined): string {
  try {
    if (out === undefined) return mkdtempSync(path.join(tmpdir(), 'quorate-harness-'))
    mkdirSync(out, { recursive: true })
    accessSync(out, constants.W_OK)
    return out
  } catch (error) {
    throw new HarnessUsageError(
      `cannot write the results (${messageOf(error)}); choose a directory with --out`,
    )
  }
}

async function runIn(directory: string, request: RunRequest): Promise<TrialOutput> {
  const { store, nemeses, script, nodes, seed, delays = noDelays } = request
  const needs = { nodes, ports: store.ports, directory, delays }
  const needsImages = nemeses.some(({ abilities }) => abilities?.includes('own-disks'))
  await waitingUntil(`${store.name} is prepared`, store.prepare?.())
  // A script needs no network proxies: it only injects process faults, and proxies would distort its measurements.
  const lab = await (script === undefined ? openLab({ ...needs, needsImages }) : openPlainLab(needs))
  try {
    checkNemesesSupported(nemeses, lab)
    const output = await runTrial({ ...request, lab, random: createSeededRandom(seed), progress })
    if (hasDelays(delays)) printLine(describeDelays(lab))
    return output
  } finally {
    await waitingUntil('the nodes have exited', lab.dispose())
  }
}

function describeDelays({ machines }: RealLab): string {
  const { roundTripMs, syncMs } = meanDelays(delayCountsOf(machines))
  const [roundTrip, sync] = [roundTripMs, syncMs].map((ms) =>
    Number.isNaN(ms) ? 'none' : `${ms.toFixed(2)} ms`,
  )
  return `mean delay of a round trip: ${roundTrip}; of a sync: ${sync}`
}

function checkNemesesSupported(nemeses: readonly Nemesis[], lab: RealLab): void {
  for (const nemesis of nemeses) {
    const { nodesMin = 1 } = nemesis
    const blocker =
      lab.machines.length < nodesMin ? `it needs ${nodesMin} machines` : unsupportedReasonOf(nemesis, lab)
    if (blocker !== null) throw new UnsupportedEnvironmentError(`${nemesis.name} cannot run here: ${blocker}`)
  }
}
