// Finds a cluster for a blank node (one with an empty data directory). The node either forms a cluster with the other configured blank
// nodes, or requests to join an existing cluster (docs/internals/node.md, "How a cluster forms").
//
// The first nodes start blank, with the same `--bootstrap` list, and exchange their directory ids.
//
// When all have answered that they are blank, the first node in the list writes three things in order: the `founding` file, the log
// record that creates its meta replica, and the cluster id. After a crash it continues where it stopped.
//
// As the only voter, it commits `form`, which lists the nodes and the meta replicas' incarnations. The other nodes become members when
// they receive this map. They join the meta group as learners, and become voters in one joint change.
//
// The command `open` creates the shards. A shard owns its slots only when its first leader has committed `found` in the shard's own log.
//
// If the list has several nodes on one machine, and at least three machines, `form` names only the first node of each machine. `open`
// knows nothing of machines, and would put two copies on one. The other nodes join like any later node.
import { selectBootstrapNodes } from '@quorate/cluster'
import { type DirId, levelFromFeatures, type MapNode, type PeerHello } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'
import type { NodeCertificate } from './certificate-monitor.ts'
import { haltIfPermanent } from './directory-refused-error.ts'
import type { NodeOptions } from '../node.ts'
import type { PeerHandshake } from '../replication/links/handshake.ts'
import type { Welcome } from '../replication/links/outbound-channel.ts'
import { PeerLink } from '../replication/links/peer-link.ts'

export interface BootstrapDeps extends Pick<
  NodeContext,
  'peerNetwork' | 'timers' | 'random' | 'turn' | 'event' | 'halt' | 'settings'
> {
  readonly options: Required<Pick<NodeOptions, 'bootstrap' | 'join'>> & {
    readonly certificates: readonly NodeCertificate[]
  }
  readonly handshake: Pick<PeerHandshake, 'hello' | 'hasStarted'>
  ownNode(): MapNode
}

/**
 * Forms the cluster from the initial members, in `--bootstrap` order. Called only on the first listed node, and only if all listed nodes
 * are blank.
 */
type FormCluster = (nodes: readonly MapNode[], level: number) => void

interface Seed {
  readonly address: string
  readonly name: string | null
  readonly link: PeerLink
  welcome: Welcome | null
  /** Why the last dial failed, or null if none has failed since the last welcome. */
  failure: string | null
  /** The message of the last refusal since the last welcome, or null. */
  refusal: string | null
}

/** The number of replicas per group, if the cluster has enough nodes. */
export const REPLICAS = 3
/** The retry interval for join requests. */
export const JOIN_RETRY_MS = 250
/** How often to log which nodes this node is waiting for, in ms. */
const WAIT_LOG_INTERVAL_MS = 5_000

export class Bootstrap {
  readonly #deps: BootstrapDeps
  readonly #self: MapNode
  readonly #form: FormCluster
  /** The names of the nodes that form the cluster. Any other node joins it. */
  readonly #initialMembers: ReadonlySet<string>
  readonly #seeds: Seed[] = []
  readonly #inboundHellos = new Map<DirId, PeerHello>()
  #timer: Timer | null = null
  #waitLogTimer: Timer | null = null
  #ended = false

  constructor(deps: BootstrapDeps, form: FormCluster) {
    this.#deps = deps
    this.#self = deps.ownNode()
    this.#form = form
    const { bootstrap, join } = deps.options
    this.#initialMembers = new Set(selectBootstrapNodes(bootstrap, REPLICAS).map(({ name }) => name))
    for (const { name, address } of bootstrap) if (name !== this.#self.name) this.#dialSeed(address, name)
    for (const address of join) this.#dialSeed(address, null)
    deps.turn.at('propose', () => this.#formOrJoin())
    if (bootstrap.length + join.length === 0) this.#logWaiting()
    else this.#scheduleWaitLog()
  }

  /** Records an incoming peer connection, whether or not the peer belongs to a cluster yet. */
  arrived(hello: PeerHello): void {
    this.#inboundHellos.set(hello.dirId, hello)
    this.#formOrJoin()
  }

  /**
   * Returns true if this node may join the cluster of a peer with this name. With `--bootstrap`, only the listed names are trusted.
   * `--join` lists only addresses, so any name is trusted.
   */
  trusts(name: string): boolean {
    return this.#deps.options.join.length > 0 || this.#deps.options.bootstrap.some((one) => one.name === name)
  }

  /** Called on every tick of the node. `now` is monotonic time in ms. */
  tick(now: number): void {
    for (const { link } of this.#seeds) link.tick(now)
  }

  close(): void {
    this.#ended = true
    this.#timer?.cancel()
    this.#waitLogTimer?.cancel()
    for (const { link } of this.#seeds) link.close()
  }

  #scheduleWaitLog(): void {
    this.#waitLogTimer = this.#deps.timers.after(WAIT_LOG_INTERVAL_MS, () => this.#logWaiting())
  }

  #logWaiting(): void {
    const { bootstrap, join, certificates } = this.#deps.options
    const objection = certificates.find(({ between }) => between === 'nodes')?.credentials.objections[0]
    const silent = this.#seeds.filter(({ welcome }) => welcome === null)
    const nodes = silent.map(({ name, address }) => (name === null ? address : `${name} at ${address}`))
    const isConfigured = bootstrap.length + join.length > 0
    const reason = !isConfigured
      ? 'the data directory is empty and no cluster is configured: set bootstrap or join'
      : nodes.length === 0
        ? 'all nodes are reachable, but this node has not been added to the cluster yet'
        : explainSilence(silent, join.length > 0 ? '--join' : '--bootstrap', objection)
    this.#deps.event({ code: 'bootstrap_waits', nodes, reason })
    if (isConfigured) this.#scheduleWaitLog()
  }

  #dialSeed(address: string, name: string | null): void {
    const { peerNetwork, timers, random, turn, handshake, event, halt } = this.#deps
    const seed: Seed = {
      address,
      name,
      welcome: null,
      failure: null,
      refusal: null,
      link: new PeerLink({
        address: () => address,
        network: peerNetwork,
        timers,
        random,
        turn,
        hello: () => handshake.hello(null),
        welcomed: (welcome) => {
          seed.welcome = welcome
          seed.failure = null
          seed.refusal = null
          this.#formOrJoin()
        },
        dialFailed: (_, reason) => {
          seed.failure = reason
        },
        refused: (code, message) => {
          seed.refusal = message
          event({ code: 'bootstrap_refused', address, reason: code, message })
          // Even a blank directory can be refused permanently: it may be a copy made before the original joined the cluster.
          haltIfPermanent(halt, code, message)
        },
        lost: () => {
          seed.welcome = null
        },
      }),
    }
    this.#seeds.push(seed)
  }

  #formOrJoin(): void {
    if (this.#ended) return
    if (this.#seeds.some((seed) => this.#mayBeMember(seed))) return this.#join()
    const [first] = this.#deps.options.bootstrap
    if (first?.name !== this.#self.name) return
    const nodes: MapNode[] = [this.#self]
    for (const { address, name } of this.#deps.options.bootstrap.slice(1)) {
      const seed = this.#seeds.find((one) => one.address === address)
      const dirId = seed?.welcome?.dirId
      const caller = dirId === undefined ? undefined : this.#inboundHellos.get(dirId)
      // Each node must have confirmed that it is blank, and must also have connected to this node, because only its own hello carries its
      // client address.
      if (dirId === undefined || caller === undefined) return
      nodes.push({ dirId, name, peerAddress: address, clientAddress: caller.clientAddress })
    }
    if (new Set<DirId>(nodes.map((node) => node.dirId)).size < nodes.length) return
    this.#ended = true
    // Check all listed nodes, including those that join later, because the cluster would refuse a node that does not support its level.
    const supported = nodes
      .slice(1)
      .map(({ dirId }) => levelFromFeatures(this.#inboundHellos.get(dirId)?.features ?? 0))
    this.#form(
      nodes.filter(({ name }) => this.#initialMembers.has(name)),
      Math.min(this.#deps.settings.initialLevel, ...supported),
    )
  }

  /**
   * Returns whether the seed node may already belong to a cluster. A seed only reports its cluster id when the link opens, and the initial
   * members may have formed the cluster since then without this node. A wrong guess is harmless, because a seed without a cluster ignores
   * join requests.
   */
  #mayBeMember({ welcome }: Seed): boolean {
    return welcome !== null && (welcome.clusterId !== null || !this.#initialMembers.has(this.#self.name))
  }

  /** Sends a join request to every reachable member. Once the meta group's leader has added this node, peers send it the map. */
  #join(): void {
    const { dirId, name, peerAddress, clientAddress } = this.#self
    for (const seed of this.#seeds)
      if (this.#mayBeMember(seed)) seed.link.send({ type: 'join', name, dirId, peerAddress, clientAddress })
    if (this.#timer !== null) return
    this.#timer = this.#deps.timers.after(JOIN_RETRY_MS, () => {
      this.#timer = null
      this.#formOrJoin()
    })
  }
}

/** Says why each seed has not welcomed this node. Only a peer port sends a refusal, so any other address may be the wrong port. */
function explainSilence(seeds: readonly Seed[], flag: string, objection: string | undefined): string {
  const causes = seeds
    .map(({ address, failure, refusal }) => `${address}: ${refusal ?? failure ?? 'no answer'}`)
    .join('; ')
  if (objection !== undefined) return `${causes}; this node's certificate is unfit: ${objection}`
  return seeds.every(({ refusal }) => refusal !== null)
    ? causes
    : `${causes}; ${flag} takes the peer addresses (--peer-listen) of running nodes, not their client addresses (--listen)`
}
