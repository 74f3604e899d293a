// A cluster of real nodes whose programs are functions of the test, so that a test decides what a program reads, writes and when it yields.
import { type ProgramHost, type ProgramOutcome, ProgramRunner } from '@quorate/redis-commands'
import {
  type ClientReply,
  decodeBundleReply,
  type Effect,
  encodeBundle,
  pageKey,
  type ProgramAttempt,
} from '@quorate/protocol'
import { onTestFinished, vi } from 'vitest'
import type { NodeOptions } from '../../src/index.ts'
import { TestCluster } from './cluster.ts'
import type { Machine } from './machine.ts'
import { codeOf, type TestClient } from './test-client.ts'

export type TestProgram = (host: ProgramHost) => Partial<Omit<ProgramOutcome, 'reply'>> & {
  reply?: string
  /** The program yields this often before it ends, for 1 ms each. */
  yields?: number
  /** A large program waits for this many pages before it ends, for 1 ms each. */
  waits?: number
}

/** A program of a bundle. `key` selects its slot. */
export interface Part {
  readonly key: string
  readonly program: TestProgram
  readonly followsPrevious?: boolean
  readonly isSkipped?: boolean
}

export const bytes = (text: string | Uint8Array): Uint8Array => Buffer.from(text)

export const put = (
  key: string | Uint8Array,
  value: string | Uint8Array,
  { expiresAt = 0, pinned = false } = {},
): Effect => ({
  op: 'put',
  key: bytes(key),
  value: { type: 'bytes', bytes: bytes(value) },
  expiresAt,
  pinned,
})

export function read(host: ProgramHost, key: string): string {
  const value = host.read(bytes(key))?.value
  return value?.type === 'bytes' ? Buffer.from(value.bytes).toString() : ''
}

export const increment =
  (key: string, yields = 0): TestProgram =>
  (host) => {
    const reply = String(Number(read(host, key)) + 1)
    return { reply, effects: [put(key, reply)], yields }
  }

/** Returns the reply of a program, its status if it has none, or its refusal. */
export function outcomeOf(reply: ClientReply): string {
  if (reply.type !== 'answers') return codeOf(reply)
  const [answer] = reply.answers
  if (answer.type === 'refused') return answer.code
  return textOf(answer.result)
}

const textOf = ({ status, reply }): string => (status === 'replied' ? Buffer.from(reply).toString() : status)

export class ProgramWorld {
  readonly cluster: TestCluster
  leader: Machine
  client: TestClient
  /** A second connection with its own session, for native commands. */
  native: TestClient
  /** The number of runs that have begun, and of those that have not ended. */
  runs = 0
  running = 0
  /** The remaining time that read-only programs carry. */
  remainingMs: number | undefined
  readonly #programs: TestProgram[] = []
  #options: Partial<NodeOptions> = {}
  #sequence = 0

  constructor(shards: number) {
    this.cluster = new TestCluster({ shards })
  }

  static async start(options: Partial<NodeOptions> = {}, shards = 1): Promise<ProgramWorld> {
    const world = new ProgramWorld(shards)
    const spy = vi
      .spyOn(ProgramRunner.prototype, 'run')
      .mockImplementation((body, host) => world.#run(body, host))
    onTestFinished(() => spy.mockRestore())
    world.#options = options
    await world.cluster.formed(options)
    await world.connect()
    await world.cluster.run(200)
    return world
  }

  /** Connects to the current leader. Programs keep their session. */
  async connect(): Promise<void> {
    const session = this.client?.session
    this.leader = await this.cluster.served()
    this.client = await this.cluster.client(this.leader.name)
    this.native = await this.cluster.client(this.leader.name)
    await this.wait(Promise.all([this.client.open(), this.native.open()]))
    this.client.session = session ?? this.client.session
  }

  /** Restarts all nodes after a checkpoint, with so little memory that they load no entry. */
  async restart(): Promise<void> {
    await this.cluster.run(1_100)
    for (const machine of this.cluster.machines) machine.crash({ powerLoss: false })
    this.cluster.start({ ...this.#options, memory: 1 })
    await this.connect()
  }

  wait<T>(promise: Promise<T>, budgetMs?: number): Promise<T> {
    return this.cluster.wait(promise, budgetMs)
  }

  get shard() {
    return this.leader.shard(1)
  }

  /** Sends a writing program, by default under the next sequence number. `key` selects the slot. */
  write(key: string, program: TestProgram, attempt: Partial<ProgramAttempt> = {}): Promise<string> {
    return this.#send(key, program, this.#attemptWith(attempt))
  }

  #attemptWith(attempt: Partial<ProgramAttempt>): ProgramAttempt {
    const { client } = this
    const sequence = attempt.sequence ?? (this.#sequence += 1)
    const usual = {
      session: client.session,
      sequence,
      ackedUpTo: 0,
      notAfter: client.notAfter(),
      settles: false,
    }
    return { ...usual, ...attempt }
  }

  readOnly(key: string, program: TestProgram): Promise<string> {
    return this.#send(key, program, null)
  }

  /** Like `write` and `readOnly`, but as a large program. A body is sent as it is. */
  large(key: string, program: TestProgram | Uint8Array, attempt: Partial<ProgramAttempt> | null = {}) {
    return this.#request(key, program, attempt && this.#attemptWith(attempt), true)
  }

  /** Sends a bundle, which is read-only without an attempt. Resolves with the outcomes of the programs that the leader has come to. */
  async bundle(
    parts: readonly Part[],
    attempt: Partial<ProgramAttempt> | null = {},
  ): Promise<(string | null)[]> {
    const body = encodeBundle(
      parts.map(({ key, program, ...flags }) => ({
        followsPrevious: false,
        ...flags,
        key: bytes(key),
        body: this.#bodyOf(program),
      })),
    )
    const { answers } = await this.#request(parts[0].key, body, attempt && this.#attemptWith(attempt), false)
    return decodeBundleReply(answers[0].result.reply).map((result) => result && textOf(result))
  }

  /** Puts the key into the near cache of a client that never confirms an invalidation. */
  async cacheSilently(key: string): Promise<void> {
    const reader = await this.cluster.client(this.leader.name)
    const request = {
      type: 'read',
      how: { consistency: 'lease' },
      near: { versions: [0], wantsTracking: true },
    }
    for (let tries = 0; tries < 20; tries += 1) {
      const section = { group: 1, keys: [bytes(key)] }
      const reply = await this.wait(reader.request((requestId) => ({ ...request, requestId, section })))
      if (reply.grant?.keys[0] === true) return
      await this.cluster.run(10)
    }
    throw new Error('the key was never granted')
  }

  async #send(key: string, program: TestProgram, attempt: ProgramAttempt | null): Promise<string> {
    return outcomeOf(await this.#request(key, program, attempt, false))
  }

  /** Like `write`, but resolves with the versions of the program's changes. */
  async versionsOf(key: string, program: TestProgram): Promise<{ after: number; upTo: number }> {
    const { answers } = await this.#request(key, program, this.#attemptWith({}), false, true)
    return answers[0].result.versions
  }

  #request(
    key: string,
    program: TestProgram | Uint8Array,
    attempt: ProgramAttempt | null,
    isLarge: boolean,
    reportsVersions = false,
  ) {
    const body = typeof program === 'function' ? this.#bodyOf(program) : program
    const section = { group: 1, attempt, key: bytes(key), body, isLarge, reportsVersions }
    const remainingMs = attempt === null ? this.remainingMs : undefined
    return this.client.request((requestId) => ({ type: 'program', requestId, section, remainingMs }))
  }

  #bodyOf(program: TestProgram): Uint8Array {
    return bytes(String(this.#programs.push(program) - 1))
  }

  *#run(body: Uint8Array, host: ProgramHost): Generator<void, ProgramOutcome> {
    this.runs += 1
    this.running += 1
    try {
      const {
        reply = 'OK',
        yields = 0,
        waits = 0,
        ...rest
      } = this.#programs[Number(Buffer.from(body).toString())](host)
      for (let left = yields; left > 0; left -= 1) yield
      for (let left = waits; left > 0; left -= 1) {
        host.waits.beginCommand()
        host.read(pageKey(host.slot, new Uint8Array(8), left))
        if (host.waits.retractIfMissing()) yield
      }
      return {
        effects: [],
        removesFirst: false,
        isComplete: true,
        work: 10 + 5_000 * yields,
        ...rest,
        reply: bytes(reply),
      }
    } finally {
      this.running -= 1
    }
  }
}
