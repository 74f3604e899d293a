// A test machine, which hosts one node of a store and has a disk and a network into which faults can be injected.
import { existsSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type Launch, RestartableProcess } from '../os/restartable-process.ts'
import type { Disk } from './disk.ts'

/** The addresses of a port, both as host:port. */
export interface Address {
  /** The address on which the node listens, and to which clients connect. */
  readonly listen: string
  /** The address that the node must advertise to other machines. */
  readonly advertise: string
}

/** The command that runs a store's node. Signals only reach this process, so a wrapper script must end with `exec`. */
export interface Command {
  readonly program: string
  readonly arguments: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** A sidecar process on the same machine, which is started, paused and killed together with the node. */
  readonly beside?: Command
  /** Configuration files to create on the machine's disk, as lines by file name. The program may modify them. */
  readonly files?: Readonly<Record<string, readonly string[]>>
}

export interface MachineSpec {
  readonly name: string
  readonly disk: Disk
  readonly logFile: string
  /** Keyed by port name. */
  readonly addresses: Readonly<Record<string, Address>>
  /** The command prefix that runs a command on this machine. */
  readonly prefix: readonly string[]
}

export class Machine extends RestartableProcess {
  readonly disk: Disk
  /** Extra environment variables for each start, set by clock faults and preloaded libraries. */
  readonly environment: Map<string, string> = new Map()
  readonly #plan: MachineSpec
  #command: Command | null = null

  constructor(plan: MachineSpec) {
    super(plan.name, plan.logFile)
    this.#plan = plan
    this.disk = plan.disk
  }

  address(port: string): Address {
    const address = this.#plan.addresses[port]
    if (address === undefined) throw new Error(`${this.name} has no port ${port}`)
    return address
  }

  /** Sets the command that `start` runs. */
  install(command: Command): void {
    this.#command = command
  }

  override start(): void {
    for (const [name, lines] of Object.entries(this.#command?.files ?? {})) {
      const file = path.join(this.disk.directory, name)
      // An empty file is rewritten too, because a power loss may have discarded its contents.
      if (!existsSync(file) || statSync(file).size === 0) writeFileSync(file, `${lines.join('\n')}\n`)
    }
    super.start()
  }

  /** Returns the error to report when the node has exited although no fault stopped it. */
  unexpectedExitError(): Error {
    return new Error(`${this.name} exited unexpectedly:\n${this.logTail()}`)
  }

  protected launches(): readonly Launch[] {
    const command = this.#command
    if (command === null) throw new Error(`nothing is installed on ${this.name}`)
    return [command, ...(command.beside === undefined ? [] : [command.beside])].map((one) => {
      const [program = '', ...rest] = [...this.#plan.prefix, one.program, ...one.arguments]
      const environment = { ...one.environment, ...Object.fromEntries(this.environment) }
      return { program, arguments: rest, environment, directory: this.disk.directory }
    })
  }
}

export function machineNamed(machines: readonly Machine[], name: string): Machine {
  const found = machines.find((machine) => machine.name === name)
  if (found === undefined) throw new Error(`unknown machine ${name}`)
  return found
}
