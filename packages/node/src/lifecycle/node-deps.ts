// Builds and holds the components of a running node. Each component receives this object, and declares in its own file which members it
// uses (docs/internals/node.md, "Dependencies").
//
// A component declares those members with `Pick`, so a test can pass an object with only them. If a cycle or the table of folders
// (packages/node/README.md, "Folders") forbids the import, write out the method signatures instead; the compiler checks them here.
import { ProgramRunner } from '@quorate/redis-commands'
import type { DirId, GroupId, MapNode, ShardMap } from '@quorate/protocol'
import {
  BudgetQueue,
  type Clock,
  type CpuLoad,
  idleMsOf,
  type Disk,
  hasRoomInContainer,
  type Network,
  type ProcessMemory,
  type Random,
  type Runtime,
  type Timers,
} from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import { Checkpointer } from '../replication/checkpoint/checkpointer.ts'
import { DiskMonitor } from '../replication/checkpoint/disk-monitor.ts'
import { DiskReserve } from '../replication/checkpoint/disk-reserve.ts'
import { FollowerSpace } from '../replication/checkpoint/follower-space.ts'
import { SpaceReclaimer } from '../replication/checkpoint/space-reclaimer.ts'
import { Scrubber } from '../replication/checkpoint/scrubber.ts'
import { ShardCopies } from '../replication/checkpoint/shard-copies.ts'
import { SnapshotThrottle } from '../replication/checkpoint/snapshot-throttle.ts'
import type { NodeContext } from '../base/context.ts'
import type { NodeEvent } from '../event.ts'
import { EligibilityMonitor } from '../control/eligibility/eligibility-monitor.ts'
import { StarvationDetector } from '../control/eligibility/starvation-detector.ts'
import { ExceededLimits } from '../base/exceeded-limits.ts'
import { FlightRecorder } from '../flight/flight-recorder.ts'
import type { NodeReplica, ReplicaHost } from '../replication/group/host.ts'
import { GroupCommit } from '../replication/group/group-commit.ts'
import { MemoryBudget } from '../replication/group/memory-budget.ts'
import type { MemorySizes } from '../replication/group/memory-sizes.ts'
import { ClockMonitor } from '../replication/heartbeat/clock-monitor.ts'
import { PeerHealth } from '../replication/heartbeat/peer-health.ts'
import { IdleDetector } from '../replication/heartbeat/idle-detector.ts'
import { Quiescence } from '../replication/heartbeat/quiescence.ts'
import { ReadRounds } from '../replication/heartbeat/read-rounds.ts'
import { Replicas } from '../control/hosting/replicas.ts'
import { Journal } from '../base/journal.ts'
import { PeerHandshake } from '../replication/links/handshake.ts'
import { PeerTransport } from '../replication/links/peer-transport.ts'
import type { LocalIdentity } from '../replication/links/peer-acceptor.ts'
import { ReplicationMonitor } from '../control/members/replication-monitor.ts'
import { ClusterLevel } from '../control/members/cluster-level.ts'
import { SpaceReporter } from '../control/members/space-reporter.ts'
import { FailureReporter } from '../control/members/failure-reporter.ts'
import { LeaderBalancer } from '../control/members/leader-balancer.ts'
import { RoundTrips } from '../replication/heartbeat/round-trips.ts'
import { LevelRaiser } from '../control/members/level-raiser.ts'
import { UpgradeFinalizer } from '../control/members/upgrade-finalizer.ts'
import { LoadReports } from '../control/members/load-reports.ts'
import { Successors } from '../control/members/successors.ts'
import { MapHolder } from '../control/members/map-holder.ts'
import { MembershipDriver } from '../control/members/membership-driver.ts'
import { MetaGroup } from '../control/members/meta-group.ts'
import { NodeViews } from '../control/members/node-views.ts'
import { OperationExecutor } from '../control/members/operation-executor.ts'
import { OperationRouter } from '../control/members/operation-router.ts'
import { Placement } from '../control/members/placement.ts'
import { PlanBroadcast } from '../control/members/plan-broadcast.ts'
import { PlanHolder } from '../control/members/plan-holder.ts'
import { SlotMovesHolder } from '../control/members/slot-moves-holder.ts'
import { SlotMover } from '../control/slot-moves/slot-mover.ts'
import { NearClients } from '../shard/near/near-clients.ts'
import { Broker } from '../pubsub/broker.ts'
import type { NodeSettings } from '../base/settings.ts'
import { FairQueuing } from '../fairness/fair-queuing.ts'
import type { Turn } from '../base/turn.ts'
import { SaturationDetector } from '../fairness/saturation.ts'
import { LargeProgramExecutor } from '../shard/programs/large/large-executor.ts'
import { ProgramExecutor } from '../shard/programs/program-executor.ts'
import { Watches } from '../shard/watch/watches.ts'
import { CertificateMonitor } from './certificate-monitor.ts'
import { HistoryRecorder, type RequestTotals } from './history-recorder.ts'
import { IdleGc } from './idle-gc.ts'
import { AddressAnnouncer } from './address-announcer.ts'
import type { ResolvedNodeOptions } from './resolve-options.ts'
import { ClusterJoiner, type JoinerOptions } from './cluster-joiner.ts'
import { TransferTracker } from '../replication/group/transfer-tracker.ts'
import { LeaderChangeLogger } from './leader-change-logger.ts'
import type { NodeAddresses } from './node-address.ts'
import { PeerDispatcher } from './peer-dispatcher.ts'
import { OverloadCounts } from '../base/overloads.ts'

/** The resources and settings that `create-node.ts` prepares before the components are built. */
export interface NodeStart
  extends
    JoinerOptions,
    Pick<NodeContext, 'settings' | 'storage' | 'turn' | 'peerNetwork' | 'event' | 'halt'> {
  readonly options: ResolvedNodeOptions
  readonly runtime: Runtime
  readonly memorySizes: MemorySizes
  readonly addresses: NodeAddresses
}

/** Invariant: a component's constructor uses only components that were built before it. Its methods may use any component. */
export class NodeDeps implements NodeContext {
  readonly self: DirId
  readonly boot: number
  readonly options: ResolvedNodeOptions
  readonly settings: NodeSettings
  readonly memorySizes: MemorySizes
  readonly addresses: NodeAddresses
  readonly storage: Storage
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly peerNetwork: Network
  readonly effort: CpuLoad | undefined
  /** Null if the runtime provides no memory information. */
  readonly processMemory: ProcessMemory | null
  readonly machineBoot: string | null
  /** Monotonic time in ms. */
  readonly startedAt: number
  readonly event: (event: NodeEvent) => void
  readonly halt: (error: Error) => void
  readonly overloads: OverloadCounts = new OverloadCounts()

  // This node's log and memory, and its copies of the meta group's state.
  readonly journal: Journal
  readonly memory: MemoryBudget
  readonly plan: PlanHolder
  readonly level: ClusterLevel
  readonly map: MapHolder
  readonly slotMoves: SlotMovesHolder = new SlotMovesHolder()
  readonly joining: ClusterJoiner

  // Peers and heartbeats.
  readonly peerHealth: PeerHealth
  readonly roundTrips: RoundTrips = new RoundTrips(this)
  readonly starvation: StarvationDetector
  readonly nodes: NodeViews
  readonly clocks: ClockMonitor
  readonly idleness: IdleDetector = new IdleDetector()
  readonly rounds: ReadRounds
  readonly handshake: PeerHandshake
  readonly certificates: CertificateMonitor = new CertificateMonitor(this)
  readonly eligibility: EligibilityMonitor
  readonly quiet: Quiescence<NodeReplica>
  readonly listener: PeerDispatcher
  readonly pairs: PeerTransport
  readonly broker: Broker
  readonly fairQueuing: FairQueuing
  readonly saturation: SaturationDetector = new SaturationDetector(this)
  readonly exceededLimits: ExceededLimits

  // Replicas and their state on disk.
  readonly reclaimer: SpaceReclaimer
  readonly followerSpace: FollowerSpace = new FollowerSpace(this)
  readonly diskMonitor: DiskMonitor = new DiskMonitor(this)
  readonly checkpointer: Checkpointer
  readonly flight: FlightRecorder
  readonly nearClients: NearClients
  readonly watches: Watches
  readonly programs: ProgramExecutor
  readonly largePrograms: LargeProgramExecutor
  readonly host: ReplicaHost
  readonly replicas: Replicas
  readonly scrubber: Scrubber
  /** Copies of shards that clients are reading, for backups. */
  readonly shardCopies: ShardCopies

  // Group membership, admin operations and slot moves.
  readonly meta: MetaGroup
  readonly placement: Placement
  readonly failureReports: FailureReporter
  readonly planBroadcast: PlanBroadcast
  readonly executor: OperationExecutor
  readonly router: OperationRouter
  readonly levelRaiser: LevelRaiser = new LevelRaiser(this)
  readonly finalizer: UpgradeFinalizer
  readonly driver: MembershipDriver = new MembershipDriver(this)
  readonly loads: LoadReports = new LoadReports(this)
  readonly successors: Successors = new Successors(this)
  readonly balancer: LeaderBalancer
  readonly copies: ReplicationMonitor
  readonly slotMover: SlotMover

  readonly history: HistoryRecorder
  readonly #announcer = new AddressAnnouncer(this)
  readonly #spaceReporter = new SpaceReporter(this)
  readonly #idleGc: IdleGc
  readonly transfers: TransferTracker = new TransferTracker(() => this.now())
  readonly #leaderChangeLogger: LeaderChangeLogger

  constructor(start: NodeStart) {
    const { runtime, storage } = start
    this.self = storage.identity.dirId
    this.boot = storage.identity.boot
    this.options = start.options
    this.settings = start.settings
    this.memorySizes = start.memorySizes
    this.addresses = start.addresses
    this.storage = storage
    this.turn = start.turn
    this.clock = runtime.clock
    this.timers = runtime.timers
    this.random = runtime.random
    this.disk = runtime.disk
    this.peerNetwork = start.peerNetwork
    this.effort = runtime.effort
    this.processMemory = runtime.memory ?? null
    this.machineBoot = runtime.machineBoot?.() ?? null
    this.startedAt = this.now()
    this.event = start.event
    this.halt = start.halt

    this.journal = new Journal(storage.log, this.turn)
    this.memory = new MemoryBudget(storage, this.memorySizes)
    this.plan = new PlanHolder(this)
    this.level = new ClusterLevel(this)
    this.map = new MapHolder(this)
    this.joining = new ClusterJoiner(this, start)

    this.peerHealth = new PeerHealth(this.self, this.clock)
    this.starvation = new StarvationDetector(this)
    this.nodes = new NodeViews(this)
    this.clocks = new ClockMonitor(this.clock)
    this.rounds = new ReadRounds(this, this.#requestReadRound, runtime.counterStart)
    this.handshake = new PeerHandshake(this)
    this.eligibility = new EligibilityMonitor(this)
    this.quiet = new Quiescence<NodeReplica>(this, runtime.counterStart)
    this.listener = new PeerDispatcher(this)
    this.pairs = new PeerTransport(this)
    this.broker = new Broker(this, this.options.events)
    this.fairQueuing = new FairQueuing(this)
    this.exceededLimits = new ExceededLimits(this)

    this.reclaimer = new SpaceReclaimer(this)
    this.checkpointer = new Checkpointer(this)
    this.flight = new FlightRecorder(this)
    this.nearClients = new NearClients(this)
    this.watches = new Watches(this)
    this.programs = new ProgramExecutor(this.turn, runtime.acceptPriority, runnerWithin(this.processMemory))
    this.largePrograms = new LargeProgramExecutor(this)
    this.host = this.#replicaHost()
    this.replicas = new Replicas(this)
    this.scrubber = new Scrubber(this)
    this.shardCopies = new ShardCopies(this)

    this.meta = new MetaGroup(this)
    this.placement = new Placement(this)
    this.failureReports = new FailureReporter(this)
    this.planBroadcast = new PlanBroadcast(this)
    this.executor = new OperationExecutor(this)
    this.router = new OperationRouter(this)
    this.finalizer = new UpgradeFinalizer(this)
    this.balancer = new LeaderBalancer(this)
    this.copies = new ReplicationMonitor(this)
    this.slotMover = new SlotMover(this)
    this.history = new HistoryRecorder(this)
    this.#idleGc = new IdleGc(this)
    this.#leaderChangeLogger = new LeaderChangeLogger(this.map, this.event)
    this.#subscribeToMetadata()
  }

  #subscribeToMetadata(): void {
    this.map.onChange((map) => this.applyMap(map))
    this.plan.onChange(() => this.#applyPlan())
    this.level.onChange(() => this.#applyLevel())
    this.slotMoves.onChange(() => this.#applySlotMoves())
  }

  /** Returns monotonic time in ms. */
  readonly now = (): number => this.clock.monotonicMs()

  readonly #requestReadRound = (): void => this.turn.at('read', this.pairs.beginReadRoundIfDue)
  readonly idleMs = (): number => idleMsOf(this.clock, this.effort)

  identity(): LocalIdentity {
    const { dirId, boot, clusterId } = this.storage.identity
    return { dirId, boot, clusterId, mapEpoch: this.map.epoch }
  }

  /** Returns the map entry that this node should have, with its advertised addresses. */
  ownNode(): MapNode {
    const { clients, peers } = this.addresses
    const known = this.map.node(this.self)
    return {
      dirId: this.self,
      name: this.storage.identity.name,
      peerAddress: peers.advertisedAddress(known?.peerAddress),
      clientAddress: clients.advertisedAddress(known?.clientAddress),
    }
  }

  /**
   * Sends heartbeats when a tick is late. The tick itself is deferred until pending messages have been read, but heartbeats cannot wait:
   * after several long event loop turns in a row, peers would have received nothing.
   */
  late(): void {
    // Responses are late too, so leave idle mode. Otherwise peers would delay their responses until their next heartbeat.
    this.idleness.recordActivity()
    this.pairs.sendHeartbeats()
  }

  /**
   * Called once per heartbeat interval. Runs the timers of groups with pending work, then sends the heartbeats. `now` is monotonic time in
   * ms. `requests` is undefined until the client port is open.
   */
  tick(now: number, requests: RequestTotals | undefined): void {
    this.clocks.ticked()
    this.starvation.tick(now)
    this.roundTrips.tick(now)
    this.certificates.tick(now)
    if (this.eligibility.checkDisk()) this.quiet.mapChanged()
    this.quiet.tick()
    this.followerSpace.tick()
    this.#spaceReporter.tick()
    this.meta.tick()
    this.failureReports.tick()
    this.planBroadcast.tick()
    this.levelRaiser.tick()
    this.finalizer.tick(now)
    this.driver.tick()
    this.balancer.tick()
    this.copies.tick()
    this.slotMover.tick()
    this.#announcer.tick()
    this.replicas.tick()
    this.#idleGc.tick()
    this.eligibility.shedLeadership()
    // This must come after everything that steps replicas, so that no heartbeat is sent for a leader that has just stepped down.
    this.pairs.tick()
    this.joining.tick(now)
    this.broker.tick()
    this.fairQueuing.tick(now)
    this.saturation.tick(now)
    this.diskMonitor.tick(now)
    this.history.tick(now, requests)
  }

  /** Called on each tick for each replica with pending work. Returns `skip` if its Raft core must not receive this tick. */
  checkReplica(replica: NodeReplica): 'tick' | 'skip' {
    const hosted = this.replicas.get(replica.group)
    // A follower may have left entries to apply, and it cannot campaign before it has applied its configuration.
    hosted?.replica.apply.flush()
    if (replica.condition !== 'live') return 'skip'
    if (this.map.map !== null) hosted?.shard?.claimFirstSlots(this.map.map)
    if (replica.isLeader) this.successors.sampleCommitIndex(replica)
    return this.eligibility.checkReplica(replica, hosted?.sender)
  }

  /** Updates peers and replicas after the map has changed or been loaded. */
  applyMap(map: ShardMap): void {
    // A starting node must not contact its peers. It applies the newest map at the end of its startup.
    if (!this.handshake.hasStarted) return
    this.pairs.setNodes(map.nodes.filter((node) => node.dirId !== this.self))
    // A new member may have connected before it was in the map.
    for (const { hello } of this.pairs.acceptor.callers())
      if (this.map.node(hello.dirId) !== null) this.level.helloReceived(hello)
    this.loads.setMembers(map.nodes)
    this.replicas.applyMap(map)
    this.quiet.mapChanged()
    this.quiet.heartbeats.forgetRemoved(map.removed)
    this.pairs.broadcast({ type: 'map', map })
  }

  #applyPlan(): void {
    this.level.planChanged(this.plan.record)
    this.planBroadcast.sendPlan()
    this.broker.checkRights()
    for (const { shard } of this.replicas.all()) shard?.limitChanged()
  }

  #applyLevel(): void {
    this.pairs.levelChanged()
    this.replicas.stopIfOutdated()
    for (const { shard } of this.replicas.all()) shard?.levelChanged()
  }

  #applySlotMoves(): void {
    this.watches.recordMoves(this.slotMoves.moves)
    this.planBroadcast.sendSlotMoves()
    this.slotMover.tick()
  }

  #leadershipChanged(group: GroupId): void {
    this.quiet.changed(group)
    this.balancer.leadershipChanged()
    const hosted = this.replicas.get(group)
    if (hosted === undefined) return
    if (!hosted.replica.isLeader) hosted.sender.stop()
    this.transfers.changed(hosted.replica)
    this.#leaderChangeLogger.changed(hosted.replica)
  }

  #replicaHost(): ReplicaHost {
    return {
      turn: this.turn,
      timers: this.timers,
      store: this.storage.store,
      settings: this.settings,
      journal: this.journal,
      groupCommit: new GroupCommit(this),
      largeReads: new BudgetQueue(this.turn.budget),
      map: this.map,
      peers: this.pairs,
      broker: this.broker,
      peerHealth: this.peerHealth,
      rounds: this.rounds,
      quiet: this.quiet,
      memory: this.memory,
      reserve: new DiskReserve(this),
      followerSpace: this.followerSpace,
      checkpoints: this.checkpointer,
      snapshotThrottle: new SnapshotThrottle(() => this.plan.record.plan.bytesPerSecond),
      flight: this.flight,
      eligibility: this.eligibility,
      hasLevel: this.level.has,
      requireLevel: this.level.require,
      redisSettings: () => this.plan.record.plan.redis,
      planEpoch: () => (this.plan.record.isReadable ? this.plan.record.epoch : 0),
      now: this.now,
      idleMs: this.idleMs,
      draw: () => this.random.next(),
      leadershipChanged: (group) => this.#leadershipChanged(group),
      event: this.event,
      observer: this.options.observer,
      removed: (group, removals) => this.options.removed?.(group, removals),
      halt: this.halt,
    }
  }
}

const runnerWithin = (memory: ProcessMemory | null): ProgramRunner =>
  new ProgramRunner((bytes) => memory === null || hasRoomInContainer(memory, bytes))
