// This node's role in slot moves (docs/internals/shards.md, "Moving slots"). As leader of a target shard, it executes the move. As host of
// a source shard, it responds to the target's requests.
import type { DirId, GroupId, PeerFrame, SlotAnswer, SlotMove, SlotRequest } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import type { MovingShard } from '../../shard/moving-shard.ts'
import { CancellableTimeouts } from '../../base/timeouts.ts'
import { answerReconciliation, recoveryIdOf } from './answer-reconciliation.ts'
import { ReconciliationRun, type MetaAccess } from './reconciliation-run.ts'
import { MoveRun, type MoveRunDeps } from './move-run.ts'
import { SlotRpcClient, type SlotRpcClientDeps } from './slot-rpc-client.ts'
import { answerTarget, refused } from './source.ts'
import { REPORT_MS } from '../members/membership-driver.ts'

/** The maximum number of peer requests handled concurrently. Each may hold a page with a large value in memory. */
const IN_FLIGHT_MAX = 32
/** Clients are notified of new slot owners at most once per second, so more frequent partial reports would be useless. */
const PARTIAL_REPORT_MS = 1_000
/** The maximum number of slots per report, so that the report fits in one meta group command. */
const REPORTED_SLOTS = 1_000

interface HostedGroup {
  /** Null for the meta group. */
  readonly shard: { readonly moving: MovingShard } | null
}

export interface SlotMoverDeps extends SlotRpcClientDeps, MoveRunDeps, Pick<NodeContext, 'timers' | 'halt'> {
  readonly replicas: {
    get(group: GroupId): HostedGroup | undefined
    all(): Iterable<HostedGroup>
    leaderOf(group: GroupId): DirId | null
  }
  readonly meta: MetaAccess
}

interface Running {
  readonly run: MoveRun
  reportedAt: number
  /** True if the last report was `moveEnded`. */
  reportedEnded: boolean
}

export class SlotMover {
  readonly #deps: SlotMoverDeps
  readonly #waits: CancellableTimeouts
  readonly #rpc: SlotRpcClient
  readonly #running = new Map<number, Running>()
  #reconciliation: ReconciliationRun | null = null
  #recoveriesReportedAt = -Infinity
  #inFlight = 0

  constructor(deps: SlotMoverDeps) {
    this.#deps = deps
    this.#waits = new CancellableTimeouts(deps.timers)
    this.#rpc = new SlotRpcClient(deps, this.#waits, (group, request) => this.#answer(group, request))
  }

  /** Starts the moves and reconciliations for which this node is responsible, and reports their progress. Called on every tick. */
  tick(): void {
    for (const move of this.#deps.slotMoves.moves) {
      const running = this.#running.get(move.id)
      if (running !== undefined) this.#report(move, running)
      else this.#begin(move)
    }
    const meta = this.#deps.meta.leaderState
    if (this.#reconciliation === null && meta !== null && meta.slots.reconciliation !== null)
      this.#beginReconciliation()
    this.#reportRecoveries()
  }

  received(from: DirId, frame: Extract<PeerFrame, { type: 'slotRequest' | 'slotAnswer' }>): void {
    if (frame.type === 'slotAnswer') return this.#rpc.answered(from, frame)
    const { requestId, group, request } = frame
    const answer = (given: SlotAnswer): void =>
      this.#deps.pairs.send(from, { type: 'slotAnswer', requestId, answer: given })
    if (this.#inFlight >= IN_FLIGHT_MAX) return answer(refused('OVERLOADED'))
    this.#inFlight += 1
    this.#answer(group, request)
      .then(answer)
      .finally(() => {
        this.#inFlight -= 1
      })
      .catch((error: unknown) => this.#deps.halt(asError(error)))
  }

  close(): void {
    this.#waits.close()
  }

  async #answer(group: GroupId, request: SlotRequest): Promise<SlotAnswer> {
    const shard = this.#shard(group)
    const answer: SlotAnswer =
      shard === null
        ? refused('NOT_LEADER')
        : request.type === 'fence' || request.type === 'own'
          ? await answerReconciliation(shard, request, this.#deps.event)
          : await answerTarget(shard, request)
    const isRedirect = answer.type === 'refused' && answer.code === 'NOT_LEADER'
    return isRedirect ? { ...answer, leader: this.#deps.replicas.leaderOf(group) } : answer
  }

  #shard(group: GroupId): MovingShard | null {
    return this.#deps.replicas.get(group)?.shard?.moving ?? null
  }

  #begin(move: SlotMove): void {
    const target = this.#shard(move.to)
    if (target?.leads !== true || this.#waits.isClosed) return
    // Do not run moves on a recovered shard, which does not know which slots it has accepted. It would wrongly report the move as ended,
    // and the source would never delete its rows.
    if (recoveryIdOf(target) !== 0) return
    const run = new MoveRun(this.#deps, { move, target, rpc: this.#rpc, waits: this.#waits })
    this.#running.set(move.id, { run, reportedAt: -Infinity, reportedEnded: false })
    run
      .run()
      .finally(() => this.#running.delete(move.id))
      .catch((error: unknown) => this.#deps.halt(asError(error)))
  }

  #beginReconciliation(): void {
    const { meta, halt } = this.#deps
    this.#reconciliation = new ReconciliationRun(meta, this.#rpc, this.#waits)
    this.#reconciliation
      .run()
      .finally(() => {
        this.#reconciliation = null
      })
      .catch((error: unknown) => halt(asError(error)))
  }

  /** Keeps reporting each recovered shard to the meta group until a reconciliation has assigned its slots. */
  #reportRecoveries(): void {
    const { now, replicas, meta } = this.#deps
    if (now() - this.#recoveriesReportedAt < REPORT_MS) return
    this.#recoveriesReportedAt = now()
    for (const { shard } of replicas.all()) {
      if (shard?.moving.leads !== true) continue
      const recoveryId = recoveryIdOf(shard.moving)
      if (recoveryId !== 0) meta.report({ type: 'shardRecovered', group: shard.moving.group, recoveryId })
    }
  }

  #report({ id: move }: SlotMove, running: Running): void {
    const { now, meta } = this.#deps
    const sinceMs = now() - running.reportedAt
    const update = running.run.pendingReport()
    if (update === null) return
    const isEnded = update.type === 'ended'
    if (sinceMs < REPORT_MS && running.reportedEnded === isEnded) return
    if (isEnded) meta.report({ type: 'moveEnded', move })
    else if (!update.isAll && sinceMs < PARTIAL_REPORT_MS) return
    else {
      const accepted = update.accepted.slice(0, REPORTED_SLOTS)
      const returned = update.returned.slice(0, REPORTED_SLOTS - accepted.length)
      meta.report({ type: 'slotsMoved', move, accepted, returned })
    }
    running.reportedAt = now()
    running.reportedEnded = isEnded
  }
}
