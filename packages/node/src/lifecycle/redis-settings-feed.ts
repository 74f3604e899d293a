// Tells the node's Redis ports about their settings in the cluster plan. The ports open before the node has loaded its plan.
import type { RedisSettings } from '@quorate/protocol'
import type { PlanHolder } from '../control/members/plan-holder.ts'

/** `isConfirmed` is false until the plan has come from the cluster. */
type SettingsListener = (settings: RedisSettings, isConfirmed: boolean) => void

export class RedisSettingsFeed {
  readonly #listeners: SettingsListener[] = []
  #plan: PlanHolder | null = null

  watch(listener: SettingsListener): void {
    this.#listeners.push(listener)
    this.#report([listener])
  }

  follow(plan: PlanHolder): void {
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
