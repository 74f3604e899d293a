// Operations of operators: any node takes them, finds the node that leads the group they are about, and passes them on to it.
import {
  type DirId,
  type GroupId,
  META_GROUP,
  type Operation,
  type OperationAnswer,
  type PeerFrame,
} from '@quorate/protocol'
import { asError, type Timers } from '@quorate/runtime'
import { Asker } from '../asker.ts'
import { Waits } from '../waits.ts'

/** What nodes ask each other. `who`: only the node that leads the group answers. */
type Question = Operation | { readonly do: 'who'; readonly group: GroupId }

type OperationFrame = Extract<PeerFrame, { type: 'operate' | 'operated' }>

export interface OperationsParts {
  readonly timers: Timers
  /** Returns false if there is no such group, as far as this node knows. */
  readonly exists: (group: GroupId) => boolean
  /** Returns the nodes that host the group and can be asked, but for this one. There may be none for a moment, after a start. */
  readonly hostsOf: (group: GroupId) => readonly DirId[]
  /** Returns true if this node leads the group and serves it. */
  readonly leads: (group: GroupId) => boolean
  readonly send: (peer: DirId, frame: PeerFrame) => void
  /** Carries out an operation here. */
  readonly carryOut: (operation: Operation) => Promise<OperationAnswer>
  /** Called if carrying an operation out broke something that must hold. */
  readonly halt: (error: Error) => void
}

/** Operations that are under way at a node; more are refused. */
const UNDER_WAY_MAX = 64
/** A leader is looked for so many times, at this distance: longer than two elections take. */
const LOOKS = 20
const LOOK_MS = 250
/** The same for what a shard would evict: the operation that needs it has to be answered within `VIEW_MS`. */
const FORECAST_LOOKS = 3
/** The node that leads has so long to answer. */
const ANSWER_MS = 5_000
/** After so long somebody is asked for a view again, as that does no harm. */
const VIEW_MS = 1_000

export class Operations {
  readonly #parts: OperationsParts
  readonly #waits: Waits
  /** Answers are JSON texts. */
  readonly #asker: Asker<string>
  #underWay = 0

  constructor(parts: OperationsParts) {
    this.#parts = parts
    this.#waits = new Waits(parts.timers)
    this.#asker = new Asker(parts, this.#waits, 0)
  }

  /** Never rejects: what went wrong is in the answer. */
  async ask(json: string): Promise<OperationAnswer> {
    const operation = parsed(json)
    if (operation === null) return refusal('BAD_REQUEST', 'this is no operation')
    if (this.#underWay >= UNDER_WAY_MAX) return refusal('OVERLOADED', 'too many operations are under way')
    this.#underWay += 1
    try {
      return await this.#passOn(operation)
    } catch (error) {
      this.#parts.halt(asError(error))
      return refusal('UNKNOWN', 'the node halted')
    } finally {
      this.#underWay -= 1
    }
  }

  /** The node stops: what is still under way ends without an answer, and leaves no timer behind. */
  close(): void {
    this.#waits.close()
  }

  received(from: DirId, { type, requestId, json }: OperationFrame): void {
    if (type === 'operated') return this.#asker.answered(from, requestId, json)
    const question = parsed(json)
    if (question === null) return
    const answer = (given: OperationAnswer): void =>
      this.#parts.send(from, { type: 'operated', requestId, json: JSON.stringify(given) })
    if (question.do === 'who') {
      if (this.#parts.leads(question.group)) answer({ ok: true, view: null })
      return
    }
    if (!this.#parts.leads(groupOf(question))) return answer(refusal('NO_LEADER', 'another node leads now'))
    this.#parts.carryOut(question).then(answer, (error: unknown) => this.#parts.halt(asError(error)))
  }

  async #passOn(operation: Question): Promise<OperationAnswer> {
    if (operation.do === 'who') return refusal('BAD_REQUEST', 'this is no operation')
    const group = groupOf(operation)
    const { exists, leads, carryOut } = this.#parts
    if (!exists(group)) return refusal('UNKNOWN_SHARD', `there is no shard ${group}`)
    const looks = operation.do === 'forecast' ? FORECAST_LOOKS : LOOKS
    for (let look = 0; look < looks && !this.#waits.isClosed; look += 1) {
      const leader = leads(group) ? null : await this.#find(group)
      if (leader === undefined) continue
      const answer = leader === null ? await carryOut(operation) : await this.#askLeader(leader, operation)
      // It did not lead any more, and did nothing.
      if (answer.ok || answer.code !== 'NO_LEADER') return answer
      await this.#waits.pause(LOOK_MS)
    }
    const what = group === META_GROUP ? 'the meta group' : `shard ${group}`
    return refusal('NO_LEADER', `nobody leads ${what} now, or only nodes of an older version do`)
  }

  /** Resolves with the node that leads the group; with undefined if none says so in time. */
  async #find(group: GroupId): Promise<DirId | undefined> {
    const reply = await this.#asker.ask(this.#parts.hostsOf(group), LOOK_MS, frameOf({ do: 'who', group }))
    return reply?.from
  }

  async #askLeader(leader: DirId, operation: Operation): Promise<OperationAnswer> {
    const patienceMs = operation.do === 'view' ? VIEW_MS : ANSWER_MS
    const reply = await this.#asker.ask([leader], patienceMs, frameOf(operation))
    const answer = reply === null ? null : answerIn(reply.answer)
    if (answer !== null) return answer
    if (operation.do === 'view') return refusal('NO_LEADER', 'the node that leads did not answer')
    return refusal(
      'UNKNOWN',
      'the node that decides did not answer: look whether it happened, or do it again',
    )
  }
}

const frameOf =
  (question: Question) =>
  (requestId: number): PeerFrame => ({ type: 'operate', requestId, json: JSON.stringify(question) })

const groupOf = (operation: Operation): GroupId =>
  operation.do === 'transfer' || operation.do === 'forecast' ? operation.group : META_GROUP

const refusal = (
  code: Extract<OperationAnswer, { ok: false }>['code'],
  message: string,
): OperationAnswer => ({
  ok: false,
  code,
  message,
})

/** Returns null for anything that is no answer: a peer's mistake must not end this node. */
function answerIn(json: string): OperationAnswer | null {
  try {
    const value: unknown = JSON.parse(json)
    const isAnswer = typeof value === 'object' && value !== null && 'ok' in value
    return isAnswer ? (value as OperationAnswer) : null
  } catch {
    return null
  }
}

/** Returns null for anything that is no question. The fields of a change are checked by the node that decides. */
function parsed(json: string): Question | null {
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch {
    return null
  }
  if (typeof value !== 'object' || value === null || !('do' in value)) return null
  const { do: what, change, basis, node, group, to, maxBytes } = value as Record<string, unknown>
  const isChange = typeof change === 'object' && change !== null && !Array.isArray(change)
  const isGroup = Number.isSafeInteger(group) && (group as number) >= 0
  const isKnown =
    (what === 'view' && (change === undefined || isChange)) ||
    (what === 'change' && isChange && (basis === undefined || typeof basis === 'string')) ||
    (what === 'remove' && typeof node === 'string') ||
    (what === 'transfer' && isGroup && (to === undefined || typeof to === 'string')) ||
    (what === 'forecast' && isGroup && Number.isSafeInteger(maxBytes) && (maxBytes as number) >= 0) ||
    (what === 'who' && isGroup)
  return isKnown ? (value as Question) : null
}
