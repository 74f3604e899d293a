// The readiness check of a node with a Redis port, whose commands fail unless its client can connect to the nodes.
//
// A wrong address or a firewall lasts, so each address is dialled only until it has answered once. One unreachable peer does not fail the
// check, because it would fail at all other nodes at once.
import type { ReadinessCheck } from '@quorate/node'
import { type ClusterMember, healthCheck } from '@quorate/protocol'
import type { Network, Timers } from '@quorate/runtime'

/** Probes give up after a second, so the check waits no longer than this for a dial. A later check reports its result. */
const WAIT_MS = 250

export interface RedisReadinessDeps {
  /** The network of the port's clients. */
  readonly network: Pick<Network, 'dial'>
  readonly timers: Timers
  readonly members: () => readonly ClusterMember[]
}

interface Probe {
  /** Null while the dial is under way. */
  outcome: 'reached' | 'failed' | null
  /** Why the last finished dial failed, or null. */
  failure: string | null
  ended: Promise<void>
}

export class RedisReadiness {
  readonly #deps: RedisReadinessDeps
  /** By both addresses of each active member. */
  #probes = new Map<string, Probe>()

  constructor(deps: RedisReadinessDeps) {
    this.#deps = deps
  }

  async check(): Promise<ReadinessCheck> {
    const members = this.#deps.members()
    const probed = members
      .filter(({ isActive }) => isActive)
      .map((member) => ({ member, probe: this.#probe(member) }))
    this.#probes = new Map(probed.map(({ member, probe }) => [keyOf(member), probe]))
    await this.#waitFor(probed.map(({ probe }) => probe).filter(({ outcome }) => outcome === null))
    const failed = probed.filter(({ probe }) => probe.failure !== null)
    const reasons = failed.map(({ member, probe }) => `${member.name} (${probe.failure})`)
    const isCutOff =
      failed.some(({ member }) => member.isOwn) || failed.length >= Math.max(1, members.length - 1)
    const progress = probed.some(({ probe }) => probe.outcome === null)
      ? 'still connecting'
      : 'reaches the nodes'
    const detail = failed.length === 0 ? progress : `cannot connect to ${reasons.join(', ')}`
    return healthCheck('redis port', !isCutOff, detail)
  }

  #probe(member: ClusterMember): Probe {
    const last = this.#probes.get(keyOf(member))
    if (last !== undefined && last.outcome !== 'failed') return last
    const probe: Probe = { outcome: null, failure: last?.failure ?? null, ended: Promise.resolve() }
    probe.ended = new Promise((resolve) => {
      const end = (failure: string | null): void => {
        if (probe.outcome === null)
          Object.assign(probe, { outcome: failure === null ? 'reached' : 'failed', failure })
        resolve()
      }
      const connection = this.#deps.network.dial(member.clientAddress, {
        opened: () => {
          end(null)
          connection.close()
        },
        frame: () => undefined,
        closed: end,
      })
    })
    return probe
  }

  #waitFor(probes: readonly Probe[]): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#deps.timers.after(WAIT_MS, resolve)
      void Promise.all(probes.map(({ ended }) => ended)).then(() => resolve(timer.cancel()))
    })
  }
}

const keyOf = ({ clientAddress, peerAddress }: ClusterMember): string => `${clientAddress} ${peerAddress}`
