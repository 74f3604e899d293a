// The large batches of several shards take their turns one by one, and heartbeats leave in between (rule 20).
import { encodeProgram, limits } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { bytes, MemoryHost } from '../../../../redis-commands/test/memory-host.ts'
import { Turn } from '../../../src/base/turn.ts'
import { ProgramExecutor } from '../../../src/shard/programs/program-executor.ts'
import { ProgramQueue } from '../../../src/shard/programs/program-queue.ts'

function start() {
  const time = new VirtualTime()
  const turn = new Turn(time.timers, (error) => expect.fail(error.message))
  return { time, turn, executor: new ProgramExecutor(turn) }
}

/** Gives four shards one large program each, and returns the turns in which they propose. */
async function turnsOfProposals(hasCapacityFor = (_bytes) => true): Promise<number[]> {
  const { time, turn, executor } = start()
  const caller = new MemoryHost()
  const argv = ['MSET', ...Array.from({ length: 4_200 }, (_, at) => [`{a}${at}`, 'x']).flat()].map(bytes)
  const body = encodeProgram({
    isTransaction: true,
    hasMainThreadBudget: true,
    commands: [{ database: 0, argv }],
  })
  const state = {
    clock: 0,
    appliedIndex: 1,
    lastVersion: 1,
    programRows: () => ({ fetchedBytes: 0, read: () => null, isAbsent: () => true, count: () => undefined }),
    programSessions: () => ({ mayRun: () => true, mayStore: () => true, add: () => undefined }),
  }
  const host = {
    turn,
    timers: time.timers,
    memory: { admission: 'ok' },
    reserve: { reset: () => undefined },
    eligibility: { quorumIsFull: () => false },
  }
  const turns: number[] = []
  const proposals = { prepend: () => turns.push(turn.number) }
  for (const group of [1, 2, 3, 4]) {
    const raft = { lastIndex: 1, hasCapacityFor }
    const session = { group, version: 1 }
    new ProgramQueue({
      host,
      replica: {
        state,
        group,
        raft,
        isLeader: true,
        leaderTime: () => caller.now,
        proposeAll: () => undefined,
        proposals,
      },
      executor,
      barriers: { current: { program: (_, requester) => requester } },
      admission: { admitProgram: () => () => undefined },
      blocked: {},
      notifier: { withEvents: (requester) => requester },
      settings: () => ({ random: () => 0.5, pageBytes: caller.pageBytes, collectionBytesMax: Infinity }),
    }).add({
      slot: caller.slot,
      attempt: { session, sequence: 1, ackedUpTo: 0, settles: false, notAfter: caller.now + 60_000 },
      request: { slot: caller.slot, body, caller },
      requester: { refused: (code) => expect.fail(code) },
    })
  }
  await time.run(1_000)
  return turns
}

it('no two shards encode thousands of effects in one turn', async () => {
  const turns = await turnsOfProposals()
  expect([turns.length, new Set(turns).size]).toEqual([4, 4])
})

it('no batch begins while the largest section would not fit into the log', async () => {
  expect(await turnsOfProposals((size) => size < limits.sectionBytes)).toEqual([])
})

it('messages to peers leave between two pieces that each use up the budget', async () => {
  const { time, turn, executor } = start()
  const order: string[] = []
  const flush = (): void => void order.push('peers')
  const piece = (): number => {
    order.push('piece')
    turn.at('peers', flush)
    return 65_000
  }
  for (let count = 0; count < 3; count += 1) executor.schedule(() => piece())
  await time.run(10)
  expect(order).toEqual(['piece', 'peers', 'piece', 'peers', 'piece', 'peers'])
})
