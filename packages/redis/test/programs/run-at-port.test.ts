// A read of very many keys that runs at the port must not stop the node's other work meanwhile.
import { expect, it, onTestFinished, vi } from 'vitest'
import { PortHost } from '../../src/programs/port-host.ts'
import { TransactionMemory } from '../../src/state/transaction-memory.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

it('the event loop runs between the steps of a transaction that reads thousands of keys at the port', async () => {
  const keys = Array.from({ length: 3_000 }, (_, at) => `{a}${at}`)
  const store = new ModelStore('port')
  store.write([['{a}0', 1]])
  // Handling a key takes a millisecond, so each pass over the keys uses up the connection's time slice.
  let [ms, ticks] = [0, 0]
  const turns = { stored: new Set<number>(), run: new Set<number>() }
  const countTurn = (): void => {
    ticks += 1
    next = setImmediate(countTurn)
  }
  let next = setImmediate(countTurn)
  const noting = <Args extends unknown[], Result>(seen: Set<number>, method: (...args: Args) => Result) =>
    function (this: unknown, ...args: Args): Result {
      ms += 1
      seen.add(ticks)
      return method.apply(this, args)
    }
  const hold = noting(turns.stored, Reflect.get(TransactionMemory.prototype, 'hold'))
  const read = noting(turns.run, Reflect.get(PortHost.prototype, 'read'))
  vi.spyOn(TransactionMemory.prototype, 'hold').mockImplementation(hold)
  vi.spyOn(PortHost.prototype, 'read').mockImplementation(read)
  vi.spyOn(performance, 'now').mockImplementation(() => ms)
  onTestFinished(() => {
    clearImmediate(next)
    vi.restoreAllMocks()
  })

  const replies = await modelClient(store).multi(['mget', ...keys])

  expect(replies).toEqual([keys.map((_, at) => (at === 0 ? '1' : null))])
  // The port stores its reads of the declared keys, runs the command once, and validates the reads.
  expect(turns.run.size).toBe(1)
  const [run = 0] = turns.run
  expect([...turns.stored].filter((turn) => turn < run).length).toBeGreaterThan(1)
  expect(ticks).toBeGreaterThan(run)
})
