// The part of a pipeline that makes jobs with keys wait for each other (docs/internals/redis-port.md, "Order").
//
// - Commands on the same key run in order.
// - Commands on different keys run concurrently, as if each key had its own connection.
// - A command that takes a whole slot, such as a script or a key with a hash tag, runs in order with all commands on that slot.
// - A write waits for the earlier PUBLISH commands. The leader does the same for the messages of a program, by running nothing behind it.
//
// Waiting costs a round trip between nodes. In the databases 0 to 15, a pipeline therefore takes one for each command behind an INCR of its
// key.
import { EMPTY_BUFFER, storedKey } from '@quorate/redis-commands'
import { asKeyMap, slotOf, UNHASHED_LENGTH } from '@quorate/protocol'
import type { Job, JobKey, PipelineJob } from './job.ts'

export class Dependencies {
  /** The most recent unfinished job for each key, unless a later job has taken the key's slot. */
  #byKey = new Map<string, Job>()
  /** The most recent unfinished job that takes each slot. */
  readonly #bySlot = new Map<number, Job>()
  /** The unfinished PUBLISH commands. They may wait for different nodes, so the last one need not finish last. */
  readonly #publishing = new Set<Job>()
  readonly #released: (job: Job) => void

  /** `released` gets each job whose last awaited job has finished. */
  constructor(released: (job: Job) => void) {
    this.#released = released
  }

  /** Makes the job wait for earlier ones. */
  add(job: Job): void {
    const { key } = job
    if (typeof key === 'string') this.#takeKey(job, key)
    else if (key !== null) this.#takeSlot(job, key)
    if (job.writes && this.#publishing.size > 0) for (const earlier of this.#publishing) waitFor(job, earlier)
    else if (isPublish(job)) this.#publishing.add(job)
  }

  #takeKey(job: Job, key: string): void {
    const before =
      this.#byKey.get(key) ?? (this.#bySlot.size === 0 ? undefined : this.#bySlot.get(slotOfKey(job)))
    if (key.length >= UNHASHED_LENGTH) this.#byKey = asKeyMap(this.#byKey)
    this.#byKey.set(key, job)
    if (before !== undefined) follow(job, before)
  }

  #takeSlot(job: Job, slot: number): void {
    const before = this.#bySlot.get(slot)
    const { awaited } = job
    this.#bySlot.set(slot, job)
    if (this.#byKey.size > 0)
      for (const [key, last] of this.#byKey) {
        if (slotOfKey(last) !== slot) continue
        waitFor(job, last)
        this.#byKey.delete(key)
      }
    // The jobs on keys of the slot already wait for `before`, so no direct dependency is needed.
    if (before !== undefined && job.awaited === awaited) follow(job, before)
  }

  /** Releases the jobs that wait for a job that has finished. */
  remove(job: PipelineJob): void {
    const { key, nextOfKey, dependents } = job
    if (dependents !== null) for (const dependent of dependents.splice(0)) this.#release(dependent)
    if (nextOfKey !== null) this.#release(nextOfKey)
    else if (key !== null) this.#leave(job, key)
    else if (isPublish(job)) this.#publishing.delete(job)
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

const isPublish = ({ order, messageBytes }: Job): boolean => order === 'inTurn' && messageBytes > 0

const slotOfKey = (job: PipelineJob): number =>
  (job.slot ??= slotOf(storedKey(job.database, job.request.keys[0] ?? EMPTY_BUFFER)))

/** Only jobs with the same single key or slot form a chain, whose jobs may share a call. */
function follow(job: PipelineJob, before: PipelineJob): void {
  if (job.key !== before.key) return waitFor(job, before)
  before.nextOfKey = job
  job.awaited += 1
}

function waitFor(job: PipelineJob, earlier: PipelineJob): void {
  earlier.dependents ??= []
  earlier.dependents.push(job)
  job.awaited += 1
}
