// One lock at its leader, with reads and proposals that end when the test says so (rule 30).
import { type Answer, encodeLockValue, type LockOutcome, type Result } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { type ArbiterTable, LockArbiter } from '../../../src/shard/locks/lock-arbiter.ts'
import { LockConnection, type LockReply, OFFER_TIMEOUT_MS } from '../../../src/shard/locks/waiter.ts'
import type { ReadRequest } from '../../../src/base/requests.ts'
import { OverloadCounts } from '../../../src/base/overloads.ts'
import { Refusals } from '../../../src/server/native/refusals.ts'

const KEY = Uint8Array.of(1)
const TTL = 4_000

const claimOf = (name: number) => ({ id: String(name).padStart(32, '0'), ttl: TTL, holder: '' })
const applied = (result: Result): Answer[] => [
  { type: 'applied', position: { epoch: 1, version: 0, t: 0 }, result },
]

/** Claim 0 holds the lock with token 1. */
class Scene {
  readonly time = new VirtualTime()
  readonly reads: ReadRequest[] = []
  readonly proposals: Parameters<ArbiterTable['propose']>[] = []
  readonly keeper: LockArbiter
  readonly #connection = new LockConnection({ take: () => true, release: () => {} })
  #lock = { version: 1, claim: claimOf(0) }
  #requests = 0

  constructor() {
    const { timers } = this.time
    const table: ArbiterTable = {
      timers,
      counts: { grants: 0, renewals: 0, expiries: 0, missedTurns: 0 },
      now: () => this.time.nowMs,
      read: (read) => void this.reads.push(read),
      propose: (...proposal) => void this.proposals.push(proposal),
      exceededLimit: () => null,
      advanceSoon: (keeper) => timers.endOfTurn(() => keeper.advance()),
      forget: () => {},
    }
    this.keeper = new LockArbiter(table, KEY, 1, 0)
    this.keeper.changed(this.#lock)
  }

  /** Returns the list that gets the answers to this request. */
  sendRequest(request: (reply: LockReply) => void): LockOutcome[] {
    const refusals = new Refusals(new OverloadCounts())
    const outcomes: LockOutcome[] = []
    this.#requests += 1
    request({
      number: this.#requests,
      connection: this.#connection,
      answer: (outcome) => void outcomes.push(outcome),
      refuse: (code) => void outcomes.push({ type: 'refused', ...refusals.report(code), leader: null }),
      fail: (code, message) => void outcomes.push({ type: 'failed', ...refusals.report(code), message }),
    })
    return outcomes
  }

  acquire(name: number): LockOutcome[] {
    const spec = { type: 'acquire', ...claimOf(name), place: name, waits: true } as const
    return this.sendRequest((reply) => this.keeper.acquire(spec, reply))
  }

  /** Answers the read at this place among those that are open, with the lock as it is now. */
  async answerRead(at = 0): Promise<void> {
    await this.time.run(1)
    const { version, claim } = this.#lock
    const value = { type: 'bytes', bytes: encodeLockValue(claim) } as const
    this.reads.splice(at, 1)[0]?.answers(applied({ type: 'entry', version, value, expiresAt: 0 }))
    await this.time.run(1)
  }

  /** Applies the oldest proposal, a hand-over. Returns the function that answers the proposal. */
  apply(): () => void {
    const [section, requester] = this.proposals.shift() ?? []
    if (section?.claim === undefined || section.claim === null) throw new Error('no hand-over is proposed')
    const version = this.#lock.version + 1
    this.#lock = { version, claim: section.claim }
    this.keeper.changed(this.#lock)
    return () => requester?.answers(applied({ type: 'written', version }))
  }

  async release(name: number): Promise<void> {
    this.sendRequest((reply) => this.keeper.release(claimOf(name).id, reply))
    await this.time.run(1)
  }
}

test('the lock requests of one turn share one read', async () => {
  const scene = new Scene()
  const answers = [1, 2, 3].map((name) => scene.acquire(name))
  await scene.time.run(1)
  const late = scene.acquire(4)
  expect(scene.reads).toHaveLength(1)
  await scene.answerRead()
  expect(answers).toEqual([1, 2, 3].map((place) => [{ type: 'queued', place }]))
  expect(late).toEqual([])
})

test('a holder whose entry has expired and is not yet swept gets the lock anew, and causes no endless reads', async () => {
  const scene = new Scene()
  scene.acquire(0)
  await scene.time.run(1)
  scene.reads.pop()?.answers(applied({ type: 'absent' }))
  await scene.time.run(1)
  expect(scene.reads).toEqual([])
  expect(scene.proposals.map(([section]) => section)).toMatchObject([{ version: 0, claim: claimOf(0) }])
})

test('a lock request that still waits for its read is refused when the term ends', () => {
  const scene = new Scene()
  const renewal = scene.sendRequest((reply) => scene.keeper.renewAfterRead(1, reply))
  scene.keeper.end('NOT_LEADER')
  expect(renewal).toMatchObject([{ type: 'refused', code: 'NOT_LEADER' }])
})

test("a lock waiter's newest request is told of its turn, even if the read of an older request sees the grant first", async () => {
  const scene = new Scene()
  scene.acquire(1)
  await scene.time.run(1)
  const newest = scene.acquire(1)
  // After `queued` the client listens to its newest request only.
  await scene.answerRead(1)
  await scene.release(0)
  const answerProposal = scene.apply()
  await scene.answerRead()
  answerProposal()
  await scene.time.run(1)
  expect(newest).toEqual([{ type: 'queued', place: 1 }, { type: 'turn' }])
})

test('a lock renewal is refused once the deletion of the expired lock has been proposed', async () => {
  const { time, keeper, proposals } = new Scene()
  await time.run(TTL - 1)
  expect([keeper.renew(1), proposals]).toEqual([true, []])
  await time.run(TTL - 1)
  expect(proposals).toEqual([])
  await time.run(2)
  expect(proposals.map(([section]) => section)).toMatchObject([{ version: 1, claim: null }])
  expect(keeper.renew(1)).toBe(false)
})

test('a lock grant that its waiter has confirmed does not time out as an offer, even if the proposal is answered later', async () => {
  const scene = new Scene()
  const answers = scene.acquire(1)
  await scene.release(0)
  const answerProposal = scene.apply()
  await scene.answerRead()
  expect(answers).toEqual([{ type: 'held', token: 2 }])
  answerProposal()
  await scene.time.run(2 * OFFER_TIMEOUT_MS)
  expect(scene.proposals).toEqual([])
})

test('a lock waiter that accepts an offer gets the full ttl', async () => {
  const scene = new Scene()
  scene.acquire(1)
  await scene.answerRead()
  await scene.release(0)
  scene.apply()()
  await scene.time.run(1)
  const answers = scene.acquire(1)
  await scene.answerRead()
  expect(answers).toEqual([{ type: 'held', token: 2 }])
  await scene.time.run(TTL - 2)
  expect(scene.proposals).toEqual([])
})
