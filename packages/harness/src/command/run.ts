// `quorate-harness run`: one run, and what it leaves in its directory.
import { createSeededRandom } from '@quorate/runtime'
import { rmSync } from 'node:fs'
import path from 'node:path'
import type { RealLab } from '../lab/real-lab.ts'
import { openLab } from '../lab/open-lab.ts'
import type { Workload } from '../workload/workload.ts'
import type { Nemesis } from '../nemesis/nemesis.ts'
import type { Store } from '../store/store.ts'
import { runTrial, type TrialEnd } from '../trial/trial.ts'
import type { TrialResult } from '../trial/result.ts'
import { writeResult } from '../trial/write-result.ts'
import { NotHereError, UsageError } from '../process/refusal.ts'

export interface RunRequest {
  readonly store: Store
  readonly workloads: readonly Workload[]
  readonly nemeses: readonly Nemesis[]
  readonly nodes: number
  readonly clients: number
  readonly lengthMs: number
  readonly seed: number
  /** The command that makes such a run again. */
  readonly repeat: string
  readonly recoveryMsMax: number
  /** Gets the results; the logs, disks and images are in `lab` below it, and are removed after a run that is `ok`. */
  readonly out: string
  readonly progress: (text: string) => void
}

export async function runOnce(request: RunRequest): Promise<TrialResult> {
  const { store, workloads, nemeses, out } = request
  for (const { name, needs = [] } of [...workloads, ...nemeses])
    for (const need of needs)
      if (!store.features.includes(need))
        throw new UsageError(`${store.name} has no ${need}, which ${name} needs`)
  const directory = path.join(out, 'lab')
  // What an earlier run has left there would be taken for this run's data.
  rmSync(directory, { recursive: true, force: true })
  const { result } = await runIn(directory, request)
  if (result.verdict === 'ok') rmSync(directory, { recursive: true, force: true })
  return result
}

async function runIn(directory: string, request: RunRequest): Promise<TrialEnd> {
  const { store, nemeses, nodes, seed, out } = request
  const needsImages = nemeses.some((nemesis) => nemesis.needsImages === true)
  await store.prepare?.()
  const lab = await openLab({ nodes, ports: store.ports, directory, needsImages })
  try {
    refuseObstacles(nemeses, lab)
    const end = await runTrial({ ...request, lab, random: createSeededRandom(seed) })
    writeResult(out, end)
    return end
  } finally {
    await lab.dispose()
  }
}

function refuseObstacles(nemeses: readonly Nemesis[], lab: RealLab): void {
  for (const nemesis of nemeses) {
    const obstacle = nemesis.obstacle?.(lab) ?? null
    if (obstacle !== null) throw new NotHereError(`${nemesis.name} is not possible here: ${obstacle}`)
  }
}
