// Counts who died at which step of a move of slots, whatever ended the process.
import { type MoveRole, moveRoles, type MoveStep, moveSteps, movesInFlight } from './moves-in-flight.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** How many leaders died, by step and role: `frozen source`. */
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

  /** To be called right before the process of the machine ends. */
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
