// Every option of `set` has the same effect on each path through the client, the codec and the shard. Each path has code of its own,
// because the fast path allocates nothing and a large value is written by a program. A new option changes these files:
//
// - client/src: api/options.ts, api/set-body.ts, api/transact.ts, and dispatch/large-values.ts
// - protocol/src: large-value-program.ts, and in section/ command-flags.ts, command-layout.ts, command-cursor.ts and transaction.ts
// - state-machine/src/apply: apply-set.ts and execute.ts
// - redis-commands/src: native/large-values.ts, native/transactions.ts
//
// Its level goes into `noteCommand` (protocol/src/section/decode-section.ts). An older leader refuses a further argument of SETVALUE.
import type { SetOptions } from '@quorate/client'
import { commandForms, type WriteOption } from '@quorate/protocol'
import { afterAll, describe, expect, test } from 'vitest'
import { createTestCache } from '../../src/index.ts'

/** The entry after the write. `isNew` is false if it still has the old value. */
interface Outcome {
  readonly isNew: boolean
  readonly ttlMinutes: number | null
  readonly evict: boolean
}

/** Returns options for a write over an entry of this version, which expires in an hour, and how the outcome differs from `plain`. */
type Case = (version: number) => readonly [SetOptions, Partial<Outcome>]

const plain: Outcome = { isNew: true, ttlMinutes: null, evict: true }
const unchanged = { isNew: false, ttlMinutes: 60 }

/** An option's first case must change the outcome, so that no path can ignore the option. */
const cases: Readonly<Record<Exclude<WriteOption, 'entryClass'>, readonly [Case, ...Case[]]>> = {
  condition: [
    () => [{ ifAbsent: true }, unchanged],
    () => [{ ifPresent: true }, {}],
    (version) => [{ ifVersion: version }, {}],
    (version) => [{ ifVersion: version + 1 }, unchanged],
  ],
  ttl: [() => [{ ttl: 600_000 }, { ttlMinutes: 10 }]],
  evict: [() => [{ evict: false }, { evict: false }]],
}

const large = (text: string): string => text.padEnd(2 ** 20 + 100, '.')

const paths = [
  { path: 'the fast path (applySet)', old: 'old', value: 'new' },
  { path: 'the slow path (CommandCursor.command, execute)', old: large('old'), value: 'new' },
  { path: 'a transaction (wireChange, readChange, execute)', old: 'old', value: 'new', isTransaction: true },
  { path: 'a large value (prepareWrite, SETVALUE)', old: 'old', value: large('new') },
]

const cache = await createTestCache()
afterAll(() => cache.close())

async function outcomeAt(key: string): Promise<Outcome> {
  const { value: scanned } = await cache.scan(key).next()
  const { ttl } = (await cache.getEntry(key)) ?? {}
  return {
    isNew: String(scanned?.value).startsWith('new'),
    ttlMinutes: typeof ttl === 'number' ? Math.round(ttl / 60_000) : null,
    evict: scanned?.evict ?? true,
  }
}

test('every option of set has cases', () => {
  // Users cannot see the class, so redis/test/commands/entry-classes.test.ts follows it along these paths.
  expect([...Object.keys(cases), 'entryClass'].toSorted()).toEqual(
    Object.keys(commandForms.set.options).toSorted(),
  )
})

describe.each(Object.entries(cases))('the option %s of set', (option, optionCases) => {
  test('has a first case that changes the outcome', () => {
    expect({ ...plain, ...optionCases[0](1)[1] }).not.toEqual(plain)
  })

  for (const { path, old, value, isTransaction = false } of paths)
    test(`has its effect on ${path}`, async () => {
      const key = `${option} ${path}`
      for (const caseAt of optionCases) {
        const { version } = await cache.set(key, old, { ttl: '1h' })
        const [options, difference] = caseAt(version)
        if (isTransaction) await cache.transact([{ op: 'set', key, value, ...options }])
        else await cache.set(key, value, options)
        expect({ options, ...(await outcomeAt(key)) }).toEqual({ options, ...plain, ...difference })
      }
    })
})
