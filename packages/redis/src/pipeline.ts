// The commands that one client has sent and not seen answered. Commands about one key are carried out in their order, and commands about
// different keys at the same time, as if the client had used a connection for each. A command about more than one key waits for all in
// front of it. Commands of pub/sub do so too, except that a series of one kind, for example of PUBLISH, runs in a lane without waiting.

/** Commands of one client that are carried out at one time: so many at first, and more as long as the answers are short. */
const UNDER_WAY = 16
const UNDER_WAY_MAX = 256
/** Bytes that the answers to these commands may take together, judged by the last one. */
const ANSWERS_BYTES = 16 * 1_048_576

/** Bytes of the commands in one lane that may be under way. */
const LANE_BYTES = 4_194_304

export class Pipeline<Reply> {
  readonly #send: (reply: Reply) => number
  /** The newest command about each key. */
  readonly #byKey = new Map<string, Promise<unknown>>()
  /** Ends when the newest command was answered. Answers have the order of the commands. */
  #answered: Promise<void> = Promise.resolve()
  #underWay = 0
  #underWayMax = UNDER_WAY
  /** The lane of the newest commands, with their bytes since it was last empty; null after any other command. */
  #lane: { readonly name: string; bytes: number } | null = null

  /** `send` returns the bytes of a reply. */
  constructor(send: (reply: Reply) => number) {
    this.#send = send
  }

  /** Resolves as soon as the next command may be given. `run` must not reject. */
  async add(key: string | null, run: () => Promise<Reply>): Promise<void> {
    this.#lane = null
    if (key === null) {
      await this.#answered
      this.#answer(run())
      return this.#answered
    }
    const reply = this.#after(key, run)
    this.#answer(reply)
    if (this.#underWay >= this.#underWayMax) await this.#answered
  }

  /**
   * Like `add`, for a command that keeps its order within its lane without waiting. It does wait for all earlier commands outside the lane,
   * because a subscriber may read the keys that the publisher wrote before its message.
   */
  async addInLane(name: string, bytes: number, run: () => Promise<Reply>): Promise<void> {
    if (this.#lane?.name !== name) {
      await this.#answered
      this.#lane = { name, bytes: 0 }
    }
    this.#lane.bytes += bytes
    this.#answer(run())
    if (this.#underWay < this.#underWayMax && this.#lane.bytes < LANE_BYTES) return
    this.#lane = null
    await this.#answered
  }

  /** Commands that wait for their answer. */
  get underWay(): number {
    return this.#underWay
  }

  /** Resolves when everything given so far is answered. */
  get answered(): Promise<void> {
    return this.#answered
  }

  #after(key: string, run: () => Promise<Reply>): Promise<Reply> {
    const before = this.#byKey.get(key)
    const reply = before === undefined ? run() : before.then(run)
    this.#byKey.set(key, reply)
    void reply.then(() => {
      if (this.#byKey.get(key) === reply) this.#byKey.delete(key)
    })
    return reply
  }

  #answer(reply: Promise<Reply>): void {
    this.#underWay += 1
    this.#answered = this.#answered.then(async () => {
      const bytes = this.#send(await reply)
      const fitting = Math.max(1, Math.floor(ANSWERS_BYTES / bytes))
      this.#underWayMax = Math.min(this.#underWayMax + 1, fitting, UNDER_WAY_MAX)
      this.#underWay -= 1
    })
  }
}
