// Lets slots of a fake cluster move from shard to shard and back while a client uses it (docs/internals/shards.md, "Moving slots").
import { type Answer, encodeServerFrame, type GroupId, type SlotHint, slotOf } from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import type { ReceivedRequest, FakeCluster, FakeGroup, FakeNode, ScriptedResponse } from './fake-cluster.ts'

/** A slot is served by one group, or by none while it is on its way from `from` to `to`. */
type Place = { readonly owner: GroupId } | { readonly from: GroupId; readonly to: GroupId }

/** How often what goes wrong, 0 to 1. */
export interface Trouble {
  /** The leader refuses before its log what is neither marked nor served, and says so of what is arriving. */
  readonly refusedEarly: number
  /** A refusal as `MOVED` comes with a hint. */
  readonly hinted: number
  /** A hint that leads anywhere. */
  readonly misled: number
}

export class MovingSlots {
  readonly #cluster: FakeCluster
  readonly #random: Random
  readonly #trouble: Trouble
  readonly #places = new Map<number, Place>()
  /** How many slots have arrived somewhere. */
  moved = 0

  constructor(cluster: FakeCluster, slots: readonly number[], random: Random, trouble: Trouble) {
    this.#cluster = cluster
    this.#random = random
    this.#trouble = trouble
    for (const slot of slots) this.#places.set(slot, { owner: cluster.map.slots[slot] ?? 0 })
    const { serves } = cluster
    cluster.serves = (group, slot) => {
      const place = this.#places.get(slot)
      return place === undefined ? serves(group, slot) : 'owner' in place && place.owner === group
    }
  }

  /** Freezes a slot, or ends its move there or back. */
  step(slot: number): void {
    const place = this.#places.get(slot)
    if (place === undefined) return
    if ('owner' in place) {
      const others = [...this.#cluster.groups.keys()].filter((group) => group !== place.owner)
      const to = others[Math.floor(this.#random.next() * others.length)] ?? place.owner
      this.#places.set(slot, { from: place.owner, to })
    } else this.#end(slot, place.from, this.#random.next() < 0.3 ? place.from : place.to)
  }

  /** Moves a slot at once. */
  go(slot: number, to: GroupId): void {
    const place = this.#places.get(slot)
    if (place !== undefined && 'owner' in place) this.#end(slot, place.owner, to)
  }

  /** Ends all moves. */
  rest(): void {
    for (const [slot, place] of this.#places) if ('from' in place) this.#end(slot, place.from, place.to)
    this.publish()
  }

  /** Makes a map of what has moved, and sends it to all clients. */
  publish(): void {
    const { map, nodes } = this.#cluster
    const slots = map.slots.slice()
    for (const [slot, place] of this.#places) slots[slot] = 'owner' in place ? place.owner : place.from
    this.#cluster.map = { ...map, epoch: map.epoch + 1, slots }
    for (const node of nodes) this.#cluster.send(node, { type: 'map', map: this.#cluster.map })
  }

  /** Answers as the leader of the group does; null if a correct node would say it. */
  respond(received: ReceivedRequest, node: FakeNode): ScriptedResponse | null {
    const wanted = slotsIn(received)
    const places = wanted.map((slot) => this.#places.get(slot))
    if (this.#cluster.group(received.group).leader !== node.address) return null
    // What is arriving is served soon. Its log says `MOVED`.
    const isArriving = places.some(
      (place) => place !== undefined && 'to' in place && place.to === received.group,
    )
    if (isArriving && this.#random.next() < this.#trouble.refusedEarly)
      return { type: 'refused', code: 'OVERLOADED', leader: null }
    const isGone = wanted.length > 0 && wanted.every((slot) => !this.#cluster.serves(received.group, slot))
    if (isGone && !isMarked(received) && this.#random.next() < this.#trouble.refusedEarly)
      return { type: 'refused', code: 'MOVED', leader: null }
    return null
  }

  /** Returns where the slots of a request went, as a node says ahead of its refusal. */
  hintsFor(received: ReceivedRequest): SlotHint[] {
    const { group: from } = received
    if (this.#random.next() >= this.#trouble.hinted) return []
    return [...new Set(slotsIn(received))].flatMap((slot) => {
      const place = this.#places.get(slot)
      if (place === undefined || this.#cluster.serves(from, slot)) return []
      if ('to' in place && place.to === from) return []
      const groups = [...this.#cluster.groups.keys()]
      const anywhere = groups[Math.floor(this.#random.next() * groups.length)] ?? 1
      const isMisled = this.#random.next() < this.#trouble.misled
      const to = isMisled ? anywhere : 'owner' in place ? place.owner : place.to
      return [{ from, to, leader: this.#cluster.group(to).leader, slots: [slot] }]
    })
  }

  #end(slot: number, from: GroupId, owner: GroupId): void {
    this.#places.set(slot, { owner })
    if (owner === from) return
    this.moved += 1
    const source = this.#cluster.group(from)
    const target = this.#cluster.group(owner)
    for (const [name, entry] of source.entries) {
      if (slotOf(Buffer.from(name, 'latin1')) !== slot) continue
      target.entries.set(name, entry)
      source.entries.delete(name)
    }
    target.lastVersion = Math.max(target.lastVersion, source.lastVersion)
  }
}

/** Returns the slots of the request's commands or keys; of a scan the one where the page would begin. */
function slotsIn(received: ReceivedRequest): readonly number[] {
  if (received.type === 'read') return received.keys.map(slotOf)
  if (received.type === 'write')
    return received.section.kind === 'commands' ? received.section.commands.map(({ key }) => slotOf(key)) : []
  const { slots } = received.section
  return [
    Array.from(slots).flatMap((byte, at) => (byte === 0 ? [] : at * 8 + Math.log2(byte & -byte)))[0] ?? 0,
  ]
}

const isMarked = (received: ReceivedRequest): boolean =>
  received.type === 'write' &&
  received.section.kind === 'commands' &&
  received.section.commands.some(({ settles }) => settles === true)

/** What happens to a request with commands on its way to the log and back. */
export interface Fates {
  /** The request never arrives. */
  readonly lost: number
  /** The connection ends, before or after the request has taken effect. */
  readonly cut: number
  /** The request takes effect later, and its answer is lost. */
  readonly late: number
  /** The answer comes later. */
  readonly slow: number
  /** The answer comes twice. */
  readonly twice: number
  readonly leaderLost: number
  readonly sessionsLost: number
}

/** Lets requests meet random fates. Returns the script for the cluster. */
export function fateful(
  cluster: FakeCluster,
  moving: MovingSlots,
  random: Random,
  fates: Fates,
): FakeCluster['script'] {
  const laterMs = (): number => 1 + Math.floor(random.next() * random.next() * 1_500)
  return (received, node, connection) => {
    if (received.type !== 'write' || received.section.kind !== 'commands') {
      const hints = moving.hintsFor(received)
      if (hints.length > 0) connection.send(encodeServerFrame({ type: 'hints', hints }))
      return moving.respond(received, node) ?? 'serve'
    }
    const { section, requestId } = received
    const group: FakeGroup = cluster.group(received.group)
    let left = random.next()
    const is = (probability: number): boolean => {
      left -= probability
      return left < 0
    }
    if (is(fates.leaderLost))
      group.leader = cluster.node(Math.floor(random.next() * cluster.nodes.length)).address
    if (is(fates.sessionsLost)) group.sessions.clear()
    if (is(fates.lost)) return 'silent'
    if (is(fates.cut)) return random.next() < 0.5 ? 'cut' : 'applyAndCut'
    const early = moving.respond(received, node)
    const sendAnswers = (answers: readonly Answer[] | null): void => {
      const hints = moving.hintsFor(received)
      if (hints.length > 0) connection.send(encodeServerFrame({ type: 'hints', hints }))
      if (answers === null) return
      const reply = { type: 'answers', requestId, leaderTime: cluster.logTime(), answers } as const
      connection.send(encodeServerFrame({ type: 'replies', mapEpoch: 0, replies: [reply] }))
    }
    if (early !== null) {
      sendAnswers(null)
      return early
    }
    if (group.leader !== node.address) return 'serve'
    if (is(fates.late)) {
      cluster.time.timers.after(laterMs(), () => void cluster.apply(group, section))
      return random.next() < 0.5 ? 'silent' : { type: 'open', code: 'LEADERSHIP_LOST', leader: null }
    }
    const isTwice = is(fates.twice)
    const isSlow = is(fates.slow)
    const answers = cluster.apply(group, section)
    if (isSlow) cluster.time.timers.after(laterMs(), () => sendAnswers(answers))
    else sendAnswers(answers)
    if (isTwice) cluster.time.timers.after(laterMs(), () => sendAnswers(answers))
    return 'silent'
  }
}
