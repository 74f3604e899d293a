// Counts which leaders died at each step of a slot move, regardless of the cause.
import { type MoveRole, moveRoles, type MoveStep, moveSteps, movesInFlight } from './moves-in-flight.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** The number of leaders that died, keyed by step and role, such as `frozen source`. */
export type CrashPointCounts = Readonly<Record<string, number>>

export class CrashPoints {
  readonly #cluster: SimulatedCluster
  readonly #counts: Record<string, number> = {}

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  get counts(): CrashPointCounts {
    return this.#counts
  }

  /** Must be called just before the machine's process exits. */
  dying(machine: string): void {
    const points = new Set<string>()
    for (const { leaders, steps } of movesInFlight(this.#cluster))
      for (const role of moveRoles)
        if (leaders[role] === machine) for (const step of steps) points.add(nameOf(step, role))
    for (const point of points) this.#counts[point] = (this.#counts[point] ?? 0) + 1
  }
}

/** Returns the lines of a table with a row for each step of a move and a column for each role. */
export function crashPointTable(runs: readonly CrashPointCounts[]): string[] {
  const count = (step: MoveStep, role: MoveRole): number =>
    runs.reduce((sum, counts) => sum + (counts[nameOf(step, role)] ?? 0), 0)
  return [
    'leaders that died while slots moved, by the step that a move had reached:',
    row('', moveRoles),
    ...moveSteps.map((step) =>
      row(
        step,
        moveRoles.map((role) => count(step, role)),
      ),
    ),
  ]
}

const row = (name: string, cells: readonly unknown[]): string =>
  `${name.padEnd(10)}${cells.map((cell) => String(cell).padStart(8)).join('')}`

const nameOf = (step: MoveStep, role: MoveRole): string => `${step} ${role}`
