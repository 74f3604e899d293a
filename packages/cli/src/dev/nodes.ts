// The processes of all nodes of `quorate dev`. The page may kill one and start it again; `dev` ends when all have ended otherwise.
import type { LoggedEvent, ProcessOverview } from '@quorate/page'
import { type NodeProcess, startNode } from './child.ts'
import type { PlannedNode } from './plan.ts'
import { runningNodes } from './running.ts'

/** The page remembers what it was told once, so few are enough. */
const KILLS_MAX = 20

export class DevNodes {
  /** The last kills that the page has ordered, in the form of a node's events. */
  readonly kills: LoggedEvent[] = []
  /** Resolves when every node has ended and the page is not to start one again. */
  readonly allEnded: Promise<void>
  readonly #plan: readonly PlannedNode[]
  readonly #onUnexpectedExit: (process: NodeProcess) => void
  readonly #processes = new Map<string, NodeProcess>()
  /** Nodes that the page has killed and not started again. */
  readonly #killed = new Set<string>()
  #isStopping = false
  #end: () => void = () => undefined

  /** Starts all nodes. `onUnexpectedExit` is called for each one that ends without an order of the page. */
  constructor(plan: readonly PlannedNode[], onUnexpectedExit: (process: NodeProcess) => void) {
    this.#plan = plan
    this.#onUnexpectedExit = onUnexpectedExit
    this.allEnded = new Promise((resolve) => (this.#end = resolve))
    for (const node of plan) this.#run(node)
  }

  get running(): readonly NodeProcess[] {
    return [...this.#processes.values()].filter(({ ended }) => ended === null)
  }

  /** Asks all to stop; the page starts none from now on. */
  stop(): void {
    this.#isStopping = true
    for (const process of this.running) process.signal('SIGTERM')
    this.#resolveIfAllExited()
  }

  killAll(): void {
    for (const process of this.running) process.signal('SIGKILL')
  }

  /** What the page may order of each node. */
  processStates(): ProcessOverview[] {
    return this.#plan.map((node) => ({
      name: node.id,
      order: this.#isAlive(node.id) ? 'kill' : runningNodes([node]).length > 0 ? null : 'start',
    }))
  }

  /** Kills a node as `kill -9` does. Returns why it cannot; null if it is done. */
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

  /** Starts a node that has ended. Returns why it cannot; null if it is done. */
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
