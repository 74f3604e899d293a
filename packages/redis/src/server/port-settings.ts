// Follows the cluster's settings for one port (docs/internals/redis-port.md, "Standalone mode").
//
// Each program carries the mode and the prefixes of locks. When the mode changes, the port finishes the commands that have started,
// refuses the others, and closes the connection.
import { type CommandSettings, defaultCommandSettings } from '@quorate/redis-commands'
import {
  defaultRedisSettings,
  type EvictionPolicy,
  evictionPolicyOf,
  type RedisSettings,
} from '@quorate/protocol'

/** Calls the listener with the node's stored settings, and after every change. `isConfirmed` is true once the cluster has sent them. */
export type WatchSettings = (listener: (settings: RedisSettings, isConfirmed: boolean) => void) => void

export interface PortSettingsDeps {
  /** The cluster port never behaves as a standalone Redis. */
  readonly isCluster: boolean
  readonly watch: WatchSettings | undefined
  readonly changed: (settings: CommandSettings) => void
  readonly after: (ms: number, run: () => void) => void
}

/**
 * How long the first commands wait for the plan. The meta group's leader sends it when it is elected, and when a node connects. Without a
 * leader the port uses the stored plan, because the shards may work all the same.
 */
export const PLAN_WAIT_MS = 2_500

export class PortSettings {
  #current = defaultCommandSettings
  #redis = defaultRedisSettings
  readonly #after: PortSettingsDeps['after']
  #confirm: () => void = () => undefined
  readonly #confirmed = new Promise<void>((resolve) => (this.#confirm = resolve))
  #isWaitOver: boolean

  constructor({ isCluster, watch, changed, after }: PortSettingsDeps) {
    this.#after = after
    this.#isWaitOver = isCluster || watch === undefined
    watch?.((redis, isConfirmed) => {
      this.#redis = redis
      const { standalone, lockPrefixes } = redis
      const isStandalone = standalone && !isCluster
      this.#current = { isStandalone, lockPrefixes: lockPrefixes?.map((one) => Buffer.from(one)) ?? null }
      changed(this.#current)
      if (isConfirmed) this.#endWait()
    })
  }

  get current(): CommandSettings {
    return this.#current
  }

  /** Returns the policy of one of the stored databases 16 to 31. */
  policyOf(database: number): EvictionPolicy {
    return evictionPolicyOf({ redis: this.#redis }, database)
  }

  /** Resolves once `current` may be used for commands. The settings may have changed while this node was down. */
  async whenKnown(): Promise<void> {
    if (this.#isWaitOver) return
    this.#after(PLAN_WAIT_MS, () => this.#endWait())
    await this.#confirmed
  }

  #endWait(): void {
    this.#isWaitOver = true
    this.#confirm()
  }
}
