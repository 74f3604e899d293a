// Periodically kills and immediately restarts a node while a script runs. The victim is either random or has a role in the current step.
import type { Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../../shared/lab/machine.ts'
import { printLine } from '../../shared/command-line/output.ts'
import type { ScriptSteps } from '../trial/script.ts'

export interface Victim {
  readonly node: string
  /** The node's role in the current step, used as a label in the kill counts. */
  readonly role: string
}

export interface VictimSelector {
  /** Resolves with the next node to kill, or with null to kill a random node. */
  next(): Promise<Victim | null>
}

export class RandomKills {
  readonly #machines: readonly Machine[]
  readonly #steps: ScriptSteps
  readonly #random: Random
  /** The number of kills, by the victim's role. */
  readonly #killed = new Map<string, number>()
  /** Machines that the script itself is killing. */
  readonly #spared = new Set<Machine>()
  readonly #ended: Promise<void>
  /** Resolves once the most recently killed node has been restarted. */
  #restarted: Promise<void> = Promise.resolve()
  #isStopped = false

  /** Starts the kill loop immediately, unless `everyMs` is 0. */
  constructor(
    machines: readonly Machine[],
    steps: ScriptSteps,
    random: Random,
    everyMs: number,
    victims?: VictimSelector,
  ) {
    this.#machines = machines
    this.#steps = steps
    this.#random = random
    this.#ended = everyMs > 0 ? this.#run(everyMs, victims) : Promise.resolve()
  }

  /** Kills a node on behalf of the script. The node stays down until the script restarts it. */
  async killNow(machine: Machine): Promise<void> {
    this.#spared.add(machine)
    await this.#restarted
    await machine.kill()
    this.#spared.delete(machine)
  }

  /** Stops the kill loop, and prints the number of kills. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#ended
    const total = [...this.#killed.values()].reduce((sum, times) => sum + times, 0)
    const counts = [...this.#killed].map(([role, times]) => `${role} ${times}`)
    printLine(total === 0 ? '0 kills' : `${total} kills (${counts.join(', ')})`)
  }

  async #run(everyMs: number, victims: VictimSelector | undefined): Promise<void> {
    while (!this.#isStopped) {
      await sleep(everyMs)
      const chosen = await victims?.next()
      const living = this.#machines.filter((machine) => machine.running && !this.#spared.has(machine))
      const machine =
        living.find(({ name }) => name === chosen?.node) ??
        living[Math.floor(this.#random.next() * living.length)]
      if (this.#isStopped || machine === undefined) continue
      const role = chosen?.node === machine.name ? chosen.role : 'others'
      this.#killed.set(role, (this.#killed.get(role) ?? 0) + 1)
      this.#restarted = this.#steps.injectFault('crash', `${machine.name} is killed`, machine, () =>
        restart(machine),
      )
      await this.#restarted
    }
  }
}

/** Kills a node and starts it again. Resolves with the proof of the kill. */
export async function restart(machine: Machine): Promise<string> {
  const { pid } = machine
  await machine.kill()
  machine.start()
  return `process ${pid} is gone`
}
