// Writes a flight recording of a replica, when something broke in it or when somebody asks (docs/operations/troubleshooting.md, "The
// flight recorder").
import type { Raft } from '@quorate/raft'
import type { ReplicaHead, Storage } from '@quorate/storage'
import type { Checkpointer } from '../checkpoint/checkpointer.ts'
import type { NodeContext } from '../context.ts'
import type { Flight, NodeReplica } from '../group/host.ts'
import type { Journal } from '../journal.ts'
import type { NodeOptions } from '../node.ts'
import { FlightFiles } from './flight-files.ts'
import { FlightDeck, FlightRing } from './flight-ring.ts'
import { encodeRecording, type CoreRecording, type MachineRecording, type StoreRead } from './recording.ts'
import { recordedStore, runMachine } from './run-machine.ts'

/** Bytes of log entries since the checkpoint that a recording can take. If there are more, it has no machine part. */
const ENTRY_BYTES_MAX = 67_108_864
/** Most recordings of breaks: one that happens again and again shows nothing new. */
const BREAKS_MAX = 4

export interface RecordedInputsDeps extends Pick<NodeContext, 'clock' | 'timers' | 'disk' | 'event'> {
  readonly options: Pick<NodeOptions, 'name' | 'dataDirectory'>
  readonly storage: Pick<Storage, 'identity' | 'store' | 'lowOnSpace'>
  readonly journal: Pick<Journal, 'entries'>
  readonly checkpointer: Pick<Checkpointer, 'exclusively' | 'durableHead'>
  readonly joining: { readonly clusterId: string | null }
}

type Recorded = Pick<NodeReplica, 'group' | 'incarnation' | 'raft' | 'state' | 'generation' | 'flight'>

export class FlightRecorder {
  readonly #deps: RecordedInputsDeps
  readonly #files: FlightFiles
  readonly #deck: FlightDeck = new FlightDeck()
  #written = 0
  #breaks = 0

  constructor(deps: RecordedInputsDeps) {
    this.#deps = deps
    const { disk, options, storage } = deps
    this.#files = new FlightFiles(disk, options.dataDirectory, () => storage.lowOnSpace)
  }

  ring(raft: Raft): FlightRing {
    return new FlightRing(this.#deck, raft)
  }

  /** Records a core that broke an invariant at its newest input. The state machine is not recorded, as the node halts. */
  coreBroke(replica: Recorded, error: unknown): void {
    const broken = String(error)
    this.#atBreak(replica, () =>
      this.#write(replica, broken, coreOf(replica.flight.flight, null, broken), null, 'the node halted'),
    )
  }

  /** Records a replica whose state machine threw, or whose state differs from that of other replicas. */
  machineBroke(replica: Recorded, reason: string): void {
    this.#atBreak(replica, () => this.record(replica, reason))
  }

  #atBreak({ group }: Recorded, write: () => Promise<string>): void {
    this.#breaks += 1
    if (this.#breaks > BREAKS_MAX) return
    write().catch((error: unknown) =>
      this.#deps.event({ code: 'flight_recording_failed', group, reason: String(error) }),
    )
  }

  /** Writes a recording. Resolves with the path of the file. */
  async record(replica: Recorded, reason: string): Promise<string> {
    // Core and machine must be of one moment, and everything below may change while the store is read.
    const core = coreOf(replica.flight.flight, replica.raft.image(), null)
    try {
      const machine = await this.#recordMachine(replica)
      return await this.#write(replica, reason, core, machine, null)
    } catch (error) {
      if (!(error instanceof NoMachineError)) throw error
      return this.#write(replica, reason, core, null, error.message)
    }
  }

  async #recordMachine({ group, generation, state }: Recorded): Promise<MachineRecording> {
    const { journal, checkpointer, storage, joining } = this.#deps
    const from = (checkpointer.durableHead(group)?.appliedIndex ?? 0) + 1
    const to = state.appliedIndex
    const live = hashOf(state)
    // Taken now, as the log may delete these entries as soon as this turn ends.
    const kept = from > to ? [] : journal.entries(group, from, to, ENTRY_BYTES_MAX)
    if (kept === null || (kept.at(-1)?.index ?? to) < to)
      throw new NoMachineError('there is too much behind the newest checkpoint')
    return checkpointer.exclusively(async () => {
      const head = checkpointer.durableHead(group)
      // A checkpoint that was under way may have ended meanwhile.
      if (head !== null && head.appliedIndex > to)
        throw new NoMachineError('a checkpoint overtook the recording')
      const reads: StoreRead[] = []
      const begun = {
        clusterId: joining.clusterId ?? '',
        head: head === null ? null : headOf(head),
        entries: kept.filter(({ index }) => index > (head?.appliedIndex ?? 0)),
      }
      const source = recordedStore(storage.store, { group, generation }, reads)
      const end = await runMachine(group, begun, source, this.#breathe).catch((error: unknown) => {
        throw new NoMachineError(`the store did not give its rows: ${String(error)}`)
      })
      return { ...begun, reads, end, live }
    })
  }

  readonly #breathe = (): Promise<void> => new Promise((resolve) => this.#deps.timers.endOfTurn(resolve))

  async #write(
    { group, incarnation }: Recorded,
    reason: string,
    core: CoreRecording,
    machine: MachineRecording | null,
    machineMissing: string | null,
  ): Promise<string> {
    const { options, storage, clock } = this.#deps
    const node = options.name
    this.#written += 1
    const path = await this.#files.write(
      `${sortable(storage.identity.boot)}-${sortable(this.#written)}-group-${group}.flight`,
      encodeRecording({
        reason,
        node,
        at: clock.wallMs(),
        group,
        incarnation,
        core,
        machine,
        machineMissing,
      }),
    )
    this.#deps.event({ code: 'flight_recorded', group, path, reason })
    return path
  }
}

function hashOf(state: Recorded['state']): string | null {
  try {
    return state.stateHash()
  } catch {
    return null
  }
}

const sortable = (number: number): string => String(number).padStart(6, '0')

class NoMachineError extends Error {}

const headOf = ({ appliedIndex, appliedTerm, machine }: ReplicaHead): MachineRecording['head'] => ({
  appliedIndex,
  appliedTerm,
  machine,
})

function coreOf({ image, inputs }: Flight, end: CoreRecording['end'], broken: string | null): CoreRecording {
  return { image, inputs, end, broken }
}
