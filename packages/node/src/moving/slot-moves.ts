// A node's part in moves of slots: it carries out those whose target it leads, and answers for the shards that are a source
// (docs/internals/shards.md, "Moving slots").
import type { CountedShard, SlotReport } from '@quorate/cluster'
import {
  type DirId,
  type GroupId,
  type PeerFrame,
  type SlotAnswer,
  type SlotMove,
  type SlotQuestion,
  levels,
} from '@quorate/protocol'
import { asError, type Timers } from '@quorate/runtime'
import type { NodeEvent } from '../event.ts'
import type { MovingShard } from '../shard/moving-shard.ts'
import { answerCensus, doubtOf } from './answer-census.ts'
import { CensusRun, type CensusView } from './census-run.ts'
import { MoveRun } from './move-run.ts'
import { Questions } from './questions.ts'
import { answerTarget } from './source.ts'
import { Waits } from '../waits.ts'

/** Questions of other nodes that are answered at a time. Each may hold a page with a large value. */
const ANSWERING_MAX = 32
/** A report is repeated after so long, until the record shows that it arrived. */
const REPORT_MS = 250
/** Clients are told of new owners at most once a second, so that more than one report meanwhile is of no use. */
const REPORT_SOME_MS = 1_000
/** Slots in one report: it has to fit a command of the meta group. */
const REPORTED_SLOTS = 1_000

export interface SlotMovesParts {
  readonly self: DirId
  readonly boot: number
  readonly timers: Pick<Timers, 'after'>
  /** Monotonic ms. */
  readonly now: () => number
  /** Returns the open moves, as this node knows them. */
  readonly moves: () => readonly SlotMove[]
  readonly shard: (group: GroupId) => MovingShard | null
  /** Returns the node on which the group's leader is, as far as its replica here knows. */
  readonly leaderOf: (group: GroupId) => DirId | null
  readonly hostsOf: (group: GroupId) => readonly DirId[]
  readonly send: (node: DirId, frame: PeerFrame) => void
  /** Returns the state of the meta group while this node leads it; null otherwise. */
  readonly metaState: () => CensusView | null
  /** Returns the shards that this node leads and that serve nothing, as they were recovered. */
  readonly recovered: () => readonly CountedShard[]
  /** Tells the meta group. It may be lost. */
  readonly report: (report: SlotReport) => void
  readonly event: (event: NodeEvent) => void
  readonly halt: (error: Error) => void
}

interface Running {
  readonly run: MoveRun
  reportedAt: number
  /** The last report said that nothing is left of the move. */
  saidEnded: boolean
}

export class SlotMoves {
  readonly #parts: SlotMovesParts
  readonly #waits: Waits
  readonly #questions: Questions
  readonly #running = new Map<number, Running>()
  #census: CensusRun | null = null
  #toldAt = -Infinity
  #answering = 0

  constructor(parts: SlotMovesParts) {
    this.#parts = parts
    this.#waits = new Waits(parts.timers)
    this.#questions = new Questions({
      ...parts,
      waits: this.#waits,
      firstId: parts.boot * 2 ** 32,
      answerHere: (group, question) => this.#answer(group, question),
    })
  }

  /** Called at every tick of the node: begins what this node has to carry out, and reports what became of it. */
  tick(): void {
    for (const move of this.#parts.moves()) {
      const running = this.#running.get(move.id)
      if (running !== undefined) this.#report(move, running)
      else this.#begin(move)
    }
    const meta = this.#parts.metaState()
    // Older nodes take the questions for damage.
    const mayAsk = meta !== null && meta.plan.plan.level >= levels.slotMoves
    if (this.#census === null && mayAsk && meta.slots.census !== null) this.#beginCensus()
    this.#tellOfRecoveries()
  }

  received(from: DirId, frame: Extract<PeerFrame, { type: 'slotRequest' | 'slotAnswer' }>): void {
    if (frame.type === 'slotAnswer') return this.#questions.answered(from, frame)
    const { requestId, group, question } = frame
    const answer = (given: SlotAnswer): void =>
      this.#parts.send(from, { type: 'slotAnswer', requestId, answer: given })
    if (this.#answering >= ANSWERING_MAX) return answer({ type: 'refused', code: 'OVERLOADED', leader: null })
    this.#answering += 1
    this.#answer(group, question)
      .then(answer)
      .finally(() => {
        this.#answering -= 1
      })
      .catch((error: unknown) => this.#parts.halt(asError(error)))
  }

  close(): void {
    this.#waits.close()
  }

  async #answer(group: GroupId, question: SlotQuestion): Promise<SlotAnswer> {
    const shard = this.#parts.shard(group)
    const answer: SlotAnswer =
      shard === null
        ? { type: 'refused', code: 'NOT_LEADER', leader: null }
        : question.type === 'fence' || question.type === 'own'
          ? await answerCensus(shard, question, this.#parts.event)
          : await answerTarget(shard, question)
    const isElsewhere = answer.type === 'refused' && answer.code === 'NOT_LEADER'
    return isElsewhere ? { ...answer, leader: this.#parts.leaderOf(group) } : answer
  }

  #begin({ id, from, to }: SlotMove): void {
    const { shard, moves, now, event, halt } = this.#parts
    const target = shard(to)
    if (target?.leads !== true || this.#waits.isClosed) return
    // A recovered shard does not know what it has accepted. It would say that the move has ended, and its source would keep the rows.
    if (doubtOf(target) !== 0) return
    const run = new MoveRun({
      target,
      record: () => (this.#waits.isClosed ? null : (moves().find((move) => move.id === id) ?? null)),
      ask: (question, patienceMs, attempt) => this.#questions.ask(from, question, patienceMs, attempt),
      now,
      waits: this.#waits,
      event,
    })
    this.#running.set(id, { run, reportedAt: -Infinity, saidEnded: false })
    run
      .run()
      .finally(() => this.#running.delete(id))
      .catch((error: unknown) => halt(asError(error)))
  }

  #beginCensus(): void {
    const { metaState, report, halt } = this.#parts
    this.#census = new CensusRun({
      view: () => (this.#waits.isClosed ? null : metaState()),
      ask: (group, question, patienceMs) => this.#questions.ask(group, question, patienceMs, 0),
      report,
      waits: this.#waits,
    })
    this.#census
      .run()
      .finally(() => {
        this.#census = null
      })
      .catch((error: unknown) => halt(asError(error)))
  }

  /** Repeats the reports of recovered shards until a census has told them what is their own. */
  #tellOfRecoveries(): void {
    const { now, recovered, report } = this.#parts
    if (now() - this.#toldAt < REPORT_MS) return
    this.#toldAt = now()
    for (const shard of recovered()) report({ type: 'shardRecovered', ...shard })
  }

  #report({ id: move }: SlotMove, running: Running): void {
    const { now, report } = this.#parts
    const sinceMs = now() - running.reportedAt
    const news = running.run.news()
    if (news === null) return
    const isEnded = news.type === 'ended'
    if (sinceMs < REPORT_MS && running.saidEnded === isEnded) return
    if (isEnded) report({ type: 'moveEnded', move })
    else if (!news.isAll && sinceMs < REPORT_SOME_MS) return
    else {
      const accepted = news.accepted.slice(0, REPORTED_SLOTS)
      const returned = news.returned.slice(0, REPORTED_SLOTS - accepted.length)
      report({ type: 'slotsMoved', move, accepted, returned })
    }
    running.reportedAt = now()
    running.saidEnded = isEnded
  }
}
