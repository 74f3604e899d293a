// Runs batches of programs against a real state machine, without a node.
import { decodeBundleReply, encodeSection, type Section, slotOf } from '@quorate/protocol'
import { createShardState, keyName } from '@quorate/state-machine'
import { coalesce } from '../../src/shard/programs/coalesce.ts'
import { ProgramBatch } from '../../src/shard/programs/program-batch.ts'
import { bytes, type Part } from './program-world.ts'

export const group = 1
const never = 2 ** 50

interface Options {
  readonly runner: unknown
  readonly settings?: object
  readonly textOf: (result) => unknown
  /** Returns undefined to admit the writes. */
  readonly refusalOf: (writes) => string | undefined
}

export class BatchShard {
  readonly state = createShardState(group)
  /** The reservations that have not been released. */
  reserved = 0
  fetches = 0
  /** If true, a batch finds no row in memory until it has fetched the row. */
  isCold = false
  sharing = 'all'
  /** Negative if the slot is beyond its quota. */
  roomBytes = Infinity
  /** The runs of the last batch. */
  runs = []
  #sequence = 0
  readonly #options: Options

  /** The shard serves only the slots of these hash tags. */
  constructor(tags: readonly string[], options: Options) {
    this.#options = options
    const slots = new Uint8Array(2_048)
    for (const slot of tags.map((tag) => slotOf(bytes(tag)))) slots[slot >> 3] |= 1 << (slot & 7)
    this.#apply({ kind: 'found', group, epoch: 1, slots }, { kind: 'openSession', group, notAfter: never })
  }

  /** An array is a bundle. Unless `attempt` says otherwise, the batch acknowledges all earlier replies. */
  begin(requests: readonly (Part | Part[])[], attempt = {}) {
    const { state } = this
    const { runner, settings = {} } = this.#options
    const usual = {
      session: { group, version: 1 },
      ackedUpTo: this.#sequence,
      notAfter: never,
      settles: false,
    }
    const programOf = ({ key, program, ...flags }: Part) => ({
      slot: slotOf(bytes(key)),
      body: program,
      ...flags,
    })
    const programs = requests.map((one) => ({
      slot: programOf([one].flat()[0]).slot,
      request: Array.isArray(one) ? { bundle: one.map(programOf) } : programOf(one),
      attempt: { ...usual, sequence: (this.#sequence += 1), ...attempt },
    }))
    const [rows, fetched] = [state.programRows(), new Set<string>()]
    const absent = new Set<string>()
    const seen = {
      clock: state.clock,
      slotOwner: (slot) => state.slotOwner(slot),
      programSessions: (...given) => state.programSessions(...given),
      programRows: () => ({
        fetchedBytes: 0,
        read: (key, name) => (this.isCold && !fetched.has(name) ? undefined : rows.read(key, name)),
        isAbsent: (name) => absent.has(name),
      }),
    }
    const batch = new ProgramBatch(
      {
        state: seen,
        unapplied: [],
        runner,
        settings,
        admit: this.#admit,
        hasRoom: (_, growth) => growth <= this.roomBytes,
        sharingIn: () => this.sharing,
      },
      programs,
      1,
    )
    const fetch = (key: Uint8Array): void => {
      this.fetches += 1
      fetched.add(keyName(key))
      if (rows.read(key, keyName(key)) === null) absent.add(keyName(key))
    }
    return { batch, fetch }
  }

  /** Runs and applies one batch. Returns the outcome of each request that the batch has come to, which is an array for a bundle. */
  run(requests: readonly (Part | Part[])[], attempt = {}) {
    const { batch, fetch } = this.begin(requests, attempt)
    for (const keys of batch.run()) for (const key of keys) fetch(key)
    const { textOf } = this.#options
    this.runs = batch.runs
    const accepted = batch.runs.flatMap(({ logged }) => (typeof logged === 'string' ? [] : logged))
    const section = {
      kind: 'effects',
      group,
      base: this.state.appliedIndex,
      programs: coalesce(accepted),
    }
    const answers = accepted.length === 0 ? [] : this.#apply(section)[0]
    for (const { release } of accepted) release()
    return batch.runs.map(({ logged }, at) => {
      if (typeof logged === 'string') return logged
      const { code, result } = answers[accepted.indexOf(logged.at(-1))]
      if (code !== undefined || !Array.isArray(requests[at])) return code ?? textOf(result)
      return decodeBundleReply(result.reply).map((one) => one && textOf(one))
    })
  }

  readonly #admit = (writes) => {
    const refusal = this.#options.refusalOf(writes)
    if (refusal !== undefined) return refusal
    this.reserved += 1
    return () => void (this.reserved -= 1)
  }

  #apply(...sections: Section[]) {
    const payload = new Uint8Array(Buffer.concat(sections.map(encodeSection)))
    const entry = { index: this.state.appliedIndex + 1, term: 1, type: 'commands', stamp: 1, payload }
    return this.state.apply(entry, [], true, true)
  }
}
