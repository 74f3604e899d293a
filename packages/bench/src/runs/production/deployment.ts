// The servers of one system together with their load generator.
import type { Machine } from '@quorate/harness'
import type { Emulation } from '../machines/emulation.ts'
import type { Report, Step } from './clients.ts'
import type { Workload } from './workloads.ts'

export const MAX_BYTES: number = 512 * 2 ** 20

export interface Site {
  /** An empty directory. */
  readonly directory: string
  /** Absent on real cores. */
  readonly emulation: Emulation | undefined
  /** Registers a step that ends what has been started. The steps run in reverse order, also after a failed start. */
  readonly defer: (end: () => unknown) => void
}

export interface Deployment {
  readonly version: string
  readonly machines: readonly Machine[]
  readonly clientsPid: number | null
  /** Writes the popular keys, and starts a load that can run for at least `seconds`. */
  start(workload: Workload, seed: number, seconds: number): Promise<unknown>
  step(step: Step): Promise<Report>
  /** Only for Quorate: returns the number of shards that each node leads. */
  leaders?(): Promise<number[]>
  /** Only for Quorate, which needs long to warm up: deletes all keys, so that the same processes can serve another row. */
  clear?(): Promise<void>
}
