// Beside the steps of a script, kills a node again and again, and starts it again at once: a random one, or one that has a part in what
// goes on.
import type { Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../lab/machine.ts'
import { printLine } from '../process/report.ts'
import type { ScriptSteps } from '../trial/script.ts'

export interface Victim {
  readonly node: string
  /** Its part in what goes on, as the count of kills names it. */
  readonly role: string
}

export interface VictimSelector {
  /** Resolves with the node that is to die next; null if any will do. */
  next(): Promise<Victim | null>
}

export class RandomKills {
  readonly #machines: readonly Machine[]
  readonly #steps: ScriptSteps
  readonly #random: Random
  /** How many nodes were killed, by their part. */
  readonly #killed = new Map<string, number>()
  /** Machines that the script itself is killing. */
  readonly #spared = new Set<Machine>()
  readonly #ended: Promise<void>
  /** The last kill, until its node is started again. */
  #restarted: Promise<void> = Promise.resolve()
  #isStopped = false

  /** Begins at once. `everyMs` 0: kills nobody. */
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

  /** Kills a node for the script. It stays down until the script starts it. */
  async killNow(machine: Machine): Promise<void> {
    this.#spared.add(machine)
    await this.#restarted
    await machine.kill()
    this.#spared.delete(machine)
  }

  /** Ends the kills, and prints how many there were. */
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

async function restart(machine: Machine): Promise<string> {
  const { pid } = machine
  await machine.kill()
  machine.start()
  return `process ${pid} is gone`
}
