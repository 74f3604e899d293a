// One shard without Raft: a log that commits what its leader proposes, and real states above it. Leaders change, and an old one believes
// for a while that it still leads.
import { type Answer, encodeSection, type GroupId, type Section, type StagedEntry } from '@quorate/protocol'
import type { VirtualTime } from '@quorate/runtime'
import type { AppliedEntry, CopiedPage, ShardState } from '@quorate/state-machine'
import { StateTestReplica } from '../../../state-machine/test/support/replica.ts'
import { DirtyKeys } from '../../src/shard/dirty-keys.ts'
import { lookUpEntries } from '../../src/shard/look-up-entries.ts'
import {
  type MovingShard,
  MOVED_PAGE_BYTES,
  type RowPage,
  type SlotRows,
  type RowVersion,
} from '../../src/shard/moving-shard.ts'
import type { Dice } from './dice.ts'

/** The memory is so small that most rows are looked up in the store. */
const HOT_BYTES = 2_000

interface Pending {
  readonly section: Section
  readonly by: SimulatedReplica
  readonly answered: (answer: Answer | null) => void
}

export interface GroupOptions {
  readonly time: VirtualTime
  readonly dice: Dice
  /** By how much the log clock differs from virtual time. */
  readonly clockMs: number
  /** Called after each committed entry, with the state that all committed entries make. */
  readonly committed: (group: SimulatedGroup, section: Section, answer: Answer) => void
}

export class SimulatedGroup {
  readonly id: GroupId
  readonly log: AppliedEntry[] = []
  /** What all committed entries make: never behind, unlike replicas. */
  readonly truth: StateTestReplica
  readonly replicas: readonly SimulatedReplica[]
  leader: SimulatedReplica | null = null
  term = 0
  /** False while no entry is committed. */
  commits = true
  readonly options: GroupOptions
  readonly #pending: Pending[] = []
  #isCommitting = false

  constructor(id: GroupId, nodes: number, options: GroupOptions) {
    this.id = id
    this.options = options
    this.truth = new StateTestReplica(HOT_BYTES, 3, id)
    this.replicas = Array.from({ length: nodes }, () => new SimulatedReplica(this))
    this.elect(0)
  }

  get state(): ShardState {
    return this.truth.state
  }

  now(): number {
    return this.options.time.nowMs + this.options.clockMs
  }

  /** Lets another replica lead. What the old leader proposed is committed up to some point, and lost behind that. */
  elect(at: number): void {
    const kept = this.options.dice.below(this.#pending.length + 1)
    for (const { section, answered } of this.#pending.splice(0).slice(0, kept)) {
      this.#append(section)
      answered(null)
    }
    this.term += 1
    this.leader?.deposed()
    this.leader = this.replicas[at] ?? null
    this.leader?.elected(this.term)
  }

  propose(section: Section, by: SimulatedReplica): Promise<Answer | null> {
    // What a deposed leader proposes is never committed.
    if (by !== this.leader) return by.hasHeard()
    return new Promise((answered) => {
      this.#pending.push({ section, by, answered })
      this.#commitSoon()
    })
  }

  /** Commits again, after a time without. */
  goOn(): void {
    this.commits = true
    if (this.#pending.length > 0) this.#commitSoon()
  }

  /** Proposes a section whose answer nobody needs at once. */
  write(section: Section): void {
    if (this.leader !== null) void this.propose(section, this.leader)
  }

  #commitSoon(): void {
    if (this.#isCommitting) return
    this.#isCommitting = true
    this.options.time.timers.after(this.options.dice.between(0.2, 3), () => {
      this.#isCommitting = false
      const next = this.commits ? this.#pending.shift() : undefined
      if (next !== undefined) {
        const answer = this.#append(next.section)
        next.by.catchUp()
        next.answered(answer)
      }
      if (this.commits && this.#pending.length > 0) this.#commitSoon()
    })
  }

  #append(section: Section): Answer {
    const stamp = Math.max(this.log.at(-1)?.stamp ?? 0, Math.floor(this.now()))
    const [[answer] = []] = this.truth.append({ type: 'commands', stamp, payload: encodeSection(section) })
    const entry = this.truth.log.at(-1)
    if (answer === undefined || entry === undefined) throw new Error('an entry without an answer')
    this.log.push(entry)
    if (this.options.dice.chance(0.1)) this.truth.checkpoint()
    this.options.committed(this, section, answer)
    return answer
  }
}

export class SimulatedReplica implements MovingShard {
  readonly box: StateTestReplica
  readonly dirtyKeys: DirtyKeys = new DirtyKeys(this)
  leads = false
  term = 0
  mayStage = true
  mayDelete = true
  readonly #group: SimulatedGroup
  readonly #unheard: ((outcome: null) => void)[] = []

  constructor(group: SimulatedGroup) {
    this.#group = group
    this.box = new StateTestReplica(HOT_BYTES, 3, group.id)
  }

  get group(): GroupId {
    return this.#group.id
  }

  get state(): ShardState {
    return this.box.state
  }

  elected(term: number): void {
    this.stopLeading()
    this.catchUp()
    this.leads = true
    this.term = term
  }

  /** The old leader hears of its successor later. */
  deposed(): void {
    const { time, dice } = this.#group.options
    const { term } = this
    time.timers.after(dice.between(0, 1_500), () => {
      if (this.term === term && this.#group.leader !== this) this.stopLeading()
    })
  }

  stopLeading(): void {
    this.leads = false
    for (const hear of this.#unheard.splice(0)) hear(null)
  }

  /** Resolves with null once this replica knows that it leads no more. */
  hasHeard(): Promise<null> {
    return new Promise((hear) => {
      this.#unheard.push(hear)
    })
  }

  /** Applies what is committed. A follower may do so long after. */
  catchUp(): void {
    for (const entry of this.#group.log.slice(this.state.appliedIndex)) {
      this.box.log.push(entry)
      this.box.isReported = this.dirtyKeys.isTracking
      this.box.apply(entry)
      this.dirtyKeys.applied()
    }
    if (this.#group.options.dice.chance(0.2)) this.box.checkpoint()
  }

  leaderTime(): number {
    return this.#group.now()
  }

  throttle(): number {
    return 0
  }

  propose(section: Section): Promise<Answer | null> {
    return this.leads ? this.#group.propose(section, this) : Promise.resolve(null)
  }

  versions(range: SlotRows): Promise<RowPage<RowVersion> | null> {
    return this.#rows(range, false)
  }

  entries(range: SlotRows): Promise<RowPage<StagedEntry> | null> {
    return this.#rows(range, true) as Promise<RowPage<StagedEntry> | null>
  }

  lookUp(keys: readonly Uint8Array[]): Promise<readonly (StagedEntry | null)[] | null> {
    const { state } = this
    return lookUpEntries(state, keys, async (rows) => {
      const found = rows.map((row) => this.box.get(row))
      await this.#storeDelay()
      return this.state === state ? found : null
    })
  }

  /** The state changes while the store reads. */
  #storeDelay(): Promise<void> {
    return new Promise((resolve) => {
      this.#group.options.time.timers.after(0.1, resolve)
    })
  }

  async #rows(range: SlotRows, values: boolean): Promise<CopiedPage | null> {
    const { state } = this
    let step = state.beginCopy({ ...range, bytesMax: MOVED_PAGE_BYTES, values })
    while (step.type === 'fetch') {
      const walked = this.box.walk(step.walk)
      await this.#storeDelay()
      if (this.state !== state) return null
      step = state.completeCopy(step.ticket, walked)
    }
    return step.page
  }
}
