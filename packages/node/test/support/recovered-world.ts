// Slots move between shards while shards and the meta group lose their newest entries, and everything that was ever sent comes late, again,
// or never. The steps of slots and the commands of the meta group are the real ones; who sends what is written from the pages.
import {
  type ReconcilingShard,
  noSlotRecord,
  resolveSlotOwners,
  type SlotCommand,
  type SlotReport,
} from '@quorate/cluster'
import { emptyShardMap, type GroupId, limits, type MapGroup, type ReportedSlots } from '@quorate/protocol'
import type { SlotOwner } from '@quorate/state-machine'
import { changeSlots } from '../../../cluster/src/slots/change-slots.ts'
import type { SlotFields } from '../../../cluster/src/slots/slot-fields.ts'
import { epochOfIndex, stateAfterRecovery } from '../../../cluster/src/slots/recovered-numbers.ts'
import { type SlotStep, stepSlot } from '../../../state-machine/src/slots/slot-steps.ts'
import { phaseOf } from '../../src/control/slot-moves/next-task.ts'

type Slots = readonly SlotOwner[]

interface Shard {
  slots: Slots
  /** States that some replica may still have, with entries that were never committed too. */
  past: Slots[]
  /** Counts recoveries: what an earlier leader remembered is gone. */
  runId: number
}

/** A command to another shard's leader, from the leader of a move's target. */
interface Sent {
  readonly to: GroupId
  readonly step: SlotStep
  readonly move: number
  readonly slot: number
  /** The one that is told that the step holds. */
  readonly name: string
}

/** One leader of the meta group, with the state that it believes to be the newest. */
interface Counter {
  view: SlotFields
  /** By reconciliation, shard and doubt. */
  readonly reported: Map<string, readonly ReportedSlots[]>
}

type Action = () => void

const SLOTS = [0, 1, 2]
const ids: readonly GroupId[] = [1, 2, 3]
const founded: SlotOwner = { state: 'owned', move: 0, epoch: 5, lastMove: 5 }
const untouched: SlotOwner = { state: 'none', move: 0, epoch: 0, lastMove: 0 }

export class RecoveredWorld {
  readonly reached = new Set<string>()
  readonly #shards = new Map<GroupId, Shard>(
    ids.map((id) => {
      const slots = SLOTS.map(() => (id === 1 ? founded : untouched))
      return [id, { slots, past: [slots], runId: 0 }]
    }),
  )
  #meta: SlotFields
  #metaPast: SlotFields[]
  #index = 10
  #counters: Counter[] = []
  readonly #sent: Sent[] = []
  readonly #reports: SlotReport[] = []
  /** Steps at other shards that are known to hold. */
  readonly #held = new Set<string>()
  #doubts = 0
  #recoveriesLeft: number

  constructor(recoveries: number) {
    this.#recoveriesLeft = recoveries
    const group = (id: GroupId): MapGroup => ({
      group: id,
      replicas: [{ incarnation: id + 1, node: 'a'.repeat(32) }],
      founders: [],
      change: null,
      foundedAt: 5,
    })
    const map = emptyShardMap('c'.repeat(32))
    // As few as are looked at: each state has a copy.
    const slots = new Uint32Array(SLOTS.length).fill(1)
    this.#meta = { map: { ...map, groups: [0, ...ids].map(group), slots }, slots: noSlotRecord }
    this.#metaPast = [this.#meta]
  }

  /** Does one of all things that could happen now. Returns what is wrong then; null if nothing is. */
  step(choice: number): string | null {
    const kind = choice % 64
    const at = Math.floor(choice / 64)
    const actions = kind === 0 ? this.#faults() : kind < 20 ? this.#late() : this.#goesOn()
    actions[at % actions.length]?.()
    return this.fault()
  }

  fault(): string | null {
    for (const slot of SLOTS) {
      const owners = ids.filter((id) => this.#shard(id).slots[slot]?.state === 'owned')
      if (owners.length > 1) return `slot ${slot} has the owners ${owners.join(', ')}`
    }
    return null
  }

  /** Lets everybody go on without further faults. Returns what is wrong in the end; null if nothing is. */
  finish(): string | null {
    this.#recoveriesLeft = 0
    for (let round = 0; round < 60 && this.#left() !== null; round += 1) {
      for (const action of this.#goesOn(false)) action()
      for (const sent of this.#sent.slice(-100)) this.#deliver(sent)
      for (const report of this.#reports.splice(0)) this.#apply(report)
      const fault = this.fault()
      if (fault !== null) return fault
    }
    return this.#left()
  }

  /** Returns what is still to be done; null if all slots are at rest. */
  #left(): string | null {
    const { map, slots } = this.#meta
    if (slots.reconciliation !== null || slots.moves.length > 0) return `not ended: ${JSON.stringify(slots)}`
    for (const slot of SLOTS)
      for (const id of ids) {
        const state = this.#shard(id).slots[slot]?.state
        if (state !== (map.slots[slot] === id ? 'owned' : 'none')) return `slot ${slot} is ${state} at ${id}`
      }
    return null
  }

  #shard(id: GroupId): Shard {
    return this.#shards.get(id) as Shard
  }

  /** A shard, or the meta group, goes on from a state that it had. */
  #faults(): Action[] {
    if (this.#recoveriesLeft === 0) return []
    const lose = (action: Action): Action => {
      return () => {
        this.#recoveriesLeft -= 1
        action()
      }
    }
    const shards = ids.flatMap((id) =>
      this.#shard(id).past.map((slots) => lose(() => this.#recoverShard(id, slots))),
    )
    return [...shards, ...this.#metaPast.map((fields) => lose(() => this.#recoverMeta(fields)))]
  }

  #recoverShard(id: GroupId, old: Slots): void {
    const shard = this.#shard(id)
    this.#doubts += 1
    const slots = old.map((owner) => stepSlot(owner, 'fence', limits.moveMax + this.#doubts) ?? owner)
    if (JSON.stringify(old) !== JSON.stringify(shard.slots)) this.reached.add('an old shard')
    this.#shards.set(id, { slots, past: [slots], runId: shard.runId + 1 })
  }

  #recoverMeta(old: SlotFields): void {
    if (old !== this.#meta) this.reached.add('an old meta group')
    this.#index += 1
    const { map, slots } = stateAfterRecovery(old, this.#index, true)
    this.#meta = {
      map,
      slots: { ...slots, reconciliation: slots.reconciliation && { ...slots.reconciliation, slots: SLOTS } },
    }
    this.#metaPast = [this.#meta]
    // The others are lost. What they have sent may still arrive.
    this.#counters = []
  }

  #late(): Action[] {
    return [
      ...this.#sent.map((sent) => () => this.#deliver(sent)),
      ...this.#reports.map((report) => () => this.#apply(report)),
    ]
  }

  /** Returns what correct leaders may do next. */
  #goesOn(mayBegin = true): Action[] {
    const actions: Action[] = []
    for (const id of ids) {
      const recoveryId = this.#doubtOf(id)
      if (recoveryId > 0)
        actions.push(() => void this.#reports.push({ type: 'shardRecovered', group: id, recoveryId }))
    }
    // Nodes carry out what they heard last, which may be long past.
    for (const { slots } of mayBegin ? [this.#meta, ...this.#metaPast.slice(-3)] : [this.#meta])
      for (const move of slots.moves) actions.push(...this.#execute(move, mayBegin))
    actions.push(...this.#count(mayBegin))
    if (!mayBegin) return actions
    for (const from of ids)
      for (const to of ids) {
        const slots = SLOTS.filter((slot) => this.#meta.map.slots[slot] === from)
        const some = slots.slice(this.#index % 2)
        if (to !== from && some.length > 0)
          actions.push(() => this.#apply({ type: 'moveSlots', from, to, slots: some, maxPauseMs: 1 }))
      }
    return actions
  }

  #apply(command: SlotCommand | SlotReport): void {
    this.#index += 1
    const number = epochOfIndex(this.#index, this.#meta.slots.recoveries)
    const result = changeSlots(this.#meta, command, number)
    if ('refused' in result) return
    this.reached.add(command.type)
    this.#meta = result
    this.#metaPast.push(result)
  }

  /** Proposes a step at a shard. An entry that is lost may still be in the log of a replica. */
  #propose(id: GroupId, step: SlotStep, move: number, slot: number, isLost = false): boolean {
    const shard = this.#shard(id)
    const owner = shard.slots[slot] ?? untouched
    const next = stepSlot(owner, step, move)
    if (next === null) return false
    const slots = shard.slots.with(slot, next)
    if (next !== owner) shard.past.push(slots)
    if (!isLost) shard.slots = slots
    return !isLost
  }

  #deliver({ to, step, move, slot, name }: Sent): void {
    const holds = this.#propose(to, step, move, slot)
    // Nothing is left to purge where the slot is in the hands of a later move.
    if (holds || (step === 'purge' && this.#shard(to).slots[slot]?.move !== move)) this.#held.add(name)
  }

  #execute(
    { id: move, from, to, slots: open }: SlotFields['slots']['moves'][number],
    mayFail: boolean,
  ): Action[] {
    const { slots, runId } = this.#shard(to)
    const actions: Action[] = []
    let isOver = open.length === 0
    for (const slot of SLOTS) {
      const owner = slots[slot] ?? untouched
      const phase = phaseOf(owner, move)
      const nameOf = (step: SlotStep): string => `${to}.${runId} ${step} ${move} ${slot}`
      const sendRequest = (step: SlotStep): Action => {
        return () => void this.#sent.push({ to: from, step, move, slot, name: nameOf(step) })
      }
      const here = (step: SlotStep): void => {
        actions.push(() => void this.#propose(to, step, move, slot))
        if (mayFail) actions.push(() => void this.#propose(to, step, move, slot, true))
      }
      const isOpen = open.includes(slot)
      if (phase === 'accepted') {
        if (!this.#held.has(nameOf('purge'))) isOver = false
        actions.push(sendRequest('purge'))
        if (isOpen)
          actions.push(
            () => void this.#reports.push({ type: 'slotsMoved', move, accepted: [slot], returned: [] }),
          )
      } else if (phase === 'arriving') {
        isOver = false
        if (this.#held.has(nameOf('freeze'))) here('accept')
        else actions.push(sendRequest('freeze'))
        if (mayFail) here('drop')
      } else if (phase === 'dropped' || phase === 'clean') {
        if (isOpen && !this.#held.has(nameOf('thaw'))) actions.push(sendRequest('thaw'))
        else if (isOpen)
          actions.push(
            () => void this.#reports.push({ type: 'slotsMoved', move, accepted: [], returned: [slot] }),
          )
        if (phase === 'dropped') {
          isOver = false
          here('purge')
        }
      } else if (phase === 'littered' && isOpen)
        actions.push(() => void this.#propose(to, 'purge', owner.move, slot))
      else if (phase === 'new' && isOpen) here('expect')
    }
    if (isOver) actions.push(() => void this.#reports.push({ type: 'moveEnded', move }))
    return actions
  }

  #doubtOf(id: GroupId): number {
    const lastMove = this.#shard(id).slots[0]?.lastMove ?? 0
    return lastMove > limits.moveMax ? lastMove : 0
  }

  /** Returns what leaders of the meta group do in a reconciliation: the present one, and others that have not heard of it. */
  #count(mayFail: boolean): Action[] {
    const actions: Action[] = []
    if (mayFail || this.#counters.length === 0)
      actions.push(() => void this.#counters.push({ view: this.#meta, reported: new Map() }))
    const counters = mayFail ? this.#counters : this.#counters.slice(-1)
    for (const counter of counters) {
      if (counter === counters.at(-1)) actions.push(() => void (counter.view = this.#meta))
      const { reconciliation } = counter.view.slots
      if (reconciliation === null) continue
      for (const shard of reconciliation.shards)
        actions.push(
          () => this.#fence(counter, reconciliation.number, shard),
          () => this.#own(counter, reconciliation.number, shard),
        )
      actions.push(() => this.#find(counter))
    }
    return actions
  }

  #fence({ reported }: Counter, number: number, { group, recoveryId }: ReconcilingShard): void {
    const known = this.#doubtOf(group)
    if (known !== 0 && known !== recoveryId) return
    for (const slot of SLOTS) this.#propose(group, 'fence', number, slot)
    const slots = SLOTS.flatMap((slot): ReportedSlots[] => {
      const { state, epoch } = this.#shard(group).slots[slot] ?? untouched
      const isServed = state === 'owned'
      return isServed || (state === 'gone' && epoch > 0) ? [{ isServed, epoch, slots: [slot] }] : []
    })
    reported.set(`${number} ${group} ${recoveryId}`, slots)
  }

  #find({ view, reported }: Counter): void {
    const { reconciliation } = view.slots
    if (reconciliation === null) return
    const current = reconciliation.shards.flatMap(({ group, recoveryId }) => {
      const said = reported.get(`${reconciliation.number} ${group} ${recoveryId}`)
      return said === undefined ? [] : [[group, said] as const]
    })
    for (const [group, slots] of resolveSlotOwners(reconciliation, view.map, new Map(current)))
      this.#reports.push({ type: 'slotsFound', move: reconciliation.number, group, slots })
  }

  #own({ view, reported }: Counter, move: number, { group, recoveryId }: ReconcilingShard): void {
    const open = new Set(view.slots.reconciliation?.slots)
    if (!reported.has(`${move} ${group} ${recoveryId}`)) return
    const own = SLOTS.filter((slot) => view.map.slots[slot] === group && !open.has(slot))
    if (!own.every((slot) => this.#propose(group, 'own', move, slot)) || open.size > 0) return
    for (const slot of SLOTS) if (!own.includes(slot)) this.#propose(group, 'purge', move, slot)
    this.#reports.push({ type: 'shardCounted', move, group, recoveryId })
  }
}
