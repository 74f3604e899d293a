// The part of a pipeline that makes jobs with keys wait for each other (docs/internals/redis-port.md, "Order").
//
// - Commands on the same key run in order.
// - Commands on different keys run concurrently, as if each key had its own connection.
// - A command that takes a whole slot, such as a script, runs in order with all commands on that slot.
// - A command across slots runs in order with the commands on each key or slot that it takes.
// - A push, such as LPUSH, also waits for earlier writes of a lower rank in other slots, because its worker is going to read them.
//
// Waiting costs a round trip between nodes. In the databases 0 to 15, a pipeline therefore takes one for each command across slots that
// shares a key with an earlier one, and for each command behind an INCR of its key.
//
// Ranks order a job before its push (docs/guide/from-redis.md, "A job and its push"). In each of the databases 16 to 31, all writes keep
// their order anyway. In the databases 0 to 15, and after a SELECT of another database, LPUSH, RPUSH, LPUSHX, RPUSHX, LINSERT, LMOVE,
// BLMOVE, RPOPLPUSH, BRPOPLPUSH and XADD wait for all writes but each other. ZADD and ZINCRBY wait for all writes but each other and those
// pushes.
import { EMPTY_BUFFER, storedKey } from '@quorate/redis-commands'
import { asKeyMap, slotOf, UNHASHED_LENGTH } from '@quorate/protocol'
import type { Job, JobKey, PipelineJob } from './job.ts'

export class Dependencies {
  /** The most recent unfinished job for each key, unless a later job has taken the key's slot. */
  #byKey = new Map<string, Job>()
  /** The most recent unfinished job that takes each slot. */
  readonly #bySlot = new Map<number, Job>()
  readonly #released: (job: Job) => void

  /** `released` gets each job whose last awaited job has finished. */
  constructor(released: (job: Job) => void) {
    this.#released = released
  }

  /** Makes the job wait for earlier ones. `oldest` begins the list of unanswered jobs. */
  add(job: Job, oldest: Job | null): void {
    const { key, crossSlotKeys } = job
    if (key !== null) this.#take(job, key, oldest)
    else if (crossSlotKeys !== null) for (const one of crossSlotKeys.keys()) this.#take(job, one, oldest)
  }

  #take(job: Job, key: JobKey, oldest: Job | null): void {
    if (typeof key === 'string') this.#takeKey(job, key)
    else this.#takeSlot(job, key, oldest)
  }

  #takeKey(job: Job, key: string): void {
    const before =
      this.#byKey.get(key) ?? (this.#bySlot.size === 0 ? undefined : this.#bySlot.get(slotOfKey(job, key)))
    if (key.length >= UNHASHED_LENGTH) this.#byKey = asKeyMap(this.#byKey)
    this.#byKey.set(key, job)
    if (before === undefined) return
    follow(job, before)
    inheritRank(job, before)
  }

  #takeSlot(job: Job, slot: number, oldest: Job | null): void {
    const before = this.#bySlot.get(slot)
    const { awaited } = job
    this.#bySlot.set(slot, job)
    if (this.#byKey.size > 0)
      for (const [key, last] of this.#byKey) {
        if (slotOfKey(last, key) !== slot) continue
        waitFor(job, last)
        this.#byKey.delete(key)
      }
    // The jobs on keys of the slot already wait for `before`, so no direct dependency is needed.
    if (before !== undefined && job.awaited === awaited) follow(job, before)
    const hasOtherSlots = this.#byKey.size > 0 || this.#bySlot.size > 1
    if (job.pushRank > 0 && hasOtherSlots) {
      // If `before` is such a push too, it already waits for the jobs in front of it.
      const isCovered = before !== undefined && before.pushRank >= job.pushRank
      waitForWrites(job, slot, isCovered ? before : oldest)
    }
    if (before !== undefined) inheritRank(job, before)
  }

  /** Releases the jobs that wait for a job that has finished. */
  remove(job: PipelineJob): void {
    const { key, crossSlotKeys, nextOfKey, dependents } = job
    if (dependents !== null) for (const dependent of dependents.splice(0)) this.#release(dependent)
    if (nextOfKey !== null) this.#release(nextOfKey)
    else if (key !== null) this.#leave(job, key)
    else if (crossSlotKeys !== null) for (const one of crossSlotKeys.keys()) this.#leave(job, one)
    // Unlink the job. If it was promoted to V8's old space, it would otherwise keep all later jobs in its chain alive.
    job.nextOfKey = null
  }

  #leave(job: Job, key: JobKey): void {
    if (typeof key === 'number') {
      if (this.#bySlot.get(key) === job) this.#bySlot.delete(key)
    }
    // Only a dependent can have taken the key or its slot.
    else if (job.dependents === null || this.#byKey.get(key) === job) this.#byKey.delete(key)
  }

  #release(job: PipelineJob): void {
    job.awaited -= 1
    if (job.awaited === 0) this.#released(job)
  }
}

/** Keeps the next job on the key waiting for this job, but lets it share no call with it. */
export function unchain(job: PipelineJob): void {
  if (job.nextOfKey !== null) (job.dependents ??= []).push(job.nextOfKey)
  job.nextOfKey = null
}

function slotOfKey(job: PipelineJob, key: JobKey): number {
  if (typeof key === 'number') return key
  const { crossSlotKeys, database, request } = job
  return (
    crossSlotKeys?.get(key) ?? (job.slot ??= slotOf(storedKey(database, request.keys[0] ?? EMPTY_BUFFER)))
  )
}

/** Only jobs with the same single key or slot form a chain, whose jobs may share a call. */
function follow(job: PipelineJob, before: PipelineJob): void {
  if (job.key === null || job.key !== before.key) return waitFor(job, before)
  before.nextOfKey = job
  job.awaited += 1
}

function waitFor(job: PipelineJob, earlier: PipelineJob): void {
  earlier.dependents ??= []
  earlier.dependents.push(job)
  job.awaited += 1
}

/** Makes a push wait for the unfinished writes of a lower rank in other slots, beginning with `from`. */
function waitForWrites(push: Job, slot: number, from: Job | null): void {
  for (let job = from; job !== null; job = job.next) {
    if (!job.writes || job.rank >= push.pushRank || job.state === 'finished') continue
    if (job.key === null || slotOfKey(job, job.key) !== slot) waitFor(push, job)
  }
}

/**
 * A command on the key of an unfinished push, such as the LTRIM after an LPUSH, counts as a part of that push. Otherwise the push on the
 * next key would wait for it, and a pipeline of such pairs would take one commit after the other.
 */
function inheritRank(job: PipelineJob, earlier: Job): void {
  const { keys, definition } = job.request
  if (earlier.rank <= job.rank || keys.length === 0 || definition?.script !== undefined) return
  const pushed = earlier.request.keys.at(-1)
  if (earlier.database === job.database && keys.every((key) => pushed?.equals(key))) job.rank = earlier.rank
}
