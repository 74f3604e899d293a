// Follows the cluster's settings for one port (docs/internals/redis-port.md, "Two ports").
//
// The stored `standalone` changes no mapping of databases. It is only a gate: while it is false, the plain port refuses all commands,
// because 0.11.0 kept that port's keys elsewhere, and a client would take them for missing.
import {
  type CommandSettings,
  defaultRedisSettings,
  ErrorReply,
  type EvictionPolicy,
  evictionPolicyOf,
  type RedisSettings,
  STANDALONE_COMMAND,
} from '@quorate/protocol'

/** Calls the listener with the node's stored settings, and after every change. `isConfirmed` is true once the cluster has sent them. */
export type WatchSettings = (listener: (settings: RedisSettings, isConfirmed: boolean) => void) => void

export interface PortSettingsDeps {
  readonly isCluster: boolean
  /** Without it, the gate is open. */
  readonly watch: WatchSettings | undefined
  readonly changed: (settings: CommandSettings) => void
  /** Called when the cluster closes the gate, and when it opens a gate that it had closed. */
  readonly gateChanged: (isClosed: boolean) => void
  readonly after: (ms: number, run: () => void) => void
}

/**
 * How long the first commands wait for the plan. The meta group's leader sends it when it is elected, and when a node connects. Without a
 * leader the port serves if its stored plan allows that, because the shards may work all the same.
 */
export const PLAN_WAIT_MS = 2_500

const closed = new ErrorReply(
  `ERR this cluster was created by an earlier release, and its Redis port is closed until an operator runs: ${STANDALONE_COMMAND}; nothing was done`,
)

export class PortSettings {
  /** Invariant: `isCluster` never changes. */
  #current: CommandSettings
  #redis = defaultRedisSettings
  /** Invariant: it is `unknown` only while `whenKnown` holds back the commands that need the cluster. */
  #gate: 'open' | 'closed' | 'unknown'
  readonly #after: PortSettingsDeps['after']
  #confirm: () => void = () => undefined
  readonly #confirmed = new Promise<void>((resolve) => (this.#confirm = resolve))
  #isWaitOver: boolean

  constructor({ isCluster, watch, changed, gateChanged, after }: PortSettingsDeps) {
    const hasGate = !isCluster && watch !== undefined
    this.#current = { isCluster, lockPrefixes: null }
    this.#gate = hasGate ? 'unknown' : 'open'
    this.#after = after
    this.#isWaitOver = !hasGate
    watch?.((redis, isConfirmed) => {
      this.#redis = redis
      const lockPrefixes = redis.lockPrefixes?.map((one) => Buffer.from(one)) ?? null
      this.#current = { ...this.#current, lockPrefixes }
      changed(this.#current)
      const wasClosed = this.#gate === 'closed'
      const isKnown = isConfirmed || this.#isWaitOver
      if (hasGate) this.#gate = redis.standalone ? 'open' : isKnown ? 'closed' : 'unknown'
      if (wasClosed !== (this.#gate === 'closed')) gateChanged(!wasClosed)
      if (!isConfirmed) return
      this.#isWaitOver = true
      this.#confirm()
    })
  }

  get current(): CommandSettings {
    return this.#current
  }

  /** The reply to every command, or null unless the gate is closed. A new cluster's node must not name the step before it has the plan. */
  get refusal(): ErrorReply | null {
    return this.#gate === 'closed' ? closed : null
  }

  /** Returns the policy of a stored database. */
  policyOf(database: number): EvictionPolicy {
    return evictionPolicyOf({ redis: this.#redis }, database)
  }

  /**
   * Resolves once `current` and `refusal` may be used for commands, because the settings may have changed while this node was down.
   * Resolves with false if the node still does not know whether it may serve.
   */
  async whenKnown(): Promise<boolean> {
    if (this.#isWaitOver) return true
    await Promise.race([this.#confirmed, new Promise<void>((resolve) => this.#after(PLAN_WAIT_MS, resolve))])
    return (this.#isWaitOver ||= this.#gate === 'open')
  }
}
