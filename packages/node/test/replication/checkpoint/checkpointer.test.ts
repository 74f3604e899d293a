// The checkpointer alone: what it leaves out, and what waits for it.
import { VirtualTime } from '@quorate/runtime'
import { describe, expect, it, vi } from 'vitest'
import { Checkpointer, type CheckpointerDeps } from '../../../src/replication/checkpoint/checkpointer.ts'
import { Journal } from '../../../src/base/journal.ts'
import type { Turn } from '../../../src/base/turn.ts'
import type { ReplicaHead, WriteAheadLog } from '@quorate/storage'
import { VirtualProcess } from '../../support/virtual-process.ts'

const configuration = { voters: [1], outgoing: [], learners: [], learnersNext: [] }

interface Fake {
  readonly time: VirtualTime
  readonly checkpointer: Checkpointer
  readonly written: number[][]
  readonly maybeReclaim: () => void
  /** The replica leads a follower whose log ends at `matchIndex`, or follows if that is null. */
  readonly replica: { appliedIndex: number; matchIndex: number | null }
  /** Tells which entries the log has synced. */
  readonly log: Journal
  /** What the log asks to delete, and what it is told. */
  readonly wanted: { group: number; index: number }[]
  readonly compacted: unknown[]
  /** No replica needs the log up to this index. */
  readonly sender: { compactionIndexMax: number }
  /** The sizes that the checkpointer reads, and those that it gave the write buffer and the log. */
  readonly sizes: Record<
    'dirty' | 'spare' | 'stored' | 'changedMax' | 'free' | 'writeBuffer' | 'retained',
    number
  >
}

const MIB = 1_048_576

/** `overlayBytes` has an element for each replica. The replicas share their log and their applied index. `hash` returns its duration. */
function fake(overlayBytes: readonly number[] = [0], hash: () => number = () => 0): Fake {
  let hashedMs = 0
  const time = new VirtualTime()
  const { timers, clock } = new VirtualProcess(time)
  const written: number[][] = []
  const synced = new Journal({} as WriteAheadLog, {} as Turn)
  synced.synced(5)
  const replica = {
    appliedIndex: 5,
    firstIndex: 1,
    matchIndex: null as number | null,
    configuration: { ...configuration, voters: [1, 2] },
    matchIndexOf: (): number | null => replica.matchIndex,
    termAt: (index: number) => (index < 4 ? 1 : 2),
    configurationAt: (index: number) => ({ index: index < 3 ? 0 : 3, configuration }),
  }
  const wanted: Fake['wanted'] = []
  const compacted: unknown[] = []
  const sender = { compactionIndexMax: Infinity }
  const sizes = {
    dirty: 0,
    spare: 0,
    stored: 0,
    changedMax: Infinity,
    free: Infinity,
    writeBuffer: 0,
    retained: 0,
  }
  const state = (bytes: number) => ({
    overlayBytes: bytes,
    stateHash: () => void (hashedMs += hash()),
    get appliedIndex() {
      return replica.appliedIndex
    },
    freeze: () => ({
      appliedIndex: replica.appliedIndex,
      appliedTerm: 1,
      machine: new Uint8Array(0),
      changes: [],
      changeCount: 0,
    }),
  })
  const store = {
    resizeWriteBuffer: (bytes: number) => {
      sizes.writeBuffer = bytes
    },
    checkpointNumber: 0,
    checkpoint: async (replicas: readonly { head: { appliedIndex: number } }[]) => {
      written.push(replicas.map((one) => one.head.appliedIndex))
      store.checkpointNumber += 1
      return store.checkpointNumber
    },
  }
  const hosted = overlayBytes.map((bytes, at) => ({
    sender,
    replica: {
      group: at + 1,
      incarnation: 1,
      condition: 'live',
      installing: false,
      get isLeader() {
        return replica.matchIndex !== null
      },
      generation: 1,
      state: state(bytes),
      released: () => {},
      raft: replica,
      get firstIndex() {
        return replica.firstIndex
      },
      step: (input: { readonly index: number }) => {
        compacted.push(input)
        replica.firstIndex = input.index + 1
      },
      appliedConfiguration: configuration,
      appliedConfigurationIndex: 0,
    },
  }))
  const log = {
    stats: { bytesWritten: 0 },
    syncedPosition: 0,
    compactionWanted: () => wanted,
    extendRetention: (bytes: number) => {
      sizes.retained = bytes
    },
  }
  const maybeReclaim = vi.fn<() => void>()
  const deps: unknown = {
    storage: {
      store,
      log,
      sizes: { checkpointLogBytesMax: Infinity, retainBytesMax: Infinity, lowBytes: 1_024 * MIB },
      hasHeadroomAfter: (bytes: number) => 2 * bytes <= sizes.free,
    },
    timers,
    settings: { checkpointMsMin: 100, checkpointMsMax: 10_000, checkpointLogBytes: 1_000 },
    now: () => clock.monotonicMs() + hashedMs,
    replicas: {
      get: (group: number) => hosted[group - 1],
      all: () => hosted,
      get storedBytes() {
        return sizes.stored
      },
    },
    journal: {
      append: (record: unknown) => compacted.push(record),
      whenSynced: () => synced.whenSynced(replica.appliedIndex),
    },
    memorySizes: {
      get changedBytesMax() {
        return sizes.changedMax
      },
    },
    memory: {
      admission: 'open',
      trimSpareChunks: () => void (sizes.spare = 0),
      get bytes() {
        return sizes.dirty
      },
    },
    reclaimer: { maybeReclaim, close: () => {} },
    halt: (error: Error) => {
      throw error
    },
  }
  return {
    time,
    checkpointer: new Checkpointer(deps as CheckpointerDeps),
    written,
    maybeReclaim,
    replica,
    log: synced,
    wanted,
    compacted,
    sender,
    sizes,
  }
}

describe('a checkpoint that nobody waits for', () => {
  async function afterFirstStep(): Promise<Fake> {
    const node = fake([100, 100, 100, 100])
    node.sizes.stored = 4 * MIB
    await node.time.run(10_100)
    expect(node.written).toEqual([[5]])
    node.replica.appliedIndex = 6
    node.log.synced(6)
    return node
  }

  it('takes half of its interval, freezes each replica in its own step, and flushes only after the last', async () => {
    const { time, written, sizes } = await afterFirstStep()
    await time.run(2_500)
    expect([written.flat(), sizes.writeBuffer]).toEqual([[5, 6, 6], Infinity])
    await time.run(1_250)
    expect([written.flat(), sizes.writeBuffer]).toEqual([[5, 6, 6, 6], 2_400])
  })

  it('reclaims space only after its last step', async () => {
    const { time, maybeReclaim } = await afterFirstStep()
    expect(maybeReclaim).not.toHaveBeenCalled()
    await time.run(3_750)
    expect(maybeReclaim).toHaveBeenCalledTimes(1)
  })

  it('restores the size of the write buffer if a snapshot leaves its last step nothing to write', async () => {
    const { time, checkpointer, written, sizes } = await afterFirstStep()
    checkpointer.adopt({ group: 4, appliedIndex: 6 } as ReplicaHead, 1)
    await time.run(3_750)
    expect([written.flat(), sizes.writeBuffer]).toEqual([[5, 6, 6], 2_400])
  })

  it.each<[string, (node: Fake) => unknown]>([
    ['a caller asks for a group', ({ checkpointer }) => checkpointer.now(1)],
    ['apply waits for memory', ({ checkpointer }) => checkpointer.onRelease(() => {})],
    ['the next one is due', ({ sizes }) => (sizes.dirty = 1_000)],
  ])('writes all replicas at once when %s', async (_, hurry) => {
    const node = await afterFirstStep()
    void hurry(node)
    await node.time.run(55)
    expect(node.written.flat()).toEqual([5, 6, 6, 6, 6])
  })

  it('does not answer a request that arrives while a step without its group hashes', async () => {
    let durable: Promise<number> | undefined
    const { time, checkpointer }: Fake = fake([100, 100], () => {
      durable ??= checkpointer.now(2).then(() => checkpointer.durableIndex(2))
      return 0
    })
    await time.run(10_100)
    expect(await durable).toBe(5)
  })

  it('is a single batch if little has changed', async () => {
    const { time, written } = fake([5, 5, 5])
    await time.run(10_100)
    expect(written).toEqual([[5, 5, 5]])
  })
})

it('an idle node gives up the memory that it kept for overlays', async () => {
  const { time, sizes, written } = fake([])
  sizes.spare = MIB
  await time.run(10_100)
  expect([sizes.spare, written]).toEqual([0, []])
})

it.each([
  [1, 3],
  [10, 1],
])(
  'if a replica takes %i ms to hash, a checkpoint hashes %i of three in its first turn',
  async (ms, expected) => {
    let hashed = 0
    const { time, checkpointer, written } = fake([1, 1, 1], () => ((hashed += 1), ms))
    void checkpointer.now(1)
    await new Promise(setImmediate)
    expect(hashed).toBe(expected)
    await time.run(10)
    expect([hashed, written]).toEqual([3, [[5, 5, 5]]])
  },
)

describe('requested checkpoints', () => {
  it('a checkpoint waits until the log is synced up to its index, without blocking the event loop (rule 13)', async () => {
    const { time, checkpointer, written, replica, log } = fake()
    replica.appliedIndex = 9
    let done = false
    void checkpointer.now(1).then(() => {
      done = true
    })
    await time.run(50)
    expect([done, written]).toEqual([false, []])
    // Apply goes on meanwhile.
    replica.appliedIndex = 12
    log.synced(9)
    expect(await time.run(50, () => done)).toBe(true)
    expect(written).toEqual([[9]])
  })

  it('checkpoints are repeated promptly while apply waits for memory, even if the last checkpoint freed none', async () => {
    const { time, checkpointer, replica, log } = fake()
    let requested = 0
    const again = (): void => {
      requested += 1
      replica.appliedIndex += 1
      log.synced(replica.appliedIndex)
      if (requested < 3) checkpointer.onRelease(again)
    }
    checkpointer.onRelease(again)
    expect(await time.run(100, () => requested === 3)).toBe(true)
  })

  it('a checkpoint is refused once the node is shutting down', async () => {
    const { checkpointer } = fake()
    await checkpointer.stop()
    await expect(checkpointer.now(1)).rejects.toThrow('the node is shutting down')
  })
})

describe('the size of checkpoints', () => {
  it('a large checkpoint is written in several batches, each with whole replicas', async () => {
    // A batch may hold an eighth of the 1,000 bytes after which a checkpoint is due.
    const { time, checkpointer, written } = fake([60, 60, 60, 500, 0, 10])
    await time.until(checkpointer.now(1))
    expect(written.map((batch) => batch.length)).toEqual([2, 1, 1, 2])
    expect([1, 2, 3, 4, 5, 6].map((group) => checkpointer.durableIndex(group))).toEqual([5, 5, 5, 5, 5, 5])
  })

  it('a checkpoint is due when the changes in memory reach the limit, even if the log has hardly grown', async () => {
    const { time, written, sizes } = fake()
    sizes.dirty = 999
    await time.run(1_000)
    expect(written).toEqual([])
    sizes.dirty = 1_000
    await time.run(100)
    expect(written).toEqual([[5]])
  })

  it.each([
    { limit: 'a quarter of the data', changedMax: 256, free: 100_000, expected: 200 },
    { limit: 'the memory for dirty entries', changedMax: 24, free: 100_000, expected: 24 },
    { limit: 'the free disk space', changedMax: 256, free: 2_000, expected: 50 },
  ])('the write buffer is limited by $limit', async ({ changedMax, free, expected }) => {
    const { time, checkpointer, sizes } = fake([MIB])
    Object.assign(sizes, { stored: 800 * MIB, changedMax: changedMax * MIB, free: free * MIB })
    await time.until(checkpointer.now(1))
    expect(sizes.writeBuffer).toBe(expected * MIB)
  })

  it('the write buffer holds the changes of one minute at most', async () => {
    const { time, checkpointer, sizes } = fake([3 * MIB, 2 * MIB])
    Object.assign(sizes, { stored: 800 * MIB })
    await time.run(5_000)
    await time.until(checkpointer.now(1))
    expect(sizes.writeBuffer / MIB).toBeCloseTo(60)
  })
})

describe('log compaction', () => {
  it('more log is retained only while a follower lacks entries that a checkpoint covers', async () => {
    const { time, checkpointer, replica, sizes } = fake()
    sizes.stored = 800 * MIB
    await time.until(checkpointer.now(1))
    const retained = [null, 5, 4, 0, 5].map((matchIndex) => {
      replica.matchIndex = matchIndex
      checkpointer.compact()
      return sizes.retained / MIB
    })
    expect(retained).toEqual([0, 0, 400, 400, 0])
  })

  it.each([
    { limit: '1 GiB', changedMax: 256, free: 100_000, expected: 1_024 },
    { limit: 'the memory for its index', changedMax: 24, free: 100_000, expected: 192 },
    { limit: 'the reserve of the disk', changedMax: 256, free: 4_000, expected: 0 },
  ])(
    'the log that is retained for a follower is limited by $limit',
    async ({ changedMax, free, expected }) => {
      const { time, checkpointer, replica, sizes } = fake()
      Object.assign(sizes, {
        stored: 8_000 * MIB,
        changedMax: changedMax * MIB,
        free: free * MIB,
        retained: -1,
      })
      replica.matchIndex = 0
      await time.until(checkpointer.now(1))
      expect(sizes.retained).toBe(expected * MIB)
    },
  )

  it('the log is compacted only as far as it asks for, and never beyond a durable checkpoint', async () => {
    const { time, checkpointer, replica, log, wanted, compacted, sender } = fake()
    wanted.push({ group: 1, index: 4 })
    checkpointer.compact()
    expect(compacted).toEqual([])
    replica.appliedIndex = 9
    log.synced(9)
    let done = false
    void checkpointer.now(1).then(() => {
      done = true
    })
    expect(await time.run(50, () => done && compacted.length > 0)).toBe(true)
    expect(compacted).toMatchObject([
      { type: 'compacted', index: 4 },
      { kind: 'compacted', index: 4, term: 2, checkpoint: 1, configurationIndex: 3 },
    ])
    // Nothing that a replica needs is deleted.
    sender.compactionIndexMax = 6
    wanted.splice(0, 1, { group: 1, index: 8 })
    checkpointer.compact()
    checkpointer.compact()
    expect(compacted.slice(2)).toMatchObject([{ index: 6 }, { index: 6, term: 2 }])
    // Nothing behind the checkpoint is deleted. Everything up to it is, also if the log asks for more: it may grow faster than
    // checkpoints are made.
    sender.compactionIndexMax = Infinity
    wanted.splice(0, 1, { group: 1, index: 12 })
    checkpointer.compact()
    checkpointer.compact()
    expect(compacted.slice(4)).toMatchObject([{ index: 9 }, { index: 9, checkpoint: 1 }])
  })
})

describe('waiting for a sync', () => {
  it('whenSynced resolves when its record is synced, and rejects if the node halts first', async () => {
    const waits = new Journal({} as WriteAheadLog, {} as Turn)
    const first = waits.whenSynced(1)
    const second = waits.whenSynced(2)
    waits.synced(1)
    await first
    waits.end(new Error('halted'))
    await expect(second).rejects.toThrow('halted')
    await expect(waits.whenSynced(3)).rejects.toThrow('halted')
    await waits.whenSynced(1)
  })
})
