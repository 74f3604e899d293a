// Replicated state of the meta group: nodes, groups, slots, epochs. Deterministic and synchronous, like the state of a shard.
import { createHash } from 'node:crypto'
import {
  type Answer,
  BadFrameError,
  decodeShardMap,
  emptyShardMap,
  encodeShardMap,
  limits,
  type MapGroup,
  META_GROUP,
  type ShardMap,
  supersededName,
  validateShardMap,
} from '@quorate/protocol'
import type { AppliedEntry, Frozen, ReplicatedState, RowChange, RowKey } from '@quorate/state-machine'
import type { BanCommand } from './ban-command.ts'
import { banNodes } from './ban-nodes.ts'
import { type ChangeResult, changeMembers, metaReplicas } from './change-members.ts'
import { ascending } from './members.ts'
import type { Refusal } from './refusal.ts'
import { decodeMetaCommand, type MetaCommand } from './meta-command.ts'
import { placeReplicas, placeSlots } from './placement.ts'
import { decodePlanRecord, encodePlanRecord, noPlan, type PlanRecord, planRecord } from './plan-record.ts'
import { changeSlots } from './slots/change-slots.ts'
import { epochOfIndex, stateAfterRecovery, recoveriesBefore } from './slots/recovered-numbers.ts'
import type { SlotCommand, SlotReport } from './slots/slot-command.ts'
import { decodeSlotRecord, encodeSlotRecord, noSlotRecord, type SlotRecord } from './slots/slot-record.ts'

/** The row kinds for the map, the plan and the slot moves, in storage order. Shards use lower kinds. */
const MAP_ROW_KIND = 16
const PLAN_ROW_KIND = 17
const SLOTS_ROW_KIND = 18
const ROW_KEY = new Uint8Array([1])
const FORMAT = 2
/** The checkpoint format that includes a plan. Versions without plan support refuse it instead of silently losing the plan. */
const PLAN_FORMAT = 3
/** The checkpoint formats that include slot moves, with and without a plan. */
const SLOTS_FORMAT = 4
const SLOTS_ONLY_FORMAT = 5

/**
 * The incarnation of the bootstrap node's meta group replica. It is a constant, because that replica exists before there is a log to issue
 * incarnations.
 */
export const FIRST_INCARNATION = 1

interface MetaFields {
  map: ShardMap
  plan: PlanRecord
  slots: SlotRecord
  shards: number
  replicas: number
  open: boolean
}

/** Invariants: each incarnation is minted once; `map.epoch` is the index of the log entry that last changed the map. */
export class MetaState implements ReplicatedState {
  #appliedIndex: number
  #appliedTerm: number
  #clock: number
  /** Always null, because meta group commands read no rows. */
  readonly scan: null = null
  /** The map is small, so it is not charged against any memory limit. */
  readonly overlayBytes = 0
  readonly #fields: MetaFields
  /** Why the latest command was refused. Only the proposer needs this, so it is not part of the replicated state. */
  #refused: Refusal | null = null
  #cachedHash: { readonly index: number; readonly hash: string } | null = null

  private constructor(
    applied: { readonly index: number; readonly term: number; readonly clock: number },
    fields: MetaFields,
  ) {
    this.#appliedIndex = applied.index
    this.#appliedTerm = applied.term
    this.#clock = applied.clock
    this.#fields = fields
  }

  static create(clusterId: string): MetaState {
    const map = { ...emptyShardMap(clusterId), nextIncarnation: FIRST_INCARNATION + 1 }
    return new MetaState(
      { index: 0, term: 0, clock: 0 },
      {
        map,
        plan: noPlan,
        slots: noSlotRecord,
        shards: 0,
        replicas: 0,
        open: false,
      },
    )
  }

  /**
   * Restores the state from the header and rows of a checkpoint or snapshot. The rows are the map, followed by the plan and the slot moves
   * if present. Throws a `BadFrameError` for malformed input.
   */
  static restore(
    applied: { readonly index: number; readonly term: number },
    machine: Uint8Array,
    rows: readonly Uint8Array[],
  ): MetaState {
    const view = new DataView(machine.buffer, machine.byteOffset, machine.byteLength)
    const [mapRow, second, third] = rows
    if (
      machine.length !== MACHINE_BYTES ||
      mapRow === undefined ||
      rows.length !== rowCountOf(view.getUint8(0))
    )
      throw new BadFrameError('unsupported format of the meta group checkpoint')
    const [planRow, slotsRow] = view.getUint8(0) === SLOTS_ONLY_FORMAT ? [undefined, second] : [second, third]
    return new MetaState(
      { ...applied, clock: view.getFloat64(1, true) },
      {
        map: decodeShardMap(mapRow),
        plan: planRow === undefined ? noPlan : decodePlanRecord(planRow),
        slots: slotsRow === undefined ? noSlotRecord : decodeSlotRecord(slotsRow),
        shards: view.getUint32(9, true),
        replicas: view.getUint32(13, true),
        open: view.getUint8(17) === 1,
      },
    )
  }

  get appliedIndex(): number {
    return this.#appliedIndex
  }

  get appliedTerm(): number {
    return this.#appliedTerm
  }

  get clock(): number {
    return this.#clock
  }

  /** Returns the map's epoch, which is a log index, because the meta group has no separate version counter. */
  get lastVersion(): number {
    return this.#fields.map.epoch
  }

  /** Immutable: each change makes a new map. */
  get map(): ShardMap {
    return this.#fields.map
  }

  /** Immutable, like the map. */
  get plan(): PlanRecord {
    return this.#fields.plan
  }

  /** The open slot moves, and the bookkeeping for retired shards. Immutable, like the map. */
  get slots(): SlotRecord {
    return this.#fields.slots
  }

  /**
   * The unique number of the last applied command. It becomes the new epoch, or the id of the membership change or slot move that the
   * command opens.
   */
  get number(): number {
    return epochOfIndex(this.#appliedIndex, this.#fields.slots.recoveries)
  }

  get formed(): boolean {
    return this.#fields.map.epoch > 0
  }

  get open(): boolean {
    return this.#fields.open
  }

  /** Why the latest command was refused; null if it took effect, or if its type does not report refusals. */
  get refused(): Refusal | null {
    return this.#refused
  }

  prefetch(): readonly RowKey[] {
    return []
  }

  apply(entry: AppliedEntry): readonly (readonly Answer[])[] {
    if (entry.index !== this.#appliedIndex + 1)
      throw new Error(`meta log entry ${entry.index} does not follow applied index ${this.#appliedIndex}`)
    this.#appliedIndex = entry.index
    this.#appliedTerm = entry.term
    this.#clock = Math.max(this.#clock, entry.stamp)
    this.#refused = null
    if (entry.type !== 'commands') return []
    let command: MetaCommand
    try {
      command = decodeMetaCommand(entry.payload)
    } catch (error) {
      if (error instanceof BadFrameError) return [[]]
      throw error
    }
    this.#execute(command, this.number)
    return [[]]
  }

  freeze(): Frozen {
    const { map, plan, slots, shards, replicas, open } = this.#fields
    const machine = new Uint8Array(MACHINE_BYTES)
    const view = new DataView(machine.buffer)
    view.setUint8(0, formatOf(plan.epoch > 0, slots.epoch > 0))
    view.setFloat64(1, this.#clock, true)
    view.setUint32(9, shards, true)
    view.setUint32(13, replicas, true)
    view.setUint8(17, open ? 1 : 0)
    // Write all rows even if they are unchanged. Commands are rare, and a checkpoint without the rows could not be restored.
    const changes: RowChange[] = [{ kind: MAP_ROW_KIND, slot: 0, key: ROW_KEY, value: encodeShardMap(map) }]
    if (plan.epoch > 0)
      changes.push({ kind: PLAN_ROW_KIND, slot: 0, key: ROW_KEY, value: encodePlanRecord(plan) })
    if (slots.epoch > 0)
      changes.push({ kind: SLOTS_ROW_KIND, slot: 0, key: ROW_KEY, value: encodeSlotRecord(slots) })
    return {
      appliedIndex: this.#appliedIndex,
      appliedTerm: this.#appliedTerm,
      machine,
      changes,
      changeCount: changes.length,
    }
  }

  release(): void {}

  /** Cached per applied index, because the hash is read more often than the state changes. */
  stateHash(): string {
    if (this.#cachedHash?.index === this.#appliedIndex) return this.#cachedHash.hash
    const { map, plan, slots, shards, replicas, open } = this.#fields
    const sum = createHash('sha256').update(encodeShardMap(map))
    if (plan.epoch > 0) sum.update(encodePlanRecord(plan))
    if (slots.epoch > 0) sum.update(encodeSlotRecord(slots))
    const hash = sum.update([this.#clock, shards, replicas, open].join(' ')).digest('hex').slice(0, 32)
    this.#cachedHash = { index: this.#appliedIndex, hash }
    return hash
  }

  #execute(command: MetaCommand, index: number): void {
    switch (command.type) {
      case 'form':
        return this.#form(command, index)
      case 'open':
        return this.#openShards(index)
      case 'addNode':
        return this.#addNode(command, index)
      case 'assign':
      case 'cancel':
      case 'removeNode':
      case 'claim':
      case 'settle':
        return this.#changeMembers(command, index)
      case 'plan':
        if (this.formed) this.#fields.plan = planRecord(index, command.text)
        return
      case 'openShard':
      case 'moveSlots':
      case 'undoMove':
      case 'retireShard':
      case 'slotsMoved':
      case 'moveEnded':
      case 'shardRecovered':
      case 'slotsFound':
      case 'shardCounted':
        return this.#changeSlots(command, index)
      case 'banNodes':
        return this.#ban(command, index)
    }
  }

  #ban(command: BanCommand, number: number): void {
    const isRecovered = command.survivors.some(({ group }) => group === META_GROUP)
    if (isRecovered && command.map !== undefined) this.#adoptMap(command.map)
    this.#changeMap(banNodes(this.#fields.map, command), number)
    if (!isRecovered) return
    // Complete the recovery even if `banNodes` refused the command, because the meta group may have lost log entries either way.
    this.#refused = null
    const { map, slots } = stateAfterRecovery(
      this.#fields,
      this.#appliedIndex,
      command.needsReconciliation === true,
    )
    this.#fields.slots = slots
    this.#change(slots.epoch, map)
    // Raise the plan's epoch. Nodes may still hold a later plan that the meta group has lost, and the recovered plan must supersede it.
    if (this.#fields.plan.epoch > 0) this.#fields.plan = { ...this.#fields.plan, epoch: slots.epoch }
  }

  #adoptMap(newest: ShardMap): void {
    const { map, slots } = this.#fields
    if (newest.clusterId !== map.clusterId) return
    this.#fields.map = {
      ...newest,
      nextIncarnation: Math.max(newest.nextIncarnation, map.nextIncarnation),
    }
    this.#fields.slots = { ...slots, recoveries: Math.max(slots.recoveries, recoveriesBefore(newest.epoch)) }
    this.#fields.open = newest.groups.length > 1
  }

  #changeMap(result: ChangeResult, index: number): void {
    if ('refused' in result) this.#refused = result.refused
    else this.#change(index, result.map)
  }

  #changeMembers(command: Parameters<typeof changeMembers>[1], index: number): void {
    if (!this.#fields.open && command.type !== 'claim' && command.type !== 'settle') {
      this.#refused = 'NOT_OPEN'
      return
    }
    this.#changeMap(changeMembers(this.#fields.map, command, index), index)
  }

  #changeSlots(command: SlotCommand | SlotReport, index: number): void {
    if (!this.#fields.open || this.#fields.plan.epoch === 0) {
      this.#refused = this.#fields.open ? 'NO_PLAN' : 'NOT_OPEN'
      return
    }
    const result = changeSlots(this.#fields, command, index)
    if ('refused' in result) {
      this.#refused = result.refused
      return
    }
    this.#fields.slots = result.slots
    if (result.map !== this.#fields.map) this.#change(index, result.map)
  }

  #form(command: Extract<MetaCommand, { type: 'form' }>, index: number): void {
    if (this.formed || command.nodes.length === 0) return
    const replicas = command.nodes.slice(0, metaReplicas(command.nodes.length)).map((node, at) => ({
      incarnation: at === 0 ? FIRST_INCARNATION : this.#allocateIncarnation(),
      node: node.dirId,
    }))
    this.#fields.shards = command.shards
    this.#fields.replicas = command.replicas
    // The meta group starts with one member. The others join through an ordinary membership change.
    const target = ascending(replicas.map(({ incarnation }) => incarnation))
    const change = target.length === 1 ? null : { id: index, target, cancelled: false, term: 0 }
    const meta: MapGroup = { group: META_GROUP, replicas, founders: [], change, foundedAt: 0 }
    this.#change(index, { nodes: command.nodes, groups: [meta], bytesMax: command.bytesMax })
  }

  #openShards(index: number): void {
    if (!this.formed || this.#fields.open) return
    this.#fields.open = true
    const { nodes, groups } = this.#fields.map
    const shards = Array.from({ length: this.#fields.shards }, (_, at) => at + 1)
    const placed = placeReplicas(shards, nodes.length, this.#fields.replicas)
    const created: MapGroup[] = shards.map((group, at) => {
      const replicas = (placed[at] ?? []).map((node) => ({
        incarnation: this.#allocateIncarnation(),
        node: nodes[node]?.dirId ?? '',
      }))
      const founders = ascending(replicas.map(({ incarnation }) => incarnation))
      return { group, foundedAt: index, replicas, founders, change: null }
    })
    this.#change(index, { groups: [...groups, ...created], slots: placeSlots(shards) })
  }

  #addNode(command: Extract<MetaCommand, { type: 'addNode' }>, index: number): void {
    if (!this.formed || this.#fields.map.nodes.length >= limits.mapNodes) return
    const { node } = command
    if (this.#fields.map.removed.includes(node.dirId)) return
    // A wiped node rejoins with the same name and a new directory, so rename the old directory.
    const others = this.#fields.map.nodes
      .filter((other) => other.dirId !== node.dirId)
      .map((other) => (other.name === node.name ? { ...other, name: supersededName(other) } : other))
    // Ignore the command if the new map could not be sent, because it has a duplicate name or does not fit in a frame.
    const map = { ...this.#fields.map, nodes: [...others, node], epoch: index }
    if (validateShardMap(map) === null) this.#fields.map = map
  }

  #allocateIncarnation(): number {
    const { map } = this.#fields
    this.#fields.map = { ...map, nextIncarnation: map.nextIncarnation + 1 }
    return map.nextIncarnation
  }

  #change(epoch: number, change: Partial<ShardMap>): void {
    this.#fields.map = { ...this.#fields.map, ...change, epoch }
  }
}

const MACHINE_BYTES = 18

function formatOf(hasPlan: boolean, hasSlots: boolean): number {
  if (hasSlots) return hasPlan ? SLOTS_FORMAT : SLOTS_ONLY_FORMAT
  return hasPlan ? PLAN_FORMAT : FORMAT
}

/** Returns the number of rows in a checkpoint of this format; 0 for an unknown format. */
const rowCountOf = (format: number): number =>
  ({ [FORMAT]: 1, [PLAN_FORMAT]: 2, [SLOTS_ONLY_FORMAT]: 2, [SLOTS_FORMAT]: 3 })[format] ?? 0
