// Absolute times in arguments and replies are on the wall clock, whatever the log clock shows (docs/internals/time.md, "Absolute times").
import { VIRTUAL_EPOCH_MS } from '@quorate/runtime'
import { describe, expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const HOUR_MS = 3_600_000
const TTL_MS = 600_000
/** A smaller lead is not corrected, and a few commands take less virtual time than this. */
const TOLERANCE_MS = 1_000

interface Clocks {
  /** How far all clocks were ahead before they were corrected. */
  readonly wereAheadMs: number
  /** How far the leader's own clock is ahead from then on. */
  readonly leaderAheadMs: number
}

async function start({ wereAheadMs, leaderAheadMs }: Clocks) {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3'])
  const wallMs = (): number => Math.floor(VIRTUAL_EPOCH_MS + cluster.time.nowMs)
  const setClocks = async (offsetOf: (isLeader: boolean) => number): Promise<void> => {
    const leader = cluster.leader()
    for (const machine of cluster.machines) machine.process.wallOffsetMs = offsetOf(machine === leader)
    await cluster.run(2_000)
  }
  await setClocks(() => wereAheadMs)
  const { ask } = await open({ now: wallMs })
  const { ask: askPlain } = await open({ port: 'plain', now: wallMs })
  await ask('SET stamped 1')
  await setClocks((isLeader) => (isLeader ? leaderAheadMs : 0))
  return { cluster, ask, askPlain, wallMs }
}

type Ask = Awaited<ReturnType<typeof start>>['ask']
/** Runs the commands, all on the key `k`, and resolves with the lines of the last reply. */
type Route = (ask: Ask, commands: readonly string[]) => Promise<string[]>

const oneByOne: Route = async (ask, commands) => {
  for (const command of commands.slice(0, -1)) await ask(command)
  return ask(...commands.slice(-1))
}

const inScript =
  (prelude: string): Route =>
  (ask, commands) => {
    const calls = commands.map((command) => `r = redis.call('${command.replaceAll(' ', "','")}')`)
    return ask(`EVAL "local r ${prelude} ${calls.join(' ')} return r" 1 k`)
  }

const routes: readonly (readonly [name: string, database: number, route: Route])[] = [
  ['alone', 0, oneByOne],
  ['alone in a pinned database', 16, oneByOne],
  ['pipelined', 16, (ask, commands) => ask(...commands)],
  ['in MULTI', 0, (ask, commands) => ask('MULTI', ...commands, 'EXEC')],
  ['in a script', 0, inScript('')],
  ['in a large program', 16, inScript("redis.call('KEYS','none')")],
]

const lastNumber = (lines: readonly string[]): number =>
  Number.parseInt(lines.at(-1)?.replace(':', '') ?? '', 10)

/** Returns the commands that give the key `k` this deadline, a whole second. */
const waysToExpireAt = (ms: number): string[][] => [
  [`SET k v EXAT ${ms / 1_000}`],
  [`SET k v PXAT ${ms} GET`],
  ['SET k v', `GETEX k EXAT ${ms / 1_000}`],
  ['SET k v', `GETEX k PXAT ${ms}`],
  ['SET k v', `EXPIREAT k ${ms / 1_000}`],
  ['SET k v EX 5', `PEXPIREAT k ${ms} GT`],
]

async function expectDeadlines(ask: Ask, route: Route, wallMs: () => number, name: string): Promise<void> {
  const deadline = Math.round((wallMs() + TTL_MS) / 1_000) * 1_000
  for (const commands of waysToExpireAt(deadline)) {
    const read = async (query: string): Promise<number> => lastNumber(await route(ask, [...commands, query]))
    const errors = [
      (await read('PTTL k')) + wallMs() - deadline,
      (await read('PEXPIRETIME k')) - deadline,
      (await read('EXPIRETIME k')) * 1_000 - deadline,
    ]
    expect(Math.max(...errors.map(Math.abs)), `${commands.join(', ')} ${name}`).toBeLessThanOrEqual(
      TOLERANCE_MS,
    )
  }
  expect(lastNumber(await route(ask, ['SET k v', `PEXPIREAT k ${wallMs() - 2_000}`, 'EXISTS k']))).toBe(0)
}

const wereAhead = { wereAheadMs: 2 * HOUR_MS, leaderAheadMs: 0 }

describe.each([
  ['all clocks were ahead', wereAhead],
  ["all clocks were ahead, and the leader's still is", { ...wereAhead, leaderAheadMs: 2 * HOUR_MS }],
  ["the leader's clock is behind", { wereAheadMs: 0, leaderAheadMs: -HOUR_MS }],
])('if %s', (_, clocks) => {
  it('deadlines are on the wall clock on every route', async () => {
    const { ask, askPlain, wallMs } = await start(clocks)
    for (const [name, database, route] of routes)
      await expectDeadlines(database === 0 ? ask : askPlain, route, wallMs, name)
  })

  it('TIME in a script, the ids of streams and the times of consumer groups are on the wall clock', async () => {
    const { ask, wallMs } = await start(clocks)
    const expectAgo = (ms: number, agoMs: number): void =>
      expect(Math.abs(wallMs() - agoMs - ms)).toBeLessThan(TOLERANCE_MS)
    const [, seconds, micros] = await ask(`EVAL "return redis.call('TIME')" 1 k`)
    expectAgo(Number(seconds) * 1_000 + Number(micros) / 1_000, 0)
    const [id = ''] = await ask('XADD k * field value')
    expectAgo(lastNumber([id]), 0)
    await ask('XGROUP CREATE k group 0', `XCLAIM k group worker 0 ${id} FORCE TIME ${wallMs() - TTL_MS}`)
    expectAgo(wallMs() - lastNumber((await ask('XPENDING k group - + 1')).slice(0, -1)), TTL_MS)
    const info = await ask('XINFO STREAM k FULL')
    expectAgo(lastNumber([info[info.indexOf('seen-time') + 1] ?? '']), 0)
    expectAgo(lastNumber([info[info.indexOf('worker') + 1] ?? '']), TTL_MS)
    expectAgo(lastNumber(info.slice(0, -1)), TTL_MS)
  })
})

it('the ids of a stream ascend after the clocks were corrected', async () => {
  const { ask, wallMs } = await start(wereAhead)
  const ahead = wallMs() + HOUR_MS
  expect(await ask(`XADD k ${ahead}-0 field value`, 'XADD k * field value')).toEqual([
    `${ahead}-0`,
    `${ahead}-1`,
  ])
})

it('a new leader knows the lead, and the lead ends', async () => {
  const { cluster, ask, wallMs } = await start({ wereAheadMs: 4_000, leaderAheadMs: 0 })
  const leadMs = (): number => cluster.leader()?.shard(1)?.clockLeadMs ?? 0
  const former = await cluster.served()
  former.crash({ powerLoss: false })
  await cluster.served()
  expect(leadMs()).toBeGreaterThan(3_000)
  await expectDeadlines(ask, oneByOne, wallMs, 'at a new leader')
  await cluster.until('the lead has ended', () => leadMs() === 0, 40_000)
  await expectDeadlines(ask, oneByOne, wallMs, 'after the lead')
})

it.each([0, HOUR_MS, -HOUR_MS])(
  'a deadline is exact if only the leader is %d ms ahead',
  async (leaderAheadMs) => {
    const { cluster, askPlain: ask, wallMs } = await start({ wereAheadMs: 0, leaderAheadMs })
    const deadline = wallMs() + TTL_MS + 123
    await ask(`SET k v PXAT ${deadline}`)
    await cluster.run(5_000)
    expect(await ask('PEXPIRETIME k')).toEqual([`:${deadline}`])
  },
)
