// Asks the source of a move, wherever its leader is.
import type { DirId, GroupId, PeerFrame, SlotAnswer, SlotQuestion } from '@quorate/protocol'
import { Asker, type FrameSender } from '../asker.ts'
import type { NodeContext } from '../context.ts'
import type { Waits } from '../waits.ts'

export interface QuestionsParts extends Pick<NodeContext, 'self' | 'boot' | 'now'> {
  readonly map: { hostsOf(group: GroupId): readonly DirId[] }
  readonly pairs: FrameSender
}

/** Answers a question to this very node. */
type AnswerHere = (group: GroupId, question: SlotQuestion) => Promise<SlotAnswer>

export class Questions {
  readonly #parts: QuestionsParts
  readonly #waits: Waits
  readonly #answerHere: AnswerHere
  readonly #asker: Asker<SlotAnswer>
  /** The node that led the group when it was last asked. */
  readonly #leaders = new Map<GroupId, DirId>()

  constructor(parts: QuestionsParts, waits: Waits, answerHere: AnswerHere) {
    this.#parts = parts
    this.#waits = waits
    this.#answerHere = answerHere
    this.#asker = new Asker(parts.pairs, waits, parts.boot)
  }

  /**
   * Resolves with the answer of the group's leader; with null if none comes in time. Rows are the same at each replica that has the freeze:
   * another `attempt` asks another one, and the leader if that one cannot tell.
   */
  async ask(
    group: GroupId,
    question: SlotQuestion,
    patienceMs: number,
    attempt: number,
  ): Promise<SlotAnswer | null> {
    const { now, map } = this.#parts
    const until = now() + patienceMs
    const hosts = map.hostsOf(group)
    const leader = this.#leaders.get(group)
    let at = Math.max(0, hosts.indexOf(leader ?? ''))
    if ('isFrozen' in question && attempt > 0) {
      const other = hosts[(at + attempt) % hosts.length]
      const answer = other === undefined ? null : await this.#askNode(other, group, question, patienceMs / 2)
      if (answer !== null && answer.type !== 'refused') return answer
    }
    for (let left = hosts.length + 1; left > 0 && now() < until; left -= 1) {
      const node = hosts[at]
      if (node === undefined) return null
      const answer = await this.#askNode(node, group, question, until - now())
      const isElsewhere = answer?.type === 'refused' && answer.code === 'NOT_LEADER'
      if (answer !== null && !isElsewhere) {
        this.#leaders.set(group, node)
        return answer
      }
      const told = isElsewhere ? hosts.indexOf(answer.leader ?? '') : -1
      at = told >= 0 && told !== at ? told : (at + 1) % hosts.length
      const next = hosts[at]
      if (next !== undefined) this.#leaders.set(group, next)
    }
    return null
  }

  answered(from: DirId, { requestId, answer }: Extract<PeerFrame, { type: 'slotAnswer' }>): void {
    this.#asker.answered(from, requestId, answer)
  }

  async #askNode(
    node: DirId,
    group: GroupId,
    question: SlotQuestion,
    patienceMs: number,
  ): Promise<SlotAnswer | null> {
    if (node === this.#parts.self) return this.#waits.within(patienceMs, this.#answerHere(group, question))
    const reply = await this.#asker.ask([node], patienceMs, (requestId) => ({
      type: 'slotRequest',
      requestId,
      group,
      question,
    }))
    return reply?.answer ?? null
  }
}
