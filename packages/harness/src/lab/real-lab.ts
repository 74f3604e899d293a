// The machines of a test, and what lies between them.
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import type { Disk } from './disk.ts'
import { type Address, Machine } from './machine.ts'
import type { Network } from './network.ts'

export interface RealLab {
  readonly machines: readonly Machine[]
  readonly network: Network
  /** Removes everything that the lab has made outside of its directory. */
  dispose(): Promise<void>
}

export interface LabPlan {
  readonly nodes: number
  /** Names of the ports of each node. */
  readonly ports: readonly string[]
  readonly directory: string
  /** Makes the disk of a machine, below this path. */
  readonly openDisk: (path: string) => Disk
}

/** Where a machine is in the network. */
export interface Place {
  /** By the name of the port. */
  readonly addresses: Readonly<Record<string, Address>>
  /** What stands before each command, to run it there. */
  readonly prefix: readonly string[]
}

export const namesOf = (nodes: number): string[] => Array.from({ length: nodes }, (_, at) => `n${at + 1}`)

/** Puts a machine with a disk of its own at each place of the network. */
export function buildLab(plan: LabPlan, network: Network, places: ReadonlyMap<string, Place>): RealLab {
  const { directory, openDisk } = plan
  mkdirSync(directory, { recursive: true })
  const machines = [...places].map(([name, place]) => {
    const logFile = path.join(directory, `${name}.log`)
    return new Machine({ name, disk: openDisk(path.join(directory, name)), logFile, ...place })
  })
  return {
    machines,
    network,
    dispose: async () => {
      await Promise.all(machines.map((machine) => machine.kill()))
      for (const { disk } of machines) disk.dispose()
      await network.dispose()
    },
  }
}
