// Injects disk faults on simulated machines, and collects evidence that they took effect.
import { type BoundaryHook, DiskError } from '@quorate/runtime'
import type { BitRot, DiskFailure, Disks } from '../../shared/lab/lab.ts'
import type { FaultHandle } from '../../shared/lab/network.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** After a disk failure, the process must halt within this time once its in-flight syncs have completed. */
const HALT_BUDGET_MS = 1_000
const SPACE_POLL_MS = 100

export class VirtualDisks implements Disks {
  readonly #cluster: SimulatedCluster

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  /** Slows down the disk's syncs, and also every batch of the state store. */
  async slow(node: string, msMax: number): Promise<FaultHandle> {
    const machine = this.#cluster.machine(node)
    machine.setDiskLatency(msMax / 4, msMax)
    const before = machine.syncs
    return {
      evidence: () => (machine.syncs > before ? `${machine.syncs - before} syncs were slow` : null),
      end: () => machine.setDiskLatency(),
    }
  }

  /** `end` does not restart the node, because the machine's simulated supervisor does. */
  async fail(node: string, { operation, store, nth }: DiskFailure): Promise<FaultHandle | null> {
    const { world } = this.#cluster
    const machine = this.#cluster.machine(node)
    const { process } = machine
    if (!process.alive) return null
    let left = nth
    const hook: BoundaryHook = (happening, path) => {
      if (happening !== operation || machine.process !== process) return
      left -= 1
      if (left > 0) return
      machine.hooks.delete(hook)
      world.note(node, `EIO at ${operation} ${path}`)
      world.process.schedule(HALT_BUDGET_MS + machine.slowestSyncMs, 'must-have-halted', () => {
        if (process.alive && !process.paused)
          world.fail(`${node} kept running after EIO at ${operation} ${path}`)
      })
      throw new DiskError('EIO', `${operation} ${path}: injected EIO`)
    }
    if (store) machine.failStoreWrite(nth)
    else machine.hooks.add(hook)
    return {
      evidence: () => (machine.haltsByDisk.has(process) ? 'the node has halted' : null),
      end: () => {
        machine.hooks.delete(hook)
        machine.failStoreWrite(0)
      },
    }
  }

  async fill(node: string, freeBytes: number): Promise<FaultHandle> {
    const machine = this.#cluster.machine(node)
    const { process, disk } = machine
    disk.capacityBytes = disk.usedBytes + freeBytes
    let isOver = false
    let isNoticed = false
    const poll = (): void => {
      if (isOver) return
      isNoticed ||= machine.status()?.lowOnSpace === true || machine.haltsByDisk.has(process)
      this.#cluster.world.process.schedule(SPACE_POLL_MS, 'space', poll)
    }
    poll()
    return {
      evidence: () => (isNoticed ? 'the node ran low on disk space' : null),
      end: () => {
        isOver = true
        disk.capacityBytes = Number.MAX_SAFE_INTEGER
      },
    }
  }

  get damaged(): string | null {
    return this.#cluster.machines.find(({ damaged }) => damaged)?.name ?? null
  }

  /** At most one machine per run may be damaged, so that every group keeps an intact majority. */
  bearsLossOf(node: string): boolean {
    const isOnly = (this.damaged ?? node) === node
    return isOnly && this.#cluster.machine(node).running && this.#cluster.bearsLossOf(node)
  }

  wipe(node: string): string {
    const machine = this.#cluster.machine(node)
    machine.damaged = true
    machine.wipe()
    return 'the directory is gone'
  }

  flipBits(node: string, { store, flips, random }: BitRot): FaultHandle {
    const machine = this.#cluster.machine(node)
    machine.damaged = true
    for (let flip = 0; flip < flips; flip++)
      this.#cluster.world.note(node, store ? machine.corruptStore(random) : machine.corruptLog(random))
    return {
      evidence: () => {
        if (machine.refused) return 'the node refuses to start'
        const isQuarantined = machine.status()?.shards.some(({ state }) => state === 'condemned')
        return isQuarantined === true ? 'a replica is quarantined' : null
      },
      end: () => this.#cluster.restartNode(node),
    }
  }
}
