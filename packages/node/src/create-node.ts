// The lifecycle of a node. Storage, peers, replicas and clients are opened in this order, and closed in reverse order.
import {
  type AdminRequest,
  type MapNode,
  type CommandFlow,
  type PubSubClient,
  type PubSubListener,
  defaultShards,
  validateMaxBytes,
  type Operation,
  type OperationAnswer,
  type Right,
  type SlotMove,
  type StagedEntry,
} from '@quorate/protocol'
import { asError, type NetworkListener, type Network, type Runtime } from '@quorate/runtime'
import type { SlotOwner } from '@quorate/state-machine'
import { openStorage } from '@quorate/storage'
import { readBootstrapRecord } from './lifecycle/bootstrap-file.ts'
import { LabelPublisher } from './lifecycle/label-publisher.ts'
import { AccessControl } from './access/access.ts'
import { AuditLog } from './access/audit.ts'
import { TokenUses } from './access/token-uses.ts'
import type { Accept } from './server/accept-limits.ts'
import { ClientAcceptor } from './server/native/client-acceptor.ts'
import { clientService, sharedByClients } from './client-service.ts'
import { type Guard, guardedNetwork, guardedRuntime, guardWith } from './lifecycle/guarded-runtime.ts'
import type { BootstrapRecord } from './control/members/controller.ts'
import { noPlan } from '@quorate/cluster'
import { HotKeySampler } from './observability/hot/hot-key-sampler.ts'
import type { NodeEvent } from './event.ts'
import type { NodeOptions, QuorateNode } from './node.ts'
import type { MemorySizes } from './replication/group/memory-sizes.ts'
import { NodeDeps } from './lifecycle/node-deps.ts'
import { NodeAddresses } from './lifecycle/node-address.ts'
import { memoryShortage, resolveMemorySizes } from './lifecycle/memory-limit.ts'
import { BrokerClient } from './pubsub/broker-client.ts'
import { recordReplicas } from './observability/record-replicas.ts'
import { nodeStatus } from './observability/node-status.ts'
import { type ResolvedNodeOptions, resolveNodeOptions } from './lifecycle/resolve-options.ts'
import { transferAllLeadership } from './control/eligibility/leadership-transfer.ts'
import { completeSettings } from './base/settings.ts'
import { collectNodeMetrics } from './observability/metrics.ts'
import { readinessInfoOf, readinessOf } from './observability/readiness.ts'
import type { NodeMeasures } from './measures.ts'
import { PortUsages } from './observability/port-usages.ts'
import type { ClientReport, HotReport, NodeStatus, ReadinessCheck } from './status.ts'
import { RedisPorts } from './lifecycle/redis-ports.ts'
import { Ticker } from './lifecycle/ticker.ts'
import { waitForReplacements } from './lifecycle/wait-for-replacements.ts'
import { Turn } from './base/turn.ts'

/** Creates a node, which opens nothing before `start`. Throws a RangeError if the options contradict each other. */
export function createNode(options: NodeOptions): QuorateNode {
  return new Node(options)
}

class Node implements QuorateNode {
  readonly halted: Promise<Error>
  readonly credentials: QuorateNode['credentials']
  readonly turnBudget: QuorateNode['turnBudget']
  readonly applyBudget: QuorateNode['applyBudget']
  readonly meters: QuorateNode['meters'] = {
    open: (identify) => this.#deps?.fairQueuing.meters.open(identify) ?? null,
    groups: () => this.#deps?.fairQueuing.meters.groups() ?? [],
  }
  readonly #options: ResolvedNodeOptions
  readonly #guard: Guard
  /** The caller's runtime, wrapped so that an exception in any callback halts the node. */
  readonly #runtime: Runtime
  readonly #peerNetwork: Network
  readonly #turn: Turn
  readonly #settings: ReturnType<typeof completeSettings>
  readonly #memorySizes: MemorySizes
  /** The size of the cluster, in case this node bootstraps it. */
  readonly #size: Pick<BootstrapRecord, 'shards' | 'bytesMax'>
  #resolveHalted: (error: Error) => void = () => {}
  #deps: NodeDeps | null = null
  #clients: ClientAcceptor | null = null
  #hot: HotKeySampler | null = null
  readonly #addresses: NodeAddresses
  readonly #access: AccessControl
  readonly #tokenUses: TokenUses
  readonly #ticker: Ticker
  readonly #redisPorts: RedisPorts
  readonly #ports = new PortUsages()
  readonly addPort = this.#ports.add
  #phase: 'new' | 'running' | 'stopped' | 'halted' = 'new'
  /** True once everything is open and recovered. */
  #isOpen = false
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined
  #isLeaving = false
  #haltReason: Error | null = null
  /** A close function for each open resource, in the order of opening. */
  readonly #closers: (() => Promise<void>)[] = []
  #closing: Promise<void> = Promise.resolve()

  constructor(given: NodeOptions) {
    const options = resolveNodeOptions(given)
    this.#options = options
    const { settings, replaceAfter = settings?.replaceAfterMs ?? 0 } = options
    this.#settings = completeSettings({ ...settings, replaceAfterMs: replaceAfter })
    this.#addresses = new NodeAddresses(options)
    this.credentials = options.credentials
    this.credentials?.clients.keepHostOf(() => this.clientAddress)
    const { tokens, allowAdmin = false } = options
    this.#access = new AccessControl(
      { isRequired: tokens !== undefined, adminToken: tokens?.admin ?? null, allowAdmin },
      () => this.#deps?.plan.record ?? noPlan,
      () => this.#deps?.plan.isFromDisk !== true,
    )
    this.#redisPorts = new RedisPorts(this.#access, (...read) => this.#clients?.counts.countAtPort(...read))
    this.#tokenUses = new TokenUses(() => options.runtime.clock.monotonicMs())
    const { maxBytes = 0, shards = defaultShards(maxBytes) } = options
    const fault = validateMaxBytes(maxBytes, shards, this.#settings.shardBytesMin)
    if (fault !== null) throw new RangeError(fault)
    this.#size = { shards, bytesMax: maxBytes }
    const { runtime, peerNetwork } = options
    this.#memorySizes = resolveMemorySizes(runtime.memory, options.memory)
    this.#guard = guardWith(this.#halt)
    this.#runtime = guardedRuntime(runtime, this.#guard)
    this.#peerNetwork =
      peerNetwork === undefined ? this.#runtime.network : guardedNetwork(peerNetwork, this.#guard)
    this.#turn = new Turn(this.#runtime.timers, this.#halt, this.#settings.turnBudgetUs)
    this.turnBudget = this.#turn.budget
    this.applyBudget = this.#turn.applyBudget
    this.#ticker = new Ticker({
      runtime: this.#runtime,
      late: () => this.#deps?.late(),
      tick: (now) => this.#deps?.tick(now, this.#clients?.counts),
      failed: this.#halt,
    })
    this.halted = new Promise((resolve) => {
      this.#resolveHalted = resolve
    })
  }

  get endpoint(): string {
    return `${this.#options.tls === undefined ? 'quorate' : 'quorates'}://${this.#addresses.clients.local}`
  }

  get clientAddress(): string {
    return this.#addresses.clients.advertisedAddress(this.#known()?.clientAddress)
  }

  get peerAddress(): string {
    return this.#addresses.peers.advertisedAddress(this.#known()?.peerAddress)
  }

  async start(): Promise<void> {
    if (this.#phase !== 'new') throw new Error('a node can only be started once')
    this.#phase = 'running'
    this.#starting = this.#open()
    try {
      await this.#starting
      this.#isOpen = true
    } catch (error) {
      if (this.#phase === 'running') this.#phase = 'stopped'
      await this.#closeAll(asError(error))
      throw this.#haltReason ?? error
    }
  }

  async leave(timeoutMs: number): Promise<void> {
    await this.#starting?.catch(() => {})
    const deps = this.#deps
    if (deps === null || !this.#isActive()) return
    this.#isLeaving = true
    deps.eligibility.markStopping()
    await transferAllLeadership(deps)
    await waitForReplacements(deps, timeoutMs, () => this.#isActive(), this.#event)
  }

  #isActive(): boolean {
    return this.#phase === 'running' && this.#stopping === undefined
  }

  async stop(): Promise<void> {
    if (this.#phase === 'running') this.#stopping ??= this.#stop()
    await this.#stopping
  }

  async #stop(): Promise<void> {
    // Wait for the startup, because a half-open node cannot be closed. Startup errors are reported to the caller of `start`.
    await this.#starting?.catch(() => {})
    if (this.#phase === 'running' && this.#deps !== null) {
      this.#deps.eligibility.markStopping()
      await transferAllLeadership(this.#deps)
    }
    if (this.#phase !== 'running') return this.#closing
    this.#clients?.maps.flush()
    this.#phase = 'stopped'
    await this.#closeAll(new Error('the node is stopping'))
  }

  status(): NodeStatus {
    const deps = this.#running()
    const state =
      this.#phase === 'halted' ? 'halted' : deps.storage.identity.clusterId === null ? 'blank' : 'serving'
    return nodeStatus(deps, {
      state,
      name: this.#options.name,
      clientAddress: this.clientAddress,
      peerAddress: this.peerAddress,
      clients: this.#clients,
      ...this.#ports.status,
      certificates: deps.certificates.report(),
    })
  }

  slotOwner(group: number, slot: number): SlotOwner | null {
    return this.#deps?.replicas.get(group)?.shard?.state.slotOwner(slot) ?? null
  }

  async slotEntries(group: number, slot: number): Promise<readonly StagedEntry[] | null> {
    const range = { slots: [slot], after: new Uint8Array(0), limit: 2 ** 31 - 1, isFlushed: false }
    const page = await this.#deps?.replicas.get(group)?.shard?.moving.entries(range)
    if (page?.next) throw new RangeError(`slot ${slot} is too large to be read at once`)
    return page?.entries ?? null
  }

  isPartlyApplied(): boolean {
    return [...(this.#deps?.replicas.all() ?? [])].some(({ replica }) => replica.apply.isWithinEntry)
  }

  slotMoves(): readonly SlotMove[] {
    return this.#deps?.slotMoves.moves ?? []
  }

  admits(token: string | undefined, right?: Right): boolean {
    return this.#access.admits(token, right, this.#tokenUses)
  }

  readablePrefixes(token: string | undefined): readonly Uint8Array[] {
    return this.#access.readablePrefixes(token)
  }

  openMessages(token: string | undefined, listener: PubSubListener): PubSubClient {
    return new BrokerClient(this.#running().broker, this.#access, token, listener)
  }

  portLink(): RedisPorts['link'] {
    return this.#redisPorts.link
  }

  get largeProgramBytes(): number {
    return this.#memorySizes.largeProgramBytes
  }

  watchRedisSettings(listener: Parameters<QuorateNode['watchRedisSettings']>[0]): void {
    this.#redisPorts.watchSettings(listener)
  }

  openShare(address: string, resume: () => void): CommandFlow | null {
    return this.#deps?.fairQueuing.openRedis(address, resume, (token) => this.tokenName(token)) ?? null
  }

  limitExceeded(...report: Parameters<QuorateNode['limitExceeded']>): void {
    this.#deps?.exceededLimits.record(...report)
  }

  tokenName(token: string): string | null {
    return this.#redisPorts.link.nameOf(token)
  }

  clients(): readonly ClientReport[] {
    return this.#clients?.reports() ?? []
  }

  hotKeyCounts(): ReturnType<QuorateNode['hotKeyCounts']> {
    return this.#hot?.keyCounts ?? null
  }

  async hotKeys(durationMs: number, prefix: string = ''): Promise<HotReport> {
    if (this.#hot === null || this.#phase !== 'running') throw new Error('the node is not running')
    return this.#hot.sample(durationMs, Buffer.from(prefix))
  }

  measures(): NodeMeasures | null {
    if (this.#deps === null) return null
    const certificates = this.#deps.certificates.report()
    return { ...collectNodeMetrics(this.#deps, this.#clients), ...this.#ports.status, certificates }
  }

  readiness(): ReadinessCheck[] {
    const isEnding = this.#isLeaving || this.#stopping !== undefined
    const running = this.#phase === 'running' && this.#isOpen && !isEnding
    const phase = isEnding ? 'stopping' : this.#phase
    const detail = running || phase !== 'running' ? phase : 'starting'
    const first = { name: 'running', ok: running, detail }
    if (this.#deps === null || !running) return [first]
    return [first, ...readinessOf(readinessInfoOf(this.#deps, this.#ports.has('redis')))]
  }

  transferLeadership(group: number): boolean {
    const replica = this.#running().replicas.get(group)?.replica
    if (this.#phase !== 'running' || replica?.isLeader !== true) return false
    return this.#running().successors.transfer(replica, 'forced')
  }

  changeMembership(group: number, nodes: readonly string[]): Promise<number> {
    return this.#requestChange({ action: 'assign', group, nodes })
  }

  cancelMembershipChange(group: number, change: number): Promise<number> {
    return this.#requestChange({ action: 'cancel', group, change })
  }

  removeNode(node: string): Promise<number> {
    return this.#requestChange({ action: 'remove', node })
  }

  async #requestChange(request: AdminRequest): Promise<number> {
    return this.#running().meta.requestByNames(request)
  }

  async operate(operation: Operation): Promise<OperationAnswer> {
    const deps = this.#running()
    if (this.#phase !== 'running') throw new Error('the node has stopped')
    // Serialize the operation, because the caller's object may hold non-JSON values or be mutated later. As JSON, it means the same on this
    // node as on any other.
    return deps.router.operateJson(JSON.stringify(operation))
  }

  async record(group?: number): Promise<readonly string[]> {
    return recordReplicas(this.#running(), group)
  }

  #running(): NodeDeps {
    if (this.#deps === null) throw new Error('the node is not started')
    return this.#deps
  }

  async #open(): Promise<void> {
    const { dataDirectory, name, openStateStore } = this.#options
    const runtime = this.#runtime
    const shortage = memoryShortage(runtime.memory)
    if (shortage !== null) this.#event(shortage)
    const storage = await openStorage({
      disk: runtime.disk,
      clock: runtime.clock,
      timers: runtime.timers,
      random: runtime.random,
      directory: dataDirectory,
      name,
      openStateStore,
      segmentBytes: this.#settings.segmentBytes,
      retainBytes: this.#settings.retainBytes,
      onSynced: this.#guard((ticket: number) => this.#synced(ticket)),
      onFailure: this.#halt,
    })
    this.#closers.push(() => storage.close())
    this.#assertRunning()
    const bootstrap = readBootstrapRecord(storage)
    this.#addresses.check(storage.identity.clusterId === null && bootstrap === null, this.#event)
    const deps = new NodeDeps({
      options: this.#options,
      settings: this.#settings,
      memorySizes: this.#memorySizes,
      addresses: this.#addresses,
      runtime,
      peerNetwork: this.#peerNetwork,
      storage,
      turn: this.#turn,
      bootstrapRecord: bootstrap,
      size: this.#size,
      isRunning: () => this.#phase === 'running',
      event: this.#event,
      halt: this.#halt,
    })
    this.#deps = deps
    this.#closers.push(async () => {
      await deps.shardCopies.close()
      await deps.scrubber.stop()
      await deps.checkpointer.stop()
    })
    deps.map.load()
    deps.plan.load()
    deps.level.planChanged(deps.plan.record)
    this.#redisPorts.attach(deps)
    deps.copies.load()
    deps.map.onChange(() => this.#clients?.maps.changed())
    deps.plan.onChange(() => this.#clients?.checkAccess())
    await this.#listen(deps)
    this.#assertRunning()
    await deps.replicas.recover()
    this.#assertRunning()
    // Enable peer handshakes last, so that a failed start neither sends anything nor records a run id that no peer has seen.
    await deps.handshake.begin()
    this.#assertRunning()
    const forming = deps.joining.begin()
    if (forming !== null) await forming
    this.#assertRunning()
    this.#ticker.start()
    deps.scrubber.start()
    const labels = new LabelPublisher(deps, this.#options.labels ?? {})
    this.#closers.push(async () => labels.close())
    // A halt leaves the raise's proposal unanswered.
    await Promise.race([deps.finalizer.start(), this.halted])
    this.#assertRunning()
  }

  /** Throws if the node halted or stopped while the start awaited something. */
  #assertRunning(): void {
    if (this.#phase !== 'running') throw this.#haltReason ?? new Error('the node has stopped')
  }

  async #listen(deps: NodeDeps): Promise<void> {
    const { clients: own, peers } = this.#addresses
    const hot = new HotKeySampler(deps)
    this.#hot = hot
    const clients = new ClientAcceptor({
      turn: this.#turn,
      service: clientService(deps, {
        status: () => ({ ...this.status(), ...hot.sampleTraffic() }),
        tokenUses: () => clients.tokenReport(deps.plan.record.plan.tokens),
      }),
      tokenUses: this.#tokenUses,
      ...sharedByClients(deps),
      hot,
      timers: this.#runtime.timers,
      admin: this.#options.allowTestAdmin === true ? (request) => this.#requestChange(request) : null,
      access: this.#access,
      audit: new AuditLog(deps.now, this.#event),
    })
    this.#clients = clients
    const accept: Accept = (one) => (one.isClient === true ? clients : deps.pairs.acceptor).accept(one)
    peers.bound(this.#opened('peer', await this.#peerNetwork.listen(peers.listens, accept)))
    own.bound(this.#opened('client', await clients.listen(this.#runtime.network, own.listens)))
  }

  /** Registers the listener for closing and for the status. Returns its address, with the port actually bound. */
  #opened(port: 'client' | 'peer', listener: NetworkListener): string {
    this.addPort(port, listener.usage)
    this.#closers.push(() => listener.close())
    return listener.address
  }

  /** Returns this node's entry in the map, or null if it has none. */
  #known(): MapNode | null {
    return this.#deps?.map.node(this.#deps.self) ?? null
  }

  #synced(ticket: number): void {
    if (this.#phase !== 'running') return
    this.#deps?.journal.synced(ticket)
    this.#deps?.replicas.synced(ticket)
  }

  readonly #event = (event: NodeEvent): void => {
    const { log } = this.#options
    if (log === undefined) return
    // Add the peer's name, because operators know nodes by name, not by directory id.
    const { code, peer } = event
    const name = typeof peer === 'string' ? this.#deps?.map.node(peer)?.name : undefined
    log(name === undefined ? event : { ...event, code, name })
  }

  /** Halts the node because it can no longer uphold its guarantees. It sends no further messages to clients or peers. */
  readonly #halt = (reason: Error): void => {
    if (this.#phase === 'halted' || this.#phase === 'stopped') return
    this.#phase = 'halted'
    this.#haltReason = reason
    this.#event({ code: 'halted', reason: reason.message })
    this.#closeAll(reason).then(
      () => this.#resolveHalted(reason),
      () => this.#resolveHalted(reason),
    )
  }

  /** Stops all output immediately, then closes the open resources in reverse order of opening. */
  #closeAll(reason: Error): Promise<void> {
    this.#ticker.stop()
    this.#deps?.joining.close()
    this.#hot?.close()
    this.#clients?.close()
    this.#deps?.router.close()
    this.#deps?.slotMover.close()
    this.#deps?.broker.close()
    this.#deps?.fairQueuing.stop()
    this.#deps?.pairs.close()
    this.#deps?.replicas.close()
    this.#deps?.largePrograms.terminate()
    this.#turn.stop()
    this.#deps?.journal.end(reason)
    this.#closing = this.#closing.then(() => this.#runClosers())
    return this.#closing
  }

  async #runClosers(): Promise<void> {
    for (let close = this.#closers.pop(); close !== undefined; close = this.#closers.pop())
      try {
        await close()
      } catch (error) {
        this.#event({ code: 'close_failed', reason: asError(error).message })
      }
  }
}
