// A machine of a test: a place for one node of a store, with a disk and a network that can be hurt.
import { existsSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type Launch, RestartableProcess } from '../process/restartable-process.ts'
import type { Disk } from './disk.ts'

/** The addresses of a port, both as host:port. */
export interface Address {
  /** Where the node listens, and where clients reach it. */
  readonly listen: string
  /** Where other machines reach it: what the node has to tell them. */
  readonly advertise: string
}

/** What runs the node of a store: the program itself, as signals reach only this process. A script ends with `exec`. */
export interface Command {
  readonly program: string
  readonly arguments: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** What runs beside it on the same machine, and starts, stands still and ends with it. */
  readonly beside?: Command
  /** Lines of files that the program finds on its disk: its configuration. It may change them. */
  readonly files?: Readonly<Record<string, readonly string[]>>
}

export interface MachineSpec {
  readonly name: string
  readonly disk: Disk
  readonly logFile: string
  /** By the name of the port. */
  readonly addresses: Readonly<Record<string, Address>>
  /** What stands before each command, to run it on this machine. */
  readonly prefix: readonly string[]
}

export class Machine extends RestartableProcess {
  readonly disk: Disk
  /** Added to the environment at each start. Faults of clocks and libraries set it. */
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

  /** Sets what `start` runs. */
  install(command: Command): void {
    this.#command = command
  }

  override start(): void {
    for (const [name, lines] of Object.entries(this.#command?.files ?? {})) {
      const file = path.join(this.disk.directory, name)
      // A power loss may leave an empty one.
      if (!existsSync(file) || statSync(file).size === 0) writeFileSync(file, `${lines.join('\n')}\n`)
    }
    super.start()
  }

  /** Returns the finding that the node has ended though no fault made it. */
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
