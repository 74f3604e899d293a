// Connects the node's Redis ports to the cluster plan and to the ports of other nodes. The ports open before the node starts.
import type { PortLink, RedisSettings } from '@quorate/protocol'
import type { PlanHolder } from '../control/members/plan-holder.ts'

/** `isConfirmed` is false until the plan has come from the cluster. */
type SettingsListener = (settings: RedisSettings, isConfirmed: boolean) => void

export class RedisPorts {
  readonly #listeners: SettingsListener[] = []
  #plan: PlanHolder | null = null
  #bus: PortLink | null = null
  #handler: Parameters<PortLink['listen']>[0] | null = null

  /** Has no peers until the node has started. */
  readonly link: PortLink = {
    nodeNumber: () => this.#bus?.nodeNumber() ?? 0,
    ask: async (request, wanted) => this.#bus?.ask(request, wanted) ?? [],
    listen: (handler) => {
      this.#handler = handler
      this.#bus?.listen(handler)
    },
  }

  watchSettings(listener: SettingsListener): void {
    this.#listeners.push(listener)
    this.#report([listener])
  }

  attach(plan: PlanHolder, bus: PortLink): void {
    this.#bus = bus
    if (this.#handler !== null) bus.listen(this.#handler)
    this.#plan = plan
    plan.onChange(() => this.#report(this.#listeners))
    this.#report(this.#listeners)
  }

  #report(listeners: readonly SettingsListener[]): void {
    if (this.#plan === null) return
    const { record, isFromDisk } = this.#plan
    // An unreadable plan has the defaults, which would turn standalone mode off.
    if (!record.isReadable) return
    for (const listener of listeners) listener(record.plan.redis, record.epoch > 0 && !isFromDisk)
  }
}
