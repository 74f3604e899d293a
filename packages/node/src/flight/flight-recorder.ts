// Writes a flight recording of a replica, after a failure or on request (docs/operations/troubleshooting.md, "The flight recorder").
import type { Raft } from '@quorate/raft'
import type { ReplicaHead, Storage } from '@quorate/storage'
import type { Checkpointer } from '../replication/checkpoint/checkpointer.ts'
import type { NodeContext } from '../base/context.ts'
import type { RecordedInputs, NodeReplica } from '../replication/group/host.ts'
import type { Journal } from '../base/journal.ts'
import type { NodeOptions } from '../node.ts'
import { FlightFiles } from './flight-files.ts'
import { SharedTapes, FlightRing } from './flight-ring.ts'
import { encodeRecording, type CoreRecording, type MachineRecording, type StoreRead } from './recording.ts'
import { recordedStore, runMachine } from './run-machine.ts'

/** The maximum size of the log entries since the last checkpoint. Above it, the recording omits the state machine. */
const ENTRY_BYTES_MAX = 67_108_864
/** Limits the recordings triggered by failures, because a recurring failure reveals nothing new. */
const FAILURE_RECORDINGS_MAX = 4

export interface RecordedInputsDeps extends Pick<NodeContext, 'clock' | 'timers' | 'disk' | 'event'> {
  readonly options: Pick<NodeOptions, 'name' | 'dataDirectory'>
  readonly storage: Pick<Storage, 'identity' | 'store' | 'lowOnSpace'>
  readonly journal: Pick<Journal, 'entries'>
  readonly checkpointer: Pick<Checkpointer, 'exclusively' | 'durableHead'>
  readonly joining: { readonly clusterId: string | null }
}

type RecordedReplica = Pick<NodeReplica, 'group' | 'incarnation' | 'raft' | 'state' | 'generation' | 'flight'>

export class FlightRecorder {
  readonly #deps: RecordedInputsDeps
  readonly #files: FlightFiles
  readonly #tapes: SharedTapes = new SharedTapes()
  #written = 0
  #failures = 0

  constructor(deps: RecordedInputsDeps) {
    this.#deps = deps
    const { disk, options, storage } = deps
    this.#files = new FlightFiles(disk, options.dataDirectory, () => storage.lowOnSpace)
  }

  ring(raft: Raft): FlightRing {
    return new FlightRing(this.#tapes, raft)
  }

  /** Records a Raft core that violated an invariant on its last input. The state machine is omitted, because the node is halting. */
  recordRaftFailure(replica: RecordedReplica, error: unknown): void {
    const broken = String(error)
    this.#recordFailure(replica, () =>
      this.#write(replica, broken, coreOf(replica.flight.flight, null, broken), null, 'the node halted'),
    )
  }

  /** Records a replica whose state machine threw, or whose state differs from that of other replicas. */
  recordStateMachineFailure(replica: RecordedReplica, reason: string): void {
    this.#recordFailure(replica, () => this.record(replica, reason))
  }

  #recordFailure({ group }: RecordedReplica, write: () => Promise<string>): void {
    this.#failures += 1
    if (this.#failures > FAILURE_RECORDINGS_MAX) return
    write().catch((error: unknown) =>
      this.#deps.event({ code: 'flight_recording_failed', group, reason: String(error) }),
    )
  }

  /** Writes a recording. Resolves with the path of the file. */
  async record(replica: RecordedReplica, reason: string): Promise<string> {
    // Capture the Raft core before the first await. It must match the recorded state machine, and both may change while the store is read.
    const core = coreOf(replica.flight.flight, replica.raft.image(), null)
    try {
      const machine = await this.#recordMachine(replica)
      return await this.#write(replica, reason, core, machine, null)
    } catch (error) {
      if (!(error instanceof MachineNotRecordedError)) throw error
      return this.#write(replica, reason, core, null, error.message)
    }
  }

  async #recordMachine({ group, generation, state }: RecordedReplica): Promise<MachineRecording> {
    const { journal, checkpointer, storage, joining } = this.#deps
    const from = (checkpointer.durableHead(group)?.appliedIndex ?? 0) + 1
    const to = state.appliedIndex
    const live = hashOf(state)
    // Read the entries now, because the log may delete them as soon as this event loop turn ends.
    const kept = from > to ? [] : journal.entries(group, from, to, ENTRY_BYTES_MAX)
    if (kept === null || (kept.at(-1)?.index ?? to) < to)
      throw new MachineNotRecordedError('the log since the newest checkpoint is too large to record')
    return checkpointer.exclusively(async () => {
      const head = checkpointer.durableHead(group)
      // A checkpoint that was in flight may have completed meanwhile.
      if (head !== null && head.appliedIndex > to)
        throw new MachineNotRecordedError('a checkpoint overtook the recording')
      const reads: StoreRead[] = []
      const start = {
        clusterId: joining.clusterId ?? '',
        head: head === null ? null : headOf(head),
        entries: kept.filter(({ index }) => index > (head?.appliedIndex ?? 0)),
      }
      const source = recordedStore(storage.store, { group, generation }, reads)
      const end = await runMachine(group, start, source, this.#yieldToEventLoop).catch((error: unknown) => {
        throw new MachineNotRecordedError(`the store did not give its rows: ${String(error)}`)
      })
      return { ...start, reads, end, live }
    })
  }

  readonly #yieldToEventLoop = (): Promise<void> =>
    new Promise((resolve) => this.#deps.timers.endOfTurn(resolve))

  async #write(
    { group, incarnation }: RecordedReplica,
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

function hashOf(state: RecordedReplica['state']): string | null {
  try {
    return state.stateHash()
  } catch {
    return null
  }
}

const sortable = (number: number): string => String(number).padStart(6, '0')

class MachineNotRecordedError extends Error {}

const headOf = ({ appliedIndex, appliedTerm, machine }: ReplicaHead): MachineRecording['head'] => ({
  appliedIndex,
  appliedTerm,
  machine,
})

function coreOf(
  { image, inputs }: RecordedInputs,
  end: CoreRecording['end'],
  broken: string | null,
): CoreRecording {
  return { image, inputs, end, broken }
}
