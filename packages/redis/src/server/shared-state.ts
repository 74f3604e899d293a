// The state that the Redis ports of one node share.
import type { Socket } from 'node:net'
import type { PortLink } from '@quorate/protocol'
import { BudgetQueue, sharedEndOfTurn, type Timers, TurnBudget } from '@quorate/runtime'
import { ClientDirectory, type DirectoryCluster } from '../peers/client-directory.ts'
import { MapReaders } from '../peers/map-readers.ts'
import { Peers } from '../peers/peers.ts'
import { ScanCursors } from '../peers/scan-cursors.ts'
import { ScriptFiles, type ScriptFilesOptions } from '../peers/script-files.ts'
import { ShardedSubscriptions } from '../peers/sharded-subscriptions.ts'
import { SharedScripts } from '../peers/shared-scripts.ts'
import { CLIENT_MEMORY_UNITS, ClientMemory } from '../state/client-memory.ts'
import { scriptCache } from '../state/script-cache.ts'
import { LargeMemory } from '../state/large-memory.ts'
import { SlowLog } from '../state/slow-log.ts'
import { StallDetector } from '../state/stall-detector.ts'
import { TimeSlice } from '../state/time-slice.ts'
import { NodeTracking } from '../tracking/node-tracking.ts'
import { createRealPortRuntime, type PortRuntime } from '../state/port-runtime.ts'

export interface SharedState {
  readonly runtime: PortRuntime
  /** The wall clock of the ports, in whole ms. */
  readonly now: () => number
  /** Differs at each start of the node. */
  readonly runId: string
  /** All connections with replies in a turn share one callback. */
  readonly endOfTurn: Timers['endOfTurn']
  readonly idleCloses: BudgetQueue
  readonly listingStarts: BudgetQueue
  readonly turnBudget: TurnBudget
  readonly slice: TimeSlice
  readonly largeMemory: LargeMemory
  readonly clientMemory: ClientMemory
  readonly slowLog: SlowLog
  readonly stalls: StallDetector
  /** See `ReaderCheck`. */
  readonly exemptSockets: Set<Socket>
  readonly scripts: SharedScripts
  readonly cursors: ScanCursors
  readonly mapReaders: MapReaders
  readonly shardedSubscriptions: ShardedSubscriptions
  readonly clientDirectory: ClientDirectory
  readonly nodeTracking: NodeTracking
}

export interface SharedStateOptions {
  /** Reaches the ports of the other nodes. Without it, the node keeps its scripts, clients and cursors to itself. */
  readonly link?: PortLink
  /** Without it, no token reaches the clients of another token. */
  readonly cluster?: DirectoryCluster
  /** Without it, loaded scripts are only in memory. */
  readonly scriptFiles?: ScriptFilesOptions | undefined
  /** The wall clock of the ports. Default: that of `runtime`. */
  readonly now?: () => number
  /** Default: the real one. */
  readonly runtime?: PortRuntime
  /** The node's budget. By default, the ports have their own. */
  readonly turnBudget?: TurnBudget
}

/** `commandBytesMax` is the largest body of a program that the node accepts. */
export function createSharedState(
  commandBytesMax?: number,
  { link, cluster, scriptFiles, runtime = createRealPortRuntime(), ...options }: SharedStateOptions = {},
): SharedState {
  const { clock, timers, random } = runtime
  const { now = (): number => Math.floor(clock.wallMs()), turnBudget = new TurnBudget(timers) } = options
  const runId = Buffer.from(random.bytes(20)).toString('hex')
  const peers = new Peers(link)
  const files = scriptFiles === undefined ? null : new ScriptFiles(scriptFiles)
  const largeMemory = new LargeMemory(timers, commandBytesMax)
  return {
    runtime,
    now,
    runId,
    endOfTurn: sharedEndOfTurn(timers),
    idleCloses: new BudgetQueue(turnBudget),
    listingStarts: new BudgetQueue(turnBudget),
    turnBudget,
    slice: new TimeSlice(runtime),
    largeMemory,
    clientMemory: new ClientMemory(CLIENT_MEMORY_UNITS * largeMemory.commandBytesMax),
    slowLog: new SlowLog(),
    stalls: new StallDetector(clock),
    exemptSockets: new Set(),
    scripts: new SharedScripts(scriptCache, peers, files, runtime),
    cursors: new ScanCursors(peers),
    mapReaders: new MapReaders(peers),
    shardedSubscriptions: new ShardedSubscriptions(peers),
    clientDirectory: new ClientDirectory(peers, { runtime, now, cluster }),
    nodeTracking: new NodeTracking(peers, runId, turnBudget),
  }
}
