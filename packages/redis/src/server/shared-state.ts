// The state that the Redis ports of one node share.
import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'
import type { PortLink } from '@quorate/protocol'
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
import { NodeTracking } from '../tracking/node-tracking.ts'

export interface SharedState {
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
  /** The wall clock of the ports. Default: `Date.now`. */
  readonly now?: () => number
  /** Differs at each start of the node. Default: a random one. */
  readonly runId?: string
}

/** `commandBytesMax` is the largest body of a program that the node accepts. */
export function createSharedState(
  commandBytesMax?: number,
  { link, cluster, scriptFiles, now, runId = randomUUID() }: SharedStateOptions = {},
): SharedState {
  const peers = new Peers(link)
  const files = scriptFiles === undefined ? null : new ScriptFiles(scriptFiles)
  const largeMemory = new LargeMemory(commandBytesMax)
  return {
    largeMemory,
    clientMemory: new ClientMemory(CLIENT_MEMORY_UNITS * largeMemory.commandBytesMax),
    slowLog: new SlowLog(),
    stalls: new StallDetector(),
    exemptSockets: new Set(),
    scripts: new SharedScripts(scriptCache, peers, files),
    cursors: new ScanCursors(peers),
    mapReaders: new MapReaders(peers),
    shardedSubscriptions: new ShardedSubscriptions(peers),
    clientDirectory: new ClientDirectory(peers, { now, cluster }),
    nodeTracking: new NodeTracking(peers, runId),
  }
}
