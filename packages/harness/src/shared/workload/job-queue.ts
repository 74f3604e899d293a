// One queue of the workload `queues`. A pop leaves a receipt with its elements, so that even a pop without an answer can be accounted for.
import { checkQueue, type Pop, type QueueCall } from '../check/queues.ts'
import type { Violation } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import { callProgram, evalOf, PINNED_DATABASE, stringsIn, untilAnswered } from './program-calls.ts'
import type { Worker } from './worker.ts'

export const queueTypes = ['list', 'zset', 'stream'] as const
type QueueType = (typeof queueTypes)[number]

const BATCH_MAX = 8
const DRAIN_COUNT = 20
/** The queue grows to about this length and then drains, so that its tree gains and loses levels. */
const LENGTH_MAX = 40
/** The last padding makes an element larger than a page. */
const PADDINGS = [0, 0, 10, 10, 30, 30, 30, 200]

const takeOf: Record<QueueType, string> = {
  list: `taken = redis.call('LPOP', KEYS[1], ARGV[1]) or {}`,
  zset: `local found = redis.call('ZPOPMIN', KEYS[1], ARGV[1])
    for at = 1, #found, 2 do table.insert(taken, found[at]) end`,
  stream: `for _, entry in ipairs(redis.call('XRANGE', KEYS[1], '-', '+', 'COUNT', ARGV[1])) do
      table.insert(taken, entry[2][2])
      redis.call('XDEL', KEYS[1], entry[1])
    end`,
}

/** The arguments are the count, the number of this pop, and the numbers of answered pops, whose receipts are no longer needed. */
const popScript = (type: QueueType): string => `local taken = {}
  ${takeOf[type]}
  for at = 3, #ARGV do redis.call('HDEL', KEYS[2], ARGV[at]) end
  if #taken > 0 then redis.call('HSET', KEYS[2], ARGV[2], table.concat(taken, ' ')) end
  return taken`

export class JobQueue {
  /** The number of elements in answered pops. */
  popped = 0
  readonly #type: QueueType
  readonly #key: string
  readonly #receipts: string
  /** Calls are listed before they are sent, because a client may crash at any time. */
  readonly #pushes: QueueCall[] = []
  readonly #pops: Pop[] = []
  readonly #answeredPops: number[] = []
  #lastElement = 0
  #pushedSinceEmpty = 0

  constructor(type: QueueType) {
    this.#type = type
    this.#key = `queue-${type}`
    this.#receipts = `receipts-${type}`
  }

  async step(worker: Worker): Promise<void> {
    const count = 1 + worker.random.below(BATCH_MAX)
    if (worker.random.chance(this.#pushedSinceEmpty < LENGTH_MAX ? 0.8 : 0.2)) await this.#push(worker, count)
    else await this.#pop(worker, count)
  }

  /** Drains the queue, and checks its history. */
  async judge(worker: Worker): Promise<Violation[]> {
    // A queue that never empties must not hold up the verdict.
    for (let left = this.#lastElement; left >= 0; left -= DRAIN_COUNT)
      if ((await untilAnswered(worker, () => this.#pop(worker, DRAIN_COUNT))).length < DRAIN_COUNT) break
    const read = { database: PINNED_DATABASE, commands: [['HGETALL', this.#receipts]], isReadOnly: true }
    const receipts = stringsIn(
      await untilAnswered(
        worker,
        async () => (await callProgram(worker, { f: 'get', key: this.#receipts }, read)).reply,
      ),
    )
    for (let at = 0; at < receipts.length; at += 2) {
      const pop = this.#pops[Number(receipts[at])]
      if (pop !== undefined && pop.type !== 'ok') pop.elements = receipts[at + 1]?.split(' ') ?? []
    }
    return checkQueue(this.#key, this.#pushes, this.#pops)
  }

  async clear(worker: Worker): Promise<void> {
    const commands = [['DEL', this.#key, this.#receipts]]
    await callProgram(worker, { f: 'del', key: this.#key }, { database: PINNED_DATABASE, commands })
  }

  async #push(worker: Worker, count: number): Promise<void> {
    const key = this.#key
    const first = this.#lastElement + 1
    this.#lastElement += count
    this.#pushedSinceEmpty += count
    const elements = Array.from(
      { length: count },
      (_, at) => `e${first + at}${'.'.repeat(worker.random.pick(PADDINGS))}`,
    )
    const commands = {
      list: [['RPUSH', key, ...elements]],
      zset: [['ZADD', key, ...elements.flatMap((element, at) => [first + at, element])]],
      stream: elements.map((element) => ['XADD', key, '*', 'job', element]),
    }[this.#type]
    const push: QueueCall = { ...begun(worker), elements }
    this.#pushes.push(push)
    const { operation } = await callProgram(
      worker,
      { f: 'set', key, argument: `e${first}+${count}` },
      { database: PINNED_DATABASE, commands },
    )
    end(push, operation)
  }

  /** Resolves with undefined if the pop was not answered. */
  async #pop(worker: Worker, count: number): Promise<readonly string[] | undefined> {
    const pop: Pop = { ...begun(worker), count }
    const number = this.#pops.push(pop) - 1
    const answered = this.#answeredPops.splice(0)
    const commands = [
      evalOf(popScript(this.#type), [this.#key, this.#receipts], [count, number, ...answered]),
    ]
    const { operation, reply } = await callProgram(
      worker,
      { f: 'del', key: this.#key, argument: count },
      { database: PINNED_DATABASE, commands },
    )
    end(pop, operation)
    this.#answeredPops.push(...(reply === undefined ? answered : [number]))
    if (reply === undefined) return undefined
    pop.elements = stringsIn(reply)
    this.popped += pop.elements.length
    if (pop.elements.length < count) this.#pushedSinceEmpty = 0
    return pop.elements
  }
}

const begun = ({ clock }: Worker): QueueCall => ({
  type: 'info',
  callMs: clock.nowMs(),
  returnMs: Infinity,
  elements: [],
})

function end(call: QueueCall, { type, returnMs }: Operation): void {
  call.type = type
  call.returnMs = returnMs ?? Infinity
}
