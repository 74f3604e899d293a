// Nodes that move slots between two or three simulated shards, over a network that loses, delays and doubles what they say, with a meta
// group that knows it all a little later. Every committed entry is checked: one owner for each slot, and no write lost or done twice.
import type { SlotReport } from '@quorate/cluster'
import {
  type Answer,
  type Command,
  decodePeerFrame,
  encodePeerFrame,
  type GroupId,
  type MoveStep,
  type PeerFrame,
  type Section,
  type SlotMove,
  slotOf,
  type SlotRequest,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import type { NodeEvent } from '../../src/index.ts'
import { SlotMovesHolder } from '../../src/control/members/slot-moves-holder.ts'
import { SlotMover } from '../../src/control/slot-moves/slot-mover.ts'
import { Dice } from './dice.ts'
import { SimulatedGroup } from './simulated-group.ts'

const TICK_MS = 50
const never = Number.MAX_SAFE_INTEGER
const always = { type: 'always' } as const

export interface WorldOptions {
  readonly seed: number
  readonly nodes?: number
  readonly shards?: number
  readonly maxPauseMs?: number
  /** By how much each shard's log clock is ahead of the one before. */
  readonly clockAheadMs?: number
}

/** What a key must look like, by the writes that were executed. */
interface Expected {
  integer: number | null
  /** The highest version that the key ever had, at any shard. */
  version: number
}

export class MovingWorld {
  readonly time = new VirtualTime()
  readonly dice: Dice
  readonly groups: readonly SimulatedGroup[]
  readonly nodes: MovingNode[]
  readonly events: NodeEvent[] = []
  /** Open moves as the meta group has them, and the shard of each slot. */
  moves: readonly SlotMove[] = []
  readonly owners = new Map<number, GroupId>()
  readonly keys: readonly Uint8Array[]
  readonly slots: readonly number[]
  /** The longest time for which each slot stood still. */
  readonly pauses = new Map<number, number>()
  /** Called with each step of a move that was committed, also when rows were staged. */
  committedHook: (step: MoveStep | 'stage') => void = () => {}
  /** Part of the frames that are lost, come late, and come twice. */
  faults = 0
  /** The requests that nodes have sent to each other. */
  readonly requests: SlotRequest[] = []
  readonly problems: string[] = []
  /** How many slots were accepted. */
  accepted = 0
  readonly #expected = new Map<string, Expected>()
  readonly #frozenAt = new Map<number, number>()
  readonly #maxPauseMs: number
  #lastMove = 10
  #sequence = 0
  #epoch = 0

  constructor({ seed, nodes = 3, shards = 2, maxPauseMs = 1_000, clockAheadMs = 150 }: WorldOptions) {
    this.dice = new Dice(seed)
    this.#maxPauseMs = maxPauseMs
    this.keys = Array.from({ length: 48 }, (_, at) => new TextEncoder().encode(`{${at % 12}}${at}`))
    this.slots = [...new Set(this.keys.map(slotOf))].toSorted((left, right) => left - right)
    this.groups = Array.from(
      { length: shards },
      (_, at) =>
        new SimulatedGroup(at + 1, nodes, {
          time: this.time,
          dice: this.dice,
          clockMs: 10_000_000 - clockAheadMs * at,
          committed: (group, section, answer) => this.#committed(group, section, answer),
        }),
    )
    this.nodes = Array.from({ length: nodes }, (_, at) => new MovingNode(this, at))
    for (const group of this.groups) this.#found(group)
    this.#tick()
  }

  /** The number of the next move. */
  get nextMove(): number {
    return this.#lastMove + 1
  }

  group(id: GroupId): SimulatedGroup {
    const found = this.groups[id - 1]
    if (found === undefined) throw new Error(`no group ${id}`)
    return found
  }

  /** Begins a move, as the meta group would: one at a time into and out of each shard. Returns its number; null if it was refused. */
  move(from: GroupId, to: GroupId, slots: readonly number[]): number | null {
    const isBusy = this.moves.some((move) => move.from === from || move.to === to || move.to === from)
    if (isBusy || slots.length === 0 || slots.some((slot) => this.owners.get(slot) !== from)) return null
    this.#lastMove += 1
    const id = this.#lastMove
    this.#publish([...this.moves, { id, from, to, slots, back: false, maxPauseMs: this.#maxPauseMs }])
    return id
  }

  undo(id: number): void {
    this.#publish(this.moves.map((move) => (move.id === id ? { ...move, back: true } : move)))
  }

  report(report: SlotReport): void {
    if (report.type !== 'slotsMoved' && report.type !== 'moveEnded')
      return void this.problems.push(`a report of ${report.type} without a recovery`)
    const move = this.moves.find(({ id }) => id === report.move)
    if (move === undefined) return
    if (report.type === 'moveEnded') {
      if (move.slots.length > 0)
        this.problems.push(`move ${move.id} ended with ${move.slots.length} open slots`)
      return this.#publish(this.moves.filter((one) => one !== move))
    }
    for (const slot of report.accepted) {
      if (!move.slots.includes(slot)) continue
      this.owners.set(slot, move.to)
      this.accepted += 1
    }
    const decided = new Set([...report.accepted, ...report.returned])
    const slots = move.slots.filter((slot) => !decided.has(slot))
    if (slots.length < move.slots.length)
      this.#publish(this.moves.map((one) => (one === move ? { ...move, slots } : one)))
  }

  /** Sends a frame, which the network may lose, delay, or bring twice. */
  send(from: MovingNode, to: string, frame: PeerFrame): void {
    const bytes = encodePeerFrame(frame)
    if (frame.type === 'slotRequest') this.requests.push(frame.request)
    const copies = this.dice.chance(this.faults) ? (this.dice.chance(0.5) ? 0 : 2) : 1
    for (let left = copies; left > 0; left -= 1) {
      const delayMs = this.dice.chance(this.faults) ? this.dice.between(5, 3_000) : this.dice.between(0.1, 1)
      this.time.timers.after(delayMs, () => {
        const node = this.nodes.find(({ name }) => name === to)
        if (node?.isCut === false && !from.isCut) node.received(from.name, decodePeerFrame(bytes.slice()))
      })
    }
  }

  /** Lets a client write a key, mostly where its slot is served. */
  write(key: Uint8Array, change: 'incr' | 'set' | 'del', ttl = 0): void {
    const owner = this.groups.find(({ state }) => state.slotOwner(slotOf(key)).state === 'owned')
    const group = owner === undefined || this.dice.chance(0.1) ? this.dice.pick(this.groups) : owner
    this.#sequence += 1
    const common = { sequence: this.#sequence, notAfter: never, key }
    const value = { type: 'integer', integer: this.#sequence } as const
    const command: Command =
      change === 'incr'
        ? { ...common, op: 'incr', by: 1 }
        : change === 'del'
          ? { ...common, op: 'del', condition: always }
          : { ...common, op: 'set', condition: always, value, ttl }
    group.write({
      kind: 'commands',
      group: group.id,
      session: { group: group.id, version: 1 },
      ackedUpTo: this.#sequence - 1,
      commands: [command],
    })
  }

  /** Returns what is wrong with the slots now that nothing moves any more. */
  flaws(): string[] {
    const flaws = [...this.problems]
    for (const slot of this.slots) {
      const states = this.groups.map(({ state }) => state.slotOwner(slot).state)
      const owner = this.groups.find(({ state }) => state.slotOwner(slot).state === 'owned')
      if (owner === undefined || states.filter((state) => state !== 'none').length !== 1)
        flaws.push(`slot ${slot} is ${states.join(', ')}`)
      else if (owner.id !== this.owners.get(slot)) flaws.push(`slot ${slot} is not where the map says`)
    }
    for (const [name, { integer }] of this.#expected) {
      const key = new Uint8Array(Buffer.from(name, 'latin1'))
      const owner = this.groups.find(({ state }) => state.slotOwner(slotOf(key)).state === 'owned')
      const [answer] = owner?.truth.read([key], owner.state.clock) ?? []
      const result = answer?.type === 'applied' ? answer.result : null
      const found = result?.type === 'entry' && result.value.type === 'integer' ? result.value.integer : null
      if (found !== integer) flaws.push(`key ${name} is ${found} in place of ${integer}`)
    }
    return flaws
  }

  get isSettled(): boolean {
    return this.moves.length === 0
  }

  /** Lets a replica of the group lead, if its node can. */
  elect(group: SimulatedGroup, node: MovingNode): void {
    if (node.isUp && !node.isCut) group.elect(node.at)
  }

  /** Kills a process, which comes back after a while. Other replicas lead meanwhile, if there are any. */
  crash(node: MovingNode, forMs: number): void {
    const others = this.nodes.filter((other) => other !== node && other.isUp)
    if (!node.isUp || others.length * 2 < this.nodes.length) return
    node.crash()
    for (const group of this.groups)
      if (group.leader === group.replicas[node.at]) group.elect(this.dice.pick(others).at)
    this.time.timers.after(forMs, () => node.start())
  }

  /** Cuts a node off. Its replicas may go on believing that they lead, but others do. */
  cut(node: MovingNode, forMs: number): void {
    const others = this.nodes.filter((other) => other !== node && other.isUp && !other.isCut)
    if (others.length * 2 < this.nodes.length) return
    node.isCut = true
    for (const group of this.groups)
      if (group.leader === group.replicas[node.at]) group.elect(this.dice.pick(others).at)
    this.time.timers.after(forMs, () => {
      node.isCut = false
    })
  }

  /** Ends all faults. */
  heal(): void {
    this.faults = 0
    for (const node of this.nodes) {
      node.isCut = false
      if (!node.isUp) node.start()
    }
    for (const group of this.groups) {
      group.goOn()
      for (const replica of group.replicas) {
        replica.mayStage = true
        replica.mayDelete = true
      }
    }
  }

  #found(group: SimulatedGroup): void {
    const slots = new Uint8Array(2048)
    for (const [at, slot] of this.slots.entries()) {
      if ((at % this.groups.length) + 1 !== group.id) continue
      this.owners.set(slot, group.id)
      slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
    }
    group.write({ kind: 'openSession', group: group.id, notAfter: never })
    group.write({ kind: 'found', group: group.id, epoch: 5, slots })
  }

  #publish(moves: readonly SlotMove[]): void {
    this.moves = moves
    this.#epoch += 1
    const epoch = this.#epoch
    for (const node of this.nodes)
      this.time.timers.after(this.dice.chance(this.faults) ? this.dice.between(0, 2_000) : 1, () =>
        node.heard(epoch, moves),
      )
  }

  #tick(): void {
    this.time.timers.after(TICK_MS, () => {
      for (const node of this.nodes) node.tick()
      // As the meta group's leader does, so that a node that missed the news hears it.
      if (this.dice.chance(0.05)) this.#publish(this.moves)
      this.#tick()
    })
  }

  #committed(group: SimulatedGroup, section: Section, answer: Answer): void {
    if (section.kind === 'commands') return this.#executed(section.commands[0], answer, group)
    if (section.kind === 'stage') return this.committedHook('stage')
    if (section.kind !== 'move') return
    this.committedHook(section.step)
    for (const slot of section.slots) {
      const owners = this.groups.filter(({ state }) => state.slotOwner(slot).state === 'owned')
      if (owners.length > 1)
        this.problems.push(`slot ${slot} has two owners after ${section.step} of ${section.move}`)
      const since = this.#frozenAt.get(slot)
      if (owners.length === 0 && since === undefined) this.#frozenAt.set(slot, this.time.nowMs)
      else if (owners.length === 1 && since !== undefined) {
        this.pauses.set(slot, Math.max(this.pauses.get(slot) ?? 0, this.time.nowMs - since))
        this.#frozenAt.delete(slot)
      }
    }
  }

  #executed(command: Command | undefined, answer: Answer, group: SimulatedGroup): void {
    // Nobody can tell at which moment an entry with a deadline is gone.
    if (command === undefined || answer.type === 'refused' || (command.op === 'set' && command.ttl > 0))
      return
    const name = Buffer.from(command.key).toString('latin1')
    const before = this.#expected.get(name) ?? { integer: null, version: 0 }
    const { result } = answer
    const wrong = (what: string): void =>
      void this.problems.push(
        `${command.op} of ${name} at shard ${group.id}: ${what}, ${JSON.stringify(result)}`,
      )
    if (result.type === 'written' || result.type === 'counted') {
      if (result.version <= before.version) wrong(`the version went back from ${before.version}`)
      if (result.type === 'counted' && result.integer !== (before.integer ?? 0) + 1)
        wrong(`the count before was ${before.integer}`)
      const integer = result.type === 'counted' ? result.integer : command.sequence
      this.#expected.set(name, { integer, version: result.version })
    } else if (result.type === 'deleted') {
      if (result.existed !== (before.integer !== null)) wrong(`the value before was ${before.integer}`)
      this.#expected.set(name, { integer: null, version: Math.max(before.version, answer.position.version) })
    } else wrong('unexpected')
  }
}

/** One process: its part in the moves, which a crash takes away with all that it remembers. */
export class MovingNode {
  readonly name: string
  readonly at: number
  /** Nothing that the node says or hears arrives. */
  isCut = false
  readonly #world: MovingWorld
  #slotMoves = new SlotMovesHolder()
  #boot = 0
  #part: SlotMover | null = null

  constructor(world: MovingWorld, at: number) {
    this.#world = world
    this.at = at
    this.name = String(at).repeat(32)
    this.start()
  }

  get isUp(): boolean {
    return this.#part !== null
  }

  /** Starts the process, if it does not run. */
  start(): void {
    if (this.isUp) return
    const { time, groups } = this.#world
    this.#boot += 1
    this.#part = new SlotMover({
      self: this.name,
      boot: this.#boot,
      timers: time.timers,
      now: () => time.nowMs,
      slotMoves: this.#slotMoves,
      map: { hostsOf: () => this.#world.nodes.map(({ name }) => name) },
      replicas: {
        get: (group) => {
          const moving = groups[group - 1]?.replicas[this.at]
          return moving === undefined ? undefined : { shard: { moving } }
        },
        // Only reports of recovered shards look at all, and this world has no reconciliation.
        all: () => [],
        leaderOf: (group) => {
          const { leader, replicas } = this.#world.group(group)
          return leader === null ? null : (this.#world.nodes[replicas.indexOf(leader)]?.name ?? null)
        },
      },
      pairs: { send: (to, frame) => this.#world.send(this, to, frame) },
      meta: {
        leaderState: null,
        report: (report) => {
          if (!this.isCut && !this.#world.dice.chance(this.#world.faults)) this.#world.report(report)
        },
      },
      event: (event) => void this.#world.events.push(event),
      halt: (error) => void this.#world.problems.push(`node ${this.at} halted: ${error.stack}`),
    })
  }

  crash(): void {
    this.#part?.close()
    this.#part = null
    this.#slotMoves = new SlotMovesHolder()
    for (const { replicas } of this.#world.groups) {
      const replica = replicas[this.at]
      if (replica === undefined) continue
      replica.stopLeading()
      replica.box.restart()
    }
  }

  heard(epoch: number, moves: readonly SlotMove[]): void {
    if (!this.isCut) this.#slotMoves.offer({ epoch, moves })
  }

  tick(): void {
    this.#part?.tick()
  }

  received(from: string, frame: PeerFrame): void {
    if (frame.type === 'slotRequest' || frame.type === 'slotAnswer') this.#part?.received(from, frame)
  }
}
