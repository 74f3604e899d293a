// Keeps the recent inputs of each replica's Raft core, and the core's state before the first of them. This is enough for a replay, and uses
// bounded memory.
import type { Input, Raft, RaftImage } from '@quorate/raft'
import type { RecordedInputs, InputRecorder } from '../replication/group/host.ts'
import { InputTape } from './input-tape.ts'

/**
 * The capacity of one tape (a buffer of recorded inputs): 4 MiB, or about 60,000 inputs across all replicas of a node. Between one and two
 * full tapes are kept. Smaller tapes would add overhead, because every active replica copies its Raft state whenever a new tape starts.
 */
const NUMBERS_PER_TAPE = 524_288

/** The two input tapes that all `FlightRing`s of a node share. A busy replica uses more of their capacity than an idle replica. */
export class SharedTapes {
  /** The two most recent tapes, which are reused alternately. */
  readonly #tapes: readonly [InputTape, InputTape]
  /**
   * For each tape, the rings that have inputs on it. Each such ring holds an image of its Raft core from before its first input on that
   * tape.
   */
  readonly #rings: readonly [FlightRing[], FlightRing[]] = [[], []]
  #newest = 0
  #owners = 0

  constructor(numbersPerTape: number = NUMBERS_PER_TAPE) {
    this.#tapes = [new InputTape(numbersPerTape), new InputTape(numbersPerTape)]
  }

  /** Returns the owner id for a new ring. */
  newOwner(): number {
    this.#owners += 1
    return this.#owners
  }

  /**
   * Writes an input to the newest tape and returns the tape's sequence number. If this is the ring's first input on that tape, the ring
   * must save a copy of its Raft core's state.
   */
  write(ring: FlightRing, input: Input): number {
    if (!this.#tapes[this.#newest % 2 === 0 ? 0 : 1].write(ring.owner, input)) {
      this.#newest += 1
      const index = this.#newest % 2 === 0 ? 0 : 1
      this.#tapes[index].clear()
      // Release the images for the overwritten tape, including those of idle rings. Otherwise every idle replica would keep its last image
      // forever.
      for (const other of this.#rings[index].splice(0)) other.forgetBefore(this.#newest - 1)
      this.#tapes[index].write(ring.owner, input)
    }
    return this.#newest
  }

  /** Notes that the ring has inputs on the newest tape. */
  register(ring: FlightRing): void {
    this.#rings[this.#newest % 2 === 0 ? 0 : 1].push(ring)
  }

  /** Returns the ring's inputs from the tape with this sequence number onwards. */
  inputsSince(tape: number, { owner }: FlightRing): Input[] {
    const [even, odd] = this.#tapes
    const [older, newer] = this.#newest % 2 === 0 ? [odd, even] : [even, odd]
    const newest = newer.inputsOf(owner)
    return tape === this.#newest ? newest : [...older.inputsOf(owner), ...newest]
  }
}

interface TapeStart {
  readonly tape: number
  readonly image: RaftImage
}

export class FlightRing implements InputRecorder {
  readonly owner: number
  readonly #sharedTapes: SharedTapes
  readonly #raft: Raft
  /** If both `#older` and `#newer` are set, they refer to consecutive tapes. */
  #older: TapeStart | null = null
  #newer: TapeStart | null = null

  constructor(sharedTapes: SharedTapes, raft: Raft) {
    this.owner = sharedTapes.newOwner()
    this.#sharedTapes = sharedTapes
    this.#raft = raft
  }

  record(input: Input): void {
    const tape = this.#sharedTapes.write(this, input)
    if (this.#newer?.tape === tape) return
    this.#older = this.#newer
    this.#newer = { tape, image: this.#raft.image() }
    this.#sharedTapes.register(this)
  }

  /** Drops the images for tapes before `tape`, which have been overwritten. */
  forgetBefore(tape: number): void {
    if (this.#older !== null && this.#older.tape < tape) this.#older = null
    if (this.#newer !== null && this.#newer.tape < tape) this.#newer = null
  }

  get flight(): RecordedInputs {
    const start = this.#older ?? this.#newer
    // No input has arrived since the images were dropped, so the core's current state is the starting point.
    if (start === null) return { image: this.#raft.image(), inputs: [] }
    return { image: start.image, inputs: this.#sharedTapes.inputsSince(start.tape, this) }
  }
}
