// The default rate applies unless the cluster is idle, and a command says at its start if that will hold it back for over a minute.
import { type CopiedEntry, limits } from '@quorate/protocol'
import { Option } from 'commander'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { EntryRateLimiter } from '../../src/backup/rate-limiter.ts'
import { checkBackup } from '../../src/backup/restore-entries.ts'
import { restoredSelectionOf } from '../../src/backup/selection.ts'
import { openSource } from '../../src/backup/source.ts'
import type { CliContext } from '../../src/context.ts'
import { answered, nodeStatus, shardStatus } from '../../../inspection/test/support/reports.ts'
import { openStored } from '../support/stored-cache.ts'

const hint = (time: string, reason = 'a node is unreachable or not upgraded'): string =>
  `hint: this takes about ${time} at the default rate, which applies while ${reason}; use --rate 0 for no limit`
const hintsIn = ({ err }: { err: string }): string[] =>
  err.split('\n').filter((line) => line.includes('--rate 0'))

test.each([
  ['backup', { keys: 600_000, bytes: 60_000_000 }, [], [hint('2 min')]],
  ['backup', { keys: 10, bytes: 350_000_000 }, ['--prefix', 'a'], [hint('70 s')]],
  ['backup', { keys: 300_000, bytes: 60_000_000 }, [], []],
  ['backup', { keys: 600_000 }, ['--rate', '10MB'], []],
  ['export', { keys: 600_000 }, [], [hint('2 min')]],
  ['export', { keys: 600_000 }, ['--prefix', 'a'], []],
  ['export', { keys: 600_000 }, ['--rate', '10000'], []],
])('%s of two shards with %j and the flags %j prints %j', async (command, size, flags, hints) => {
  const terminal = openStored()
  terminal.cache.reports = ['leader', 'follower'].map((role) =>
    answered(
      nodeStatus(
        role,
        [0, 1, 2].map((group) => shardStatus(group, role, size)),
      ),
    ),
  )
  // Stop before the first request for entries, because these shards exist only in the status.
  terminal.interruption.abort()
  expect(hintsIn(await terminal.type(command, '-', ...flags))).toEqual(hints)
})

test.each([
  [0, [hint('2 min', 'other clients call')]],
  [60_000, []],
  [null, []],
])('if another client has called %j ms ago, a backup prints %j', async (othersCalledMsAgo, hints) => {
  const terminal = openStored()
  const shards = [shardStatus(1, 'leader', { keys: 1_200_000 })]
  terminal.cache.reports = [answered(nodeStatus('n1', shards, { othersCalledMsAgo }))]
  terminal.interruption.abort()
  expect(hintsIn(await terminal.type('backup', '-'))).toEqual(hints)
})

/** Makes the default of `--rate` a hundredth of what it is, so that 3,050 entries take as long as 305,000. */
function slowDownDefaultRate(): void {
  const spy = vi.spyOn(Option.prototype, 'default').mockImplementation(function (this: Option, value) {
    this.defaultValue = this.long === '--rate' ? Number(value) / 100 : value
    return this
  })
  onTestFinished(() => spy.mockRestore())
}

/** Runs a command on this input, and presses Ctrl-C at its first write. */
async function hintsOf(command: string, input: string | Uint8Array, ...flags: string[]): Promise<string[]> {
  const terminal = openStored()
  terminal.input = input
  terminal.before = () => terminal.interruption.abort()
  const result = await terminal.type(command, '-', '-o', 'json', ...flags)
  expect(result.out).not.toContain('hint')
  return hintsIn(result)
}

const entry = (key: string, bytes = 1, expiresAt = 0): CopiedEntry => ({
  key: Buffer.from(key),
  value: new Uint8Array(bytes),
  version: 1,
  expiresAt,
  pinned: false,
})

function backupOf(pages: readonly (readonly CopiedEntry[])[]): Buffer {
  const writer = new BackupWriter()
  const slots = new Uint8Array(limits.slots / 8).fill(0xff)
  return Buffer.concat([
    writer.begin({ format: 1, cluster: 'c', createdAt: 'then', quorate: '1' }),
    writer.part({ shard: 1, index: 1, clock: 1, lastVersion: 1, slots }),
    ...pages.map((page) => writer.entries(page)),
    writer.endPart(),
    writer.end(),
  ])
}

test('a restore of many small entries names --rate 0, unless it has --rate', async () => {
  slowDownDefaultRate()
  const file = backupOf(
    Array.from({ length: 305 }, (_, page) =>
      Array.from({ length: 10 }, (_entry, at) => entry(`{k}${100 + page}${1_000 + at}`)),
    ),
  )
  expect(await hintsOf('restore', file)).toEqual([hint('61 s')])
  expect(await hintsOf('restore', file, '--rate', '50kB')).toEqual([])
})

test('the estimate of a restore has only the selected entries that have not expired', async () => {
  const file = backupOf([[entry('{k}a'), entry('{k}b', 5_000), entry('{k}c', 1, 5), entry('{k}d')]])
  const context = {
    screen: {},
    async *inputChunks() {
      yield file
    },
  }
  const source = await openSource(context as unknown as CliContext, '-')
  const checked = await checkBackup(source, restoredSelectionOf({ except: ['{k}d'] }))
  await source.close()
  expect(checked.chargedBytes).toBe(1_000 + 5_068)
})

test('an import names --rate 0, and counts neither repeated, expired nor excluded lines', async () => {
  slowDownDefaultRate()
  const rows = (count: number, rowOf: (at: number) => string): string =>
    Array.from({ length: count }, (_, at) => `${rowOf(at)}\n`).join('')
  const file = [
    'key,value,expiresAt\n',
    rows(3_050, (at) => `key${at},a,`),
    rows(50, (at) => `key${at},b,`),
    rows(50, (at) => `old${at},a,2020-01-01T00:00:00Z`),
    rows(50, (at) => `other${at},a,`),
  ].join('')
  expect(await hintsOf('import', file, '--except', 'other')).toEqual([hint('61 s')])
})

describe.each([
  ['import', 'key,value\na,1\nb,2\n'],
  ['restore', backupOf([[entry('{k}a'), entry('{k}b')]])],
  ['export', ''],
])('%s', (command, input) => {
  /** Runs the command, and returns how long its rate limiter would then make 100 MB wait. */
  async function waitAfter(othersCalledMsAgo: number, ...flags: string[]): Promise<number> {
    const consume = vi.spyOn(EntryRateLimiter.prototype, 'consumeOne')
    onTestFinished(() => consume.mockRestore())
    const terminal = openStored([
      ['x', { stored: 1 }],
      ['y', { stored: 2 }],
    ])
    terminal.input = input
    terminal.cache.reports = [answered(nodeStatus('n1', [], { othersCalledMsAgo }))]
    expect(await terminal.type(command, '-', ...flags)).toMatchObject({ code: 0 })
    const [limiter] = consume.mock.contexts
    return limiter.consumeOne(100_000_000)
  }

  test('has no limit in an idle cluster', async () => expect(await waitAfter(5_000)).toBe(0))
  test('has its default rate beside other clients', async () => expect(await waitAfter(0)).toBeGreaterThan(0))
  test('has a given rate in an idle cluster too', async () =>
    expect(await waitAfter(5_000, '--rate', '1MB')).toBeGreaterThan(0))
})
