// A data directory on a memory disk, under virtual time, with a state store whose content the test writes.
import { createMemoryDisk, createSeededRandom, type MemoryDisk, VirtualTime } from '@quorate/runtime'
import { ACCEPT_LOSS_FILE } from '../../src/accept-loss.ts'
import { beginLogAt } from '../../src/log/begin-log-at.ts'
import { openStorage } from '../../src/open-storage.ts'
import type { LogEntry, LogRecord } from '../../src/log/record.ts'
import type { ReplicaHead, ShortFile, StateStore } from '../../src/state/state-store.ts'
import type { Storage } from '../../src/storage.ts'

export const DIRECTORY = '/data/n1'

/** Lets all promises go on that can. */
export function settle(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}

/** Lets the next start give up the replicas whose files are missing, as an operator does. */
export function acceptLoss({ disk }: MemoryDisk): void {
  disk.create(`${DIRECTORY}/${ACCEPT_LOSS_FILE}`).close()
}

/** The durable content of the state store; a test writes it. */
export interface StoreContent {
  dirId: string | null
  checkpointNumber: number
  checkpointPosition: number
  damage: string | null
  damagedGroups: number[]
  shortFiles: ShortFile[]
  hasStrayFiles: boolean
  heads: ReplicaHead[]
}

export interface RigOptions {
  readonly seed?: number
  readonly segmentBytes?: number
  readonly firstSegment?: number
  readonly retainBytes?: number
  readonly capacityBytes?: number
  readonly quotaBytes?: number
}

export class Rig {
  readonly options: RigOptions
  world: MemoryDisk
  time: VirtualTime = new VirtualTime()
  content: StoreContent = {
    dirId: null,
    checkpointNumber: 0,
    checkpointPosition: 0,
    damage: null,
    damagedGroups: [],
    shortFiles: [],
    hasStrayFiles: false,
    heads: [],
  }
  syncedTicket = 0
  failures: Error[] = []

  constructor(options: RigOptions = {}) {
    this.options = options
    const { seed = 1, capacityBytes, quotaBytes } = options
    this.world = createMemoryDisk({
      random: createSeededRandom(seed),
      ...(capacityBytes === undefined ? {} : { capacityBytes }),
      ...(quotaBytes === undefined ? {} : { quotaBytes }),
    })
  }

  open(): Promise<Storage> {
    this.syncedTicket = 0
    this.failures = []
    this.time = new VirtualTime()
    const { segmentBytes = 64 * 1024, retainBytes, firstSegment } = this.options
    return openStorage({
      disk: this.world.disk,
      clock: this.time.clock,
      timers: this.time.timers,
      random: createSeededRandom(this.options.seed ?? 1),
      directory: DIRECTORY,
      name: 'n1',
      openStateStore: async (_directory, dirId) => {
        if (firstSegment !== undefined) beginLogAt(this.world.disk, DIRECTORY, firstSegment)
        return this.#store(dirId)
      },
      segmentBytes,
      ...(retainBytes === undefined ? {} : { retainBytes }),
      onSynced: (ticket) => {
        this.syncedTicket = ticket
      },
      onFailure: (error) => {
        this.failures.push(error)
      },
    })
  }

  /** Appends, flushes and waits until everything is synced. */
  async put(storage: Storage, ...records: LogRecord[]): Promise<void> {
    for (const record of records) storage.log.append(record)
    storage.log.flush()
    await settle()
  }

  /** Waits until the marker of the idle log is on disk: everything before it is known to be synced. */
  async idle(): Promise<void> {
    await this.time.run(20)
  }

  segments(): string[] {
    return this.world.paths().filter((path) => path.endsWith('.seg'))
  }

  /** Returns the fields of `node.json`, as an older release would find them. */
  nodeFile(): Record<string, unknown> {
    return JSON.parse(Buffer.from(this.world.readFile(`${DIRECTORY}/node.json`)).toString()) as Record<
      string,
      unknown
    >
  }

  #store(dirId: string): StateStore {
    this.content.dirId ??= dirId
    const { content } = this
    const unused = (): never => {
      throw new Error('not used by these tests')
    }
    return {
      dirId: content.dirId ?? dirId,
      damage: content.damage,
      damagedGroups: content.damagedGroups,
      shortFiles: content.shortFiles,
      removeStrayFiles: async () => void (content.hasStrayFiles = false),
      checkpointNumber: content.checkpointNumber,
      checkpointPosition: content.checkpointPosition,
      heads: async () => content.heads,
      getMany: unused,
      scan: unused,
      walk: unused,
      checkpoint: unused,
      openSnapshot: unused,
      nextGeneration: unused,
      stage: unused,
      dropGeneration: unused,
      strayGenerations: unused,
      remembers: unused,
      forget: unused,
      verifyFiles: unused,
      fileBytes: unused,
      mergeFiles: unused,
      resizeWriteBuffer: unused,
      enableValueFiles: () => {},
      close: async () => {},
    }
  }
}

export function key(group: number, incarnation = 1): { group: number; incarnation: number } {
  return { group, incarnation }
}

export function entry(index: number, term: number, payloadBytes = 10): LogEntry {
  return {
    index,
    term,
    type: index % 7 === 0 ? 'configuration' : 'commands',
    stamp: index * 10 + term,
    payload: Buffer.alloc(payloadBytes, `${index}/${term} `),
  }
}

export function entries(
  group: number,
  from: number,
  to: number,
  term: number,
  payloadBytes = 10,
  incarnation = 1,
): LogRecord {
  const list = Array.from({ length: to - from + 1 }, (_, at) => entry(from + at, term, payloadBytes))
  return { kind: 'entries', ...key(group, incarnation), entries: list }
}

export function created(group: number, incarnation = 1): LogRecord {
  return {
    kind: 'created',
    ...key(group, incarnation),
    configuration: Buffer.from(`configuration of ${group}`),
  }
}

export function hardState(
  group: number,
  currentTerm: number,
  votedFor: number | null,
  incarnation = 1,
): LogRecord {
  return { kind: 'hardState', ...key(group, incarnation), hardState: { currentTerm, votedFor } }
}

export function compacted(
  group: number,
  index: number,
  term: number,
  checkpoint: number,
  incarnation = 1,
): LogRecord {
  const configuration = Buffer.from('in force')
  return {
    kind: 'compacted',
    ...key(group, incarnation),
    index,
    term,
    checkpoint,
    configuration,
    configurationIndex: 1,
  }
}

export function head(group: number, appliedIndex: number, incarnation = 1): ReplicaHead {
  return {
    ...key(group, incarnation),
    generation: 1,
    appliedIndex,
    appliedTerm: 1,
    configuration: { voters: [1], outgoing: [], learners: [], learnersNext: [] },
    configurationIndex: 1,
    machine: new Uint8Array(0),
  }
}

/** Returns index and term of every entry in a group's log, read through the port. */
export function logOf(storage: Storage, group: number): string[] {
  const replica = replicaOf(storage, group)
  const first = (replica?.compacted?.index ?? 0) + 1
  const found = storage.log.entries(group, first, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER) ?? []
  return found.map(({ index, term }) => `${index}/${term}`)
}

export function replicaOf(storage: Storage, group: number): Storage['replicas'][number]['log'] | undefined {
  return storage.replicas.find(({ log }) => log.group === group)?.log
}
