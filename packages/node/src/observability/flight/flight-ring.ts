// Keeps the recent inputs of each replica's Raft core and the state before them, in bounded memory, so that they can be replayed.
import type { Input, Raft, RaftImage } from '@quorate/raft'
import type { RecordedInputs, InputRecorder } from '../../replication/group/host.ts'
import { InputTape } from './input-tape.ts'

/**
 * One tape has 4 MiB, enough for about 60,000 inputs of all replicas. One to two full tapes are kept. Every active replica copies its Raft
 * state for each new tape, so shorter tapes would cost more than they save.
 */
const NUMBERS_PER_TAPE = 524_288

/** The two tapes that all rings of a node share. A replica that is stepped often takes more of their room than a quiet one. */
export class SharedTapes {
  /** The newest two tapes, written in turns. */
  readonly #tapes: readonly [InputTape, InputTape]
  /** For each of the two tapes, the rings that have inputs on it. Each ring has an image of its core from before those inputs. */
  readonly #rings: readonly [FlightRing[], FlightRing[]] = [[], []]
  #newest = 0
  #owners = 0

  constructor(numbersPerTape: number = NUMBERS_PER_TAPE) {
    this.#tapes = [new InputTape(numbersPerTape), new InputTape(numbersPerTape)]
  }

  /** Returns the number of a new ring. */
  newOwner(): number {
    this.#owners += 1
    return this.#owners
  }

  /** Writes an input to the newest tape. Returns that tape's number; a ring that is new on it has to take an image. */
  write(ring: FlightRing, input: Input): number {
    if (!this.#tapes[this.#newest % 2 === 0 ? 0 : 1].write(ring.owner, input)) {
      this.#newest += 1
      const index = this.#newest % 2 === 0 ? 0 : 1
      this.#tapes[index].clear()
      // This includes idle rings. Otherwise each idle replica would keep its last image for ever.
      for (const other of this.#rings[index].splice(0)) other.forgetBefore(this.#newest - 1)
      this.#tapes[index].write(ring.owner, input)
    }
    return this.#newest
  }

  /** Records that the ring has inputs on the newest tape. */
  register(ring: FlightRing): void {
    this.#rings[this.#newest % 2 === 0 ? 0 : 1].push(ring)
  }

  /** Returns the ring's inputs on the tape of that number and on the one after it. */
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
  /** If both starts are set, they belong to consecutive tapes. */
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

  /** Forgets the images for tapes below that number, which are overwritten. */
  forgetBefore(tape: number): void {
    if (this.#older !== null && this.#older.tape < tape) this.#older = null
    if (this.#newer !== null && this.#newer.tape < tape) this.#newer = null
  }

  get flight(): RecordedInputs {
    const start = this.#older ?? this.#newer
    // No input came since the images were forgotten, so the core is still in the state that an image would show.
    if (start === null) return { image: this.#raft.image(), inputs: [] }
    return { image: start.image, inputs: this.#sharedTapes.inputsSince(start.tape, this) }
  }
}
