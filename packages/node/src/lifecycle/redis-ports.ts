// Connects the node's Redis ports to the cluster plan and to the ports of other nodes. The ports open before the node starts.
import type { ClusterContact, PortLink, RedisSettings } from '@quorate/protocol'
import { membersOf, reachesLeader } from './cluster-contact.ts'
import type { NodeDeps } from './node-deps.ts'

/** `isConfirmed` is false until the plan has come from the cluster. */
type SettingsListener = (settings: RedisSettings, isConfirmed: boolean) => void

export class RedisPorts {
  readonly #listeners: SettingsListener[] = []
  #deps: NodeDeps | null = null
  #handler: Parameters<PortLink['listen']>[0] | null = null

  /** Has no peers until the node has started. */
  readonly link: PortLink & ClusterContact = {
    nodeNumber: () => this.#deps?.broker.ports.nodeNumber() ?? 0,
    ask: async (request, wanted) => this.#deps?.broker.ports.ask(request, wanted) ?? [],
    listen: (handler) => {
      this.#handler = handler
      this.#deps?.broker.ports.listen(handler)
    },
    reachesLeader: () => this.#deps !== null && reachesLeader(this.#deps),
    members: () => (this.#deps === null ? [] : membersOf(this.#deps)),
    shardMap: () => this.#deps?.map.map ?? null,
    clockAheadMs: () => this.#deps?.peerHealth.clockAheadMs() ?? null,
  }

  watchSettings(listener: SettingsListener): void {
    this.#listeners.push(listener)
    this.#report([listener])
  }

  attach(deps: NodeDeps): void {
    this.#deps = deps
    if (this.#handler !== null) deps.broker.ports.listen(this.#handler)
    deps.plan.onChange(() => this.#report(this.#listeners))
    this.#report(this.#listeners)
  }

  #report(listeners: readonly SettingsListener[]): void {
    if (this.#deps === null) return
    const { record, isFromDisk } = this.#deps.plan
    // An unreadable plan has the defaults, which would turn standalone mode off.
    if (!record.isReadable) return
    for (const listener of listeners) listener(record.plan.redis, record.epoch > 0 && !isFromDisk)
  }
}
