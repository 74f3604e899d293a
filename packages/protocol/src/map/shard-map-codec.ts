// The binary encoding of the shard map, used in frames, in the meta group's state and in a node's cached copy.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { ClusterId, DirId } from '../identity.ts'
import { limits } from '../limits.ts'
import type { MapChange, MapGroup, MapNode, MapReplica, ShardMap } from './shard-map.ts'
import { validateShardMap } from './check-shard-map.ts'
import { packSlots, readPackedSlots } from './packed-slots.ts'
import { encodeSlotRuns, readSlotRuns } from './slot-runs.ts'
import { offHeap } from '../bytes/off-heap.ts'

const SHARD_MAP_VERSION = 2
/** Map format 3 is format 2 with `bytesMax` after the slots. Used only for clusters with a size limit. */
const BOUNDED_MAP_VERSION = 3
/** Like version 3, but with bit-packed slots and an optional size limit. Used only on the wire; stored maps are run-length encoded. */
const PACKED_MAP_VERSION = 4
/** The initial buffer size. It is enough for most maps, and the writer grows for larger ones. */
const CAPACITY_BYTES = 4096

/** Returns the map of a cluster that is not formed yet: epoch 0, no nodes, no groups, every slot unassigned. */
export function emptyShardMap(clusterId: ClusterId): ShardMap {
  const slots = new Uint32Array(limits.slots)
  return {
    clusterId,
    epoch: 0,
    nodes: [],
    nextIncarnation: 1,
    leaving: [],
    removed: [],
    groups: [],
    bytesMax: 0,
    slots,
  }
}

/**
 * The encoding of the slot table: run-length, which every release can read, or bit-packed, for receivers that advertise
 * `FEATURE_PACKED_MAPS`.
 */
export type SlotEncoding = 'runs' | 'packed'

/** A cache of encoded maps. Maps are immutable and are sent to every client and peer, so each is validated and encoded only once. */
const encoded = { runs: new WeakMap<ShardMap, Uint8Array>(), packed: new WeakMap<ShardMap, Uint8Array>() }

/** Encodes a map, and asserts that `decodeShardMap` would accept it. The returned bytes are shared, so do not modify them. */
export function encodeShardMap(map: ShardMap, form: SlotEncoding = 'runs'): Uint8Array {
  const before = encoded[form].get(map)
  if (before !== undefined) return before
  const bytes = encode(map, form === 'packed')
  encoded[form].set(map, bytes)
  return bytes
}

function encode(map: ShardMap, isPacked: boolean): Uint8Array {
  const problem = validateShardMap(map)
  if (problem !== null) assert.fail(`invalid shard map: ${problem}`)
  const writer = new ByteWriter(CAPACITY_BYTES)
  const isBounded = map.bytesMax !== 0
  const version = isBounded ? BOUNDED_MAP_VERSION : SHARD_MAP_VERSION
  writer.u8(isPacked ? PACKED_MAP_VERSION : version, 'map version')
  writer.identity(map.clusterId, 'clusterId')
  writer.natural(map.epoch, 'epoch')
  writer.u16(map.nodes.length, 'nodes')
  for (const node of map.nodes) writeNode(writer, node)
  writer.positive(map.nextIncarnation, 'nextIncarnation')
  writeDirectories(writer, map.leaving)
  writeDirectories(writer, map.removed)
  writer.u16(map.groups.length, 'groups')
  for (const group of map.groups) writeGroup(writer, group)
  writer.raw(isPacked ? packSlots(map.slots, idsOf(map.groups)) : encodeSlotRuns(map.slots))
  if (isPacked) writer.natural(map.bytesMax, 'bytesMax')
  else if (isBounded) writer.positive(map.bytesMax, 'bytesMax')
  return writer.finish()
}

/**
 * The most recently decoded map. Clients and nodes receive the same map from every node they connect to, so this cache avoids duplicate
 * copies.
 */
let last: { readonly bytes: Buffer; readonly map: ShardMap } | null = null

/**
 * Decodes a map that spans all of `bytes`. The result holds no reference to `bytes`. It is shared, so do not modify it.
 * @throws BadFrameError if the map is malformed or inconsistent (a slot of an unknown group, a replica on an unknown node, a duplicate name
 * ...)
 */
export function decodeShardMap(bytes: Uint8Array): ShardMap {
  if (last?.bytes.equals(offHeap(bytes)) === true) return last.map
  const map = decode(bytes)
  last = { bytes: Buffer.from(bytes), map }
  return map
}

function decode(bytes: Uint8Array): ShardMap {
  const reader = new ByteReader(bytes)
  const version = reader.u8()
  if (version < SHARD_MAP_VERSION || version > PACKED_MAP_VERSION) reader.fail('unknown map version')
  const clusterId = reader.identity()
  const epoch = reader.natural()
  const nodes: MapNode[] = []
  for (let left = reader.u16(); left > 0; left -= 1) nodes.push(readNode(reader))
  const nextIncarnation = reader.positive()
  const leaving = readDirectories(reader)
  const removed = readDirectories(reader)
  const groups: MapGroup[] = []
  for (let left = reader.u16(); left > 0; left -= 1) groups.push(readGroup(reader))
  const slots = version === PACKED_MAP_VERSION ? readPackedSlots(reader, idsOf(groups)) : readSlotRuns(reader)
  const bytesMax = readBytesMax(reader, version)
  const map: ShardMap = {
    clusterId,
    epoch,
    nodes,
    nextIncarnation,
    leaving,
    removed,
    groups,
    bytesMax,
    slots,
  }
  reader.end()
  const problem = validateShardMap(map)
  if (problem !== null) reader.fail(problem)
  return map
}

function readBytesMax(reader: ByteReader, version: number): number {
  if (version === PACKED_MAP_VERSION) return reader.natural()
  return version === BOUNDED_MAP_VERSION ? reader.positive() : 0
}

const idsOf = (groups: readonly MapGroup[]): number[] => groups.map(({ group }) => group)

function writeNode(writer: ByteWriter, node: MapNode): void {
  writer.identity(node.dirId, 'dirId')
  writer.text(node.name, limits.nameBytes, 'node name')
  writer.text(node.peerAddress, limits.addressBytes, 'peer address')
  writer.text(node.clientAddress, limits.addressBytes, 'client address')
}

function readNode(reader: ByteReader): MapNode {
  const dirId = reader.identity()
  const name = reader.text(limits.nameBytes)
  const peerAddress = reader.text(limits.addressBytes)
  return { dirId, name, peerAddress, clientAddress: reader.text(limits.addressBytes) }
}

function writeDirectories(writer: ByteWriter, directories: readonly DirId[]): void {
  writer.u16(directories.length, 'directories')
  for (const dirId of directories) writer.identity(dirId, 'dirId')
}

function readDirectories(reader: ByteReader): DirId[] {
  const directories: DirId[] = []
  for (let left = reader.u16(); left > 0; left -= 1) directories.push(reader.identity())
  return directories
}

function writeGroup(writer: ByteWriter, { group, foundedAt, replicas, founders, change }: MapGroup): void {
  writer.u32(group, 'group')
  writer.natural(foundedAt, 'foundedAt')
  writer.u8(replicas.length, 'replicas')
  for (const { incarnation, node } of replicas) {
    writer.positive(incarnation, 'incarnation')
    writer.identity(node, 'dirId')
  }
  writeIncarnations(writer, founders)
  writer.flag(change !== null)
  if (change === null) return
  writer.positive(change.id, 'change')
  writeIncarnations(writer, change.target)
  writer.flag(change.cancelled)
  writer.natural(change.term, 'term')
}

function readGroup(reader: ByteReader): MapGroup {
  const group = reader.u32()
  const foundedAt = reader.natural()
  const replicas: MapReplica[] = []
  for (let left = reader.u8(); left > 0; left -= 1) {
    const incarnation = reader.positive()
    replicas.push({ incarnation, node: reader.identity() })
  }
  const founders = readIncarnations(reader)
  const change = reader.flag() ? readChange(reader) : null
  return { group, replicas, founders, change, foundedAt }
}

function readChange(reader: ByteReader): MapChange {
  const id = reader.positive()
  const target = readIncarnations(reader)
  const cancelled = reader.flag()
  return { id, target, cancelled, term: reader.natural() }
}

function writeIncarnations(writer: ByteWriter, incarnations: readonly number[]): void {
  writer.u8(incarnations.length, 'incarnations')
  for (const incarnation of incarnations) writer.positive(incarnation, 'incarnation')
}

function readIncarnations(reader: ByteReader): number[] {
  const incarnations: number[] = []
  for (let left = reader.u8(); left > 0; left -= 1) incarnations.push(reader.positive())
  return incarnations
}
