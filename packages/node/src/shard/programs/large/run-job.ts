// Runs one large program in the worker, from its body to its log entry. It does no I/O: it yields its queries to the leader
// (docs/internals/programs.md, "The worker").
//
// Rights, subscribers and the keys of `KEYS` and `SCAN` are guessed like rows, and a wrong guess repeats the run.
import {
  limitError,
  NO_LOOKUPS,
  type ProgramLimit,
  type ProgramOutcome,
  type ProgramRunner,
} from '@quorate/redis-commands'
import {
  decodeStoredReplyRequest,
  encodeProgramReply,
  encodeStoredReplyRequest,
  isCollectionKey,
  isPinnedDatabaseSlot,
  ownerKey,
  type ProgramResult,
} from '@quorate/protocol'
import { createSeededRandom, type Random } from '@quorate/runtime'
import { keyName } from '@quorate/state-machine'
import { changesOf, entryBytes, type KeyChange, writesOf } from '../program-growth.ts'
import { ProgramView, tooLarge, type ViewSource } from '../program-view.ts'
import { entryPayloadOf } from './entry-payload.ts'
import type { LargeJob, LargeOutcome, Querying } from './messages.ts'
import { RemoteShard } from './remote-shard.ts'
import {
  mayHaveTakenData,
  newReplyId,
  type ReplyRows,
  replyRows,
  runStoredReplyRequest,
} from './stored-reply.ts'

/**
 * The worker begins without rows, so commands always wait for pages. Other keys are guessed for this long, because one query confirms a
 * thousand guesses, while each wait needs its own.
 */
const GUESSING = { restarts: 6, work: 8_000_000 }
/** A script that cannot wait, for example in a callback, is given up after this much. */
const RESTARTING = { restarts: 64, work: 40_000_000 }

interface FinishedRun {
  readonly outcome: ProgramOutcome
  readonly changes: readonly KeyChange[]
}

const replied = (reply: Uint8Array): ProgramResult => ({ type: 'program', status: 'replied', reply })

export class JobRun {
  readonly #job: LargeJob
  readonly #runner: Pick<ProgramRunner, 'run'>
  readonly #shard: RemoteShard
  readonly #random: Random
  readonly #source: ViewSource
  readonly #draws: number[] = []

  constructor(job: LargeJob, runner: Pick<ProgramRunner, 'run'>) {
    const { now, attempt, limits, pageBytes, rowBytes, collectionBytesMax, clockLeadMs, enabledEvents } = job
    this.#job = job
    this.#runner = runner
    this.#shard = new RemoteShard(job)
    this.#random = createSeededRandom(job.seed)
    this.#source = {
      rows: this.#shard,
      now,
      pending: attempt === null ? null : new Map(),
      settings: {
        random: () => this.#random.next(),
        pageBytes,
        rowBytes,
        collectionBytesMax,
        clockLeadMs,
        level: job.level,
        enabledEvents,
      },
      large: { limits, entryClass: job.entryClass, listKeys: (prefix) => this.#shard.listKeys(prefix) },
    }
  }

  *run(): Querying<LargeOutcome> {
    const shard = this.#shard
    for (let [restarts, work] = [0, 0]; ; restarts += 1) {
      if (restarts > RESTARTING.restarts || work > RESTARTING.work) return this.#tooLarge('fetches', restarts)
      const view = new ProgramView(this.#source, this.#job.slot, shard, this.#draws)
      const guessesKeys = restarts < GUESSING.restarts && work < GUESSING.work
      view.waitFor(guessesKeys ? 'pages' : 'all', () => shard.exceeded === null)
      const outcome = yield* this.#runOnce(view)
      if (outcome === null) return this.#tooLarge(shard.exceeded ?? 'read_bytes')
      work += outcome.work
      const changes = changesOf(view, outcome.effects)
      const isConfirmed = yield* shard.confirmGuesses(view.guessed)
      if (shard.exceeded !== null) return this.#tooLarge(shard.exceeded)
      if (!isConfirmed) continue
      return view.exceeded === null
        ? yield* this.#decide({ outcome, changes })
        : this.#tooLarge(view.exceeded)
    }
  }

  /** Returns null if the run was stopped because it needs too many rows. */
  *#runOnce(view: ProgramView): Querying<ProgramOutcome | null> {
    const { body } = this.#job
    const request = decodeStoredReplyRequest(body)
    if (request !== null) return runStoredReplyRequest(request, view, this.#shard)
    const run: Iterator<void, ProgramOutcome> = this.#runner.run(body, view)
    try {
      while (this.#shard.exceeded === null) {
        const step = run.next()
        if (step.done === true) return step.value
        yield* this.#shard.fetch(view.awaited.splice(0))
      }
      return null
    } finally {
      // If the run is abandoned, this frees the script's memory.
      run.return?.()
    }
  }

  *#decide({ outcome, changes }: FinishedRun): Querying<LargeOutcome> {
    const { slot, limits, sessionReplyBytes, collectionBytesMax, body } = this.#job
    const { reply, events, lookups = NO_LOOKUPS } = outcome
    if (reply.length > limits.replyBytes) return this.#tooLarge('reply_bytes', reply.length)
    if (changes.length === 0) return { type: 'unchanged', result: replied(reply), lookups, events }
    const { shrinks, ...writes } = writesOf(slot, changes, outcome.reply.length, outcome.removesFirst)
    if (writes.bytes - (isPinnedDatabaseSlot(slot) ? writes.pinnedBytes : 0) > collectionBytesMax)
      return { type: 'unchanged', result: replied(shardTooSmall(collectionBytesMax)) }
    const { rows, stored, result } =
      reply.length <= sessionReplyBytes
        ? { rows: [], stored: null, result: replied(reply) }
        : yield* this.#store(reply, changes)
    // The reply's rows come first, so that the answer's version is that of the program's last effect.
    const payload = entryPayloadOf(this.#job, [...rows, ...changes], result)
    if (payload.length > limits.entryBytes) return this.#tooLarge('written_bytes', payload.length)
    // Releasing a reply rewrites its owner record, but counts as a deletion.
    const storesValues = writes.storesValues && decodeStoredReplyRequest(body) === null
    const shrinking = { all: shrinks('all'), pinned: shrinks('pinned') }
    return {
      type: 'changed',
      payload,
      lookups,
      events,
      reply: stored,
      writes: { ...writes, storesValues, shrinks: shrinking },
    }
  }

  *#store(
    reply: Uint8Array,
    changes: readonly KeyChange[],
  ): Querying<{ rows: KeyChange[]; stored: ReplyRows; result: ProgramResult }> {
    const id = yield* this.#unusedId(changes)
    const owner = changes.find(({ effect }) => !isCollectionKey(effect.key)) ?? changes[0]
    const mayDrop = !mayHaveTakenData(changes)
    const rows = replyRows(this.#job, { id, mayDrop }, owner?.effect.key ?? id, reply).map(
      (effect): KeyChange => {
        const after = effect.op === 'put' ? { ...effect, version: -1 } : null
        return { effect, name: keyName(effect.key), before: null, after }
      },
    )
    const request = encodeStoredReplyRequest({ action: 'read', id })
    const bytes = rows.reduce((sum, { effect, after }) => sum + entryBytes(effect.key, after), 0)
    return {
      rows,
      stored: { id, bytes, mayDrop },
      result: { type: 'program', status: 'replyInRows', reply: request },
    }
  }

  *#unusedId(changes: readonly KeyChange[]): Querying<Uint8Array> {
    for (;;) {
      const id = newReplyId(this.#random)
      const key = ownerKey(this.#job.slot, id)
      const name = keyName(key)
      yield* this.#shard.fetch([key])
      if (!this.#shard.read(key, name) && changes.every((change) => change.name !== name)) return id
    }
  }

  #tooLarge(limit: ProgramLimit, amount?: number): LargeOutcome {
    return { type: 'unchanged', result: tooLarge(limit, amount, this.#job.limits) }
  }
}

/** The shard would have to evict nearly everything, and other writes would take the room before the program is sent again. */
const shardTooSmall = (bytesMax: number): Uint8Array =>
  encodeProgramReply({
    type: 'failed',
    error: limitError(
      'collection_bytes',
      `OOM one call may add at most ${Math.floor(bytesMax)} bytes, half of its shard's size limit: ` +
        'raise --max-bytes, or use a database of the --redis port; nothing was done',
    ),
  })
