// Manages the node processes of `quorate dev`. The dashboard can kill and restart a node. `dev` exits when all nodes have exited, unless
// a node killed from the page can still be restarted.
import type { ProcessOverview } from '@quorate/dashboard'
import type { LoggedEvent } from '@quorate/inspection'
import { hasHaltedAsRemoved, type NodeProcess, startNode } from './child.ts'
import type { PlannedNode } from './plan.ts'
import { runningNodes } from './running.ts'

/** As many events as a node keeps. */
const KILLS_MAX = 1000

export class DevNodes {
  /** The most recent kills requested from the dashboard, formatted as node events. */
  readonly kills: LoggedEvent[] = []
  /** Resolves when all nodes have exited and none is waiting to be restarted from the dashboard. */
  readonly allEnded: Promise<void>
  #plan: readonly PlannedNode[]
  readonly #onUnexpectedExit: (process: NodeProcess) => void
  readonly #processes = new Map<string, NodeProcess>()
  /** Nodes that were killed from the dashboard and have not been restarted. */
  readonly #killed = new Set<string>()
  #isStopping = false
  #end: () => void = () => undefined

  /** Starts all nodes. `onUnexpectedExit` is called whenever a node exits without having been killed from the dashboard. */
  constructor(plan: readonly PlannedNode[], onUnexpectedExit: (process: NodeProcess) => void) {
    this.#plan = plan
    this.#onUnexpectedExit = onUnexpectedExit
    this.allEnded = new Promise((resolve) => (this.#end = resolve))
    for (const node of plan) this.#run(node)
  }

  /** The planned nodes, without the nodes that have since been removed from the cluster. */
  get members(): readonly PlannedNode[] {
    return this.#plan
  }

  get running(): readonly NodeProcess[] {
    return [...this.#processes.values()].filter(({ ended }) => ended === null)
  }

  /** Sends SIGTERM to all nodes and prevents further restarts from the dashboard. */
  stop(): void {
    this.#isStopping = true
    for (const process of this.running) process.signal('SIGTERM')
    this.#resolveIfAllExited()
  }

  killAll(): void {
    for (const process of this.running) process.signal('SIGKILL')
  }

  /** Returns the action that the dashboard can offer for each node. */
  processStates(): ProcessOverview[] {
    return this.#plan.map((node) => {
      const ended = this.#killed.has(node.id) ? null : this.#processes.get(node.id)?.ended
      return {
        name: node.id,
        order: this.#isAlive(node.id) ? 'kill' : runningNodes([node]).length > 0 ? null : 'start',
        ...(ended && { exit: `${node.id} has exited (${ended}), see ${node.logFile}` }),
      }
    })
  }

  /** Kills a node with SIGKILL. Returns an error message, or null on success. */
  async kill(id: string): Promise<string | null> {
    const process = this.#processes.get(id)
    if (process === undefined || process.ended !== null)
      return `${id} is not running under this "quorate dev"`
    this.#killed.add(id)
    this.kills.push({ level: 'warn', time: new Date().toISOString(), node: id, code: 'killed_from_page' })
    if (this.kills.length > KILLS_MAX) this.kills.shift()
    process.signal('SIGKILL')
    await process.end
    return null
  }

  /** Restarts a node that has exited. Returns an error message, or null on success. */
  start(id: string): string | null {
    const node = this.#plan.find((one) => one.id === id)
    if (node === undefined) return `there is no node ${id}`
    const [other] = runningNodes([node])
    if (this.#isAlive(id) || other !== undefined) return `${other?.name ?? id} is already running`
    if (this.#isStopping) return 'the cluster is shutting down'
    this.#killed.delete(id)
    this.#run(node)
    return null
  }

  #run(node: PlannedNode): void {
    const process = startNode(node)
    this.#processes.set(node.id, process)
    void process.end.then(() => {
      if (hasHaltedAsRemoved(process)) this.#plan = this.#plan.filter((other) => other !== node)
      if (!this.#killed.has(node.id)) this.#onUnexpectedExit(process)
      this.#resolveIfAllExited()
    })
  }

  #isAlive(id: string): boolean {
    return this.#processes.get(id)?.ended === null
  }

  #resolveIfAllExited(): void {
    if (this.running.length === 0 && (this.#isStopping || this.#killed.size === 0)) this.#end()
  }
}
