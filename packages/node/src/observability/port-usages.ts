// Collects the connections of a node's ports, for its status and metrics (docs/operations/settings.md, "Connection limits").
import type { PortUsage } from '@quorate/runtime'
import type { NodeStatus, PortStatus } from '../status.ts'

export class PortUsages {
  readonly #ports = new Map<PortStatus['port'], () => PortUsage>()

  /** A port of a simulated network has no `usage`, and is left out. */
  readonly add = (port: PortStatus['port'], usage: (() => PortUsage) | undefined): void => {
    if (usage !== undefined) this.#ports.set(port, usage)
  }

  has(port: PortStatus['port']): boolean {
    return this.#ports.has(port)
  }

  get status(): Pick<NodeStatus, 'ports'> {
    return this.#ports.size === 0
      ? {}
      : { ports: Array.from(this.#ports, ([port, usage]) => ({ port, ...usage() })) }
  }
}
