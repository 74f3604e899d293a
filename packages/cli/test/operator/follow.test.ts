// What `--wait` and `--watch` print, against a cluster that the test makes up.
import { beforeEach, expect, test, vi } from 'vitest'
import { moveView } from '../../../inspection/test/support/fake-admin.ts'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import { answered, nodeStatus, shardMap, shardStatus } from '../../../inspection/test/support/reports.ts'

const names = ['n1', 'n2', 'n3', 'n4']
let terminal: Terminal
const moved = ['n1', 'n2', 'n3']

beforeEach(() => {
  terminal = openTerminal()
  const { admin } = terminal.cache
  const moves = [moveView(1), moveView(2)]
  admin.way = [
    { ...admin.current, next: moves },
    { ...admin.current, underWay: moves.slice(0, 1), next: moves.slice(1) },
    { ...admin.current, underWay: moves.slice(1) },
  ]
  // The client's map has the first move. Only the nodes know of the second.
  terminal.cache.map = shardMap([moved, ['n2', 'n3', 'n4']], names)
  terminal.cache.reports = [
    answered(
      nodeStatus(
        'n1',
        [1, 2].map((group) => shardStatus(group, 'leader', { bytes: 20_000_000, voters: moved })),
      ),
    ),
  ]
})

test('without a terminal, --wait prints one line for each step, or one object with -o jsonl', async () => {
  expect((await terminal.type('node', 'drain', 'n3', '--yes', '--wait')).out).toBe(
    '0 of 2 moves done, 0 B of 38 MiB\n1 of 2 moves done, 19 MiB of 38 MiB\n2 of 2 moves done, 38 MiB of 38 MiB\ndone\n',
  )
  const { out } = await terminal.type('rebalance', 'status', '--watch', '-o', 'jsonl')
  const lines = out.trimEnd().split('\n')
  expect(lines.map((line) => JSON.parse(line) as object)).toMatchObject([
    { moves: 2, movesDone: 0, bytes: 40_000_000, bytesDone: 0, secondsLeft: null, underWay: [] },
    { movesDone: 0, underWay: [1] },
    { movesDone: 1, bytesDone: 20_000_000, underWay: [2] },
    { movesDone: 1, underWay: [] },
    { movesDone: 2, secondsLeft: 0, underWay: [] },
  ])
})

test('a running copy gets a line every five seconds, and one as soon as it stands still', async () => {
  const { admin } = terminal.cache
  const arrived = [0, 1, 2, 3, 4, 5, 6, 6, 6, 6, 6, 6, 6]
  admin.way = arrived.map((mebibytes) => ({
    ...admin.current,
    underWay: [moveView(1, { bytes: 20_000_000, copiedBytes: mebibytes * 1_048_576 })],
  }))
  let nowMs = 0
  admin.onView = () => (nowMs += 1_000)
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  const { out } = await terminal
    .type('node', 'drain', 'n3', '--yes', '--wait')
    .finally(() => clock.mockRestore())
  expect(out.split('\n')).toEqual([
    '0 of 1 move done, 0 B of 19 MiB; shard 1 to n1: 0 B of 19 MiB',
    '0 of 1 move done, 5.0 MiB of 19 MiB, about 15 s left; shard 1 to n1: 5.0 MiB of 19 MiB, 1.0 MiB/s',
    '0 of 1 move done, 6.0 MiB of 19 MiB, about 66 s left; shard 1 to n1: 6.0 MiB of 19 MiB, 205 KiB/s',
    '0 of 1 move done, 6.0 MiB of 19 MiB; shard 1 to n1: no progress for 5 s, at 6.0 MiB of 19 MiB',
    '1 of 1 move done, 19 MiB of 19 MiB',
    'done',
    '',
  ])
})

test('-o json lists what is left of an order, and nothing after a success', async () => {
  const apply = (move: string) =>
    terminal.type('rebalance', 'apply', '--move', move, '-y', '--wait', '-o', 'json')
  const failed = await apply('2=n1,n2,n4')
  expect([failed.code, JSON.parse(failed.out)]).toMatchObject([
    1,
    { unfinished: [{ kind: 'move', shard: 2 }] },
  ])
  const done = await apply('2=n1,n2,n3')
  expect([done.code, JSON.parse(done.out)]).toMatchObject([0, { unfinished: [] }])
})

test('Ctrl-C ends only the wait, and a message says that the moves continue', async () => {
  terminal.cache.admin.onView = () => terminal.interruption.abort()
  const { code, err } = await terminal.type('node', 'drain', 'n3', '--yes', '--wait')
  expect(code).toBe(130)
  expect(err).toContain(
    'the moves continue in the background; follow them with: quorate rebalance status --watch\n',
  )
  expect(terminal.cache.admin.requests).toEqual([{ drain: ['n3'] }])
})

test('rebalance status --watch exits 1 instead of waiting if the moves are paused', async () => {
  const { admin } = terminal.cache
  admin.current = { ...admin.current, paused: true, next: [moveView(1)] }
  const { code, err } = await terminal.type('rebalance', 'status', '--watch')
  expect(code).toBe(1)
  expect(err).toContain('moves are paused with 1 left')
})

test('rebalance pause --wait exits 0 once no move is in progress', async () => {
  const { admin } = terminal.cache
  admin.follows = () => ({ paused: true, next: [moveView(1)], waits: 'paused: nothing moves' })
  expect(await terminal.type('rebalance', 'pause', '--wait')).toMatchObject({ code: 0 })
})
