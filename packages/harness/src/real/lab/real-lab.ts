// The lab of real processes: machines on this system, and the network between them.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { abilities, type Ability } from '../../shared/lab/abilities.ts'
import type { Disk } from '../../shared/lab/disk.ts'
import type { ClockSkew, Lab } from '../../shared/lab/lab.ts'
import { type Address, Machine, machineNamed } from '../../shared/lab/machine.ts'
import type { FaultHandle, Network } from '../../shared/lab/network.ts'
import { skewClock } from './real-clock.ts'
import { losePower, RealDisks } from './real-disks.ts'
import { logFileOf, type SteadyDelays } from './steady-delays.ts'

const STOPPED_POLL_MS = 5

export interface LabSpec {
  readonly nodes: number
  /** Names of the ports of each node. */
  readonly ports: readonly string[]
  readonly directory: string
  /** Default: none. */
  readonly delays?: SteadyDelays | undefined
  /** Creates a machine's disk under the given path. */
  readonly openDisk: (path: string) => Disk
}

/** A machine's location in the network. */
export interface NetworkHost {
  /** Keyed by port name. */
  readonly addresses: Readonly<Record<string, Address>>
  /** The command prefix that runs a command on this host. */
  readonly prefix: readonly string[]
}

export const namesOf = (nodes: number): string[] => Array.from({ length: nodes }, (_, at) => `n${at + 1}`)

export class RealLab implements Lab {
  readonly kind = 'real'
  readonly machines: readonly Machine[]
  readonly network: Network
  readonly disks: RealDisks
  readonly #clientPort: string

  /** Creates a machine with its own disk for each host of the network. */
  constructor(
    { directory, openDisk, ports }: LabSpec,
    network: Network,
    hosts: ReadonlyMap<string, NetworkHost>,
  ) {
    mkdirSync(directory, { recursive: true })
    this.machines = [...hosts].map(([name, host]) => {
      const logFile = logFileOf(directory, name)
      return new Machine({ name, disk: openDisk(path.join(directory, name)), logFile, ...host })
    })
    this.network = network
    this.disks = new RealDisks(this.machines)
    this.#clientPort = ports[0] ?? ''
  }

  lacks(ability: Ability): string | null {
    const disks = this.machines.map(({ disk }) => disk)
    return abilities[ability].real(this.network, disks)
  }

  nowMs(): number {
    return performance.now()
  }

  sleep(ms: number): Promise<void> {
    return sleep(ms)
  }

  start(node: string): void {
    const machine = machineNamed(this.machines, node)
    if (!machine.running) machine.start()
  }

  async kill(node: string, how?: { readonly power: boolean }): Promise<FaultHandle> {
    const machine = machineNamed(this.machines, node)
    const { pid } = machine
    if (!(await machine.kill())) throw machine.unexpectedExitError()
    const isGone = (): string | null => (machine.running ? null : `process ${pid} is gone`)
    return { evidence: how?.power === true ? await losePower(machine) : isGone, end: () => this.start(node) }
  }

  async pause(node: string): Promise<FaultHandle> {
    const machine = machineNamed(this.machines, node)
    const { pid } = machine
    machine.signal('SIGSTOP')
    while (!isStopped(pid) && machine.running) await sleep(STOPPED_POLL_MS)
    const sinceMs = performance.now()
    return {
      evidence: () =>
        machine.pid === pid && isStopped(pid)
          ? `was stopped for ${((performance.now() - sinceMs) / 1_000).toFixed(1)} s`
          : null,
      end: () => machine.signal('SIGCONT'),
    }
  }

  skewClock(node: string, skew: ClockSkew): FaultHandle {
    return skewClock(machineNamed(this.machines, node), this.#clientPort, skew)
  }

  /** Removes everything that the lab has made outside of its directory. */
  async dispose(): Promise<void> {
    await Promise.all(this.machines.map((machine) => machine.kill()))
    for (const { disk } of this.machines) disk.dispose()
    await this.network.dispose()
  }
}

/** Returns true while the process is stopped by a signal. */
export function isStopped(pid: number | null): boolean {
  if (pid === null) return false
  if (process.platform !== 'linux')
    return spawnSync('ps', ['-o', 'state=', '-p', String(pid)], { encoding: 'utf8' }).stdout.startsWith('T')
  try {
    // The state follows the last closing parenthesis, because the program name may contain spaces and parentheses (proc_pid_stat(5)).
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.startsWith('T') === true
  } catch {
    return false
  }
}
