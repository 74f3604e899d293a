// Commands with many keys leave turns of the event loop to other work (docs/correctness.md, rule 20).
import { defaultCommandSettings, OK, type Program } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import type { Context } from '../../src/context.ts'
import { executeCommand, requestOf } from '../../src/dispatch/execute-command.ts'
import { startInSteps } from '../../src/keyspace/batches.ts'
import { TimeSlice } from '../../src/state/time-slice.ts'
import { ModelStore } from '../support/model-store.ts'
import { testRuntime } from '../support/test-runtime.ts'

const namesTo = (count: number, prefix: string): string[] =>
  Array.from({ length: count }, (_, at) => prefix + at)

/** Runs a command, whose time slice ends after 100 operations of the store. Resolves with the reply, and the most operations in a turn. */
async function run(store: ModelStore, words: readonly string[], betweenTurns = (): void => {}) {
  let [operations, most] = [0, 0]
  store.interfere = () => ((most = Math.max(most, (operations += 1))), null)
  const nextTurn = (): void => {
    operations = 0
    betweenTurns()
    immediate = setImmediate(nextTurn)
  }
  let immediate = setImmediate(nextTurn)
  const slice = new TimeSlice(testRuntime)
  vi.spyOn(slice, 'isOver').mockImplementation(() => operations >= 100)
  const client = {
    slice,
    database: 0,
    settings: defaultCommandSettings,
    queue: null,
    heldBytes: { total: 0 },
    work: null,
    watched: new Map(),
  }
  let now = 0
  const context = {
    cache: store,
    client,
    subscriber: {},
    server: {},
    batcher: { run: ([program]: [Program]) => store.runProgram(program).then((result) => [result]) },
    largeMemory: { commandBytesMax: 0 },
    runtime: testRuntime,
    now: () => (now += 2_000),
  } as unknown as Context
  try {
    return { reply: await executeCommand(requestOf(words.map((word) => Buffer.from(word))), context), most }
  } finally {
    clearImmediate(immediate)
  }
}

function storeWith(names: readonly string[]): ModelStore {
  const store = new ModelStore('port')
  store.write(names.map((name) => [name, 0]))
  return store
}

it('a read of many keys of one slot sends one request in each turn', async () => {
  const names = namesTo(3_100, '{a}')
  expect(await run(storeWith(names), ['EXISTS', ...names])).toEqual({ reply: 3_100, most: 1_000 })
})

it('an MGET of several requests shows one moment, although its keys change in every turn', async () => {
  const names = namesTo(3_100, '{a}')
  const store = storeWith(names)
  const { reply } = await run(store, ['MGET', ...names], () =>
    store.write(names.map((name) => [name, store.history.length])),
  )
  expect(reply).toHaveLength(3_100)
  expect(new Set((reply as Buffer[]).map(String)).size).toBe(1)
})

it('a read of several requests sees all or none of the keys that one write creates between them', async () => {
  const names = namesTo(3_100, '{a}')
  const store = new ModelStore('port')
  let turns = 0
  const { reply } = await run(store, ['EXISTS', ...names], () => {
    if ((turns += 1) === 2) store.write(names.map((name) => [name, 0]))
  })
  expect([0, 3_100]).toContain(reply)
})

it('WATCH starts the calls for many keys in several turns', async () => {
  const names = namesTo(400, '{a}')
  const { reply, most } = await run(storeWith(names), ['WATCH', ...names])
  expect(reply).toEqual(OK)
  expect(most).toBeLessThanOrEqual(256)
})

it('a call that fails during a pause rejects the whole, and is no unhandled rejection', async () => {
  const pause = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve))
  await expect(startInSteps([1, 2], 1, pause, () => Promise.reject(new Error('refused')))).rejects.toThrow(
    'refused',
  )
})
