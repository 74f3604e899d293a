// The witness: an order that the system proposes is believed as far as the model and real time confirm it.
import { expect, test } from 'vitest'
import { checkHistory, verifyOrder } from '../src/index.ts'
import { done, historyOf, open, type PartialRecord } from './support/histories.ts'

const at = (version: number, partial: PartialRecord): PartialRecord => ({ ...partial, epoch: 1, version })
const set = (value: number, call: number, end: number) => done('set', value, undefined, call, end)
const get = (result: number | null, call: number, end: number) => done('get', undefined, result, call, end)

function judge(story: readonly PartialRecord[]) {
  const [key] = checkHistory(historyOf('register', story)).keys
  return key
}

test('the order given by positions is accepted if it is legal, with each write before the reads of its version', () => {
  const key = judge([at(1, get(5, 0, 9)), at(1, set(5, 0, 9)), at(0, get(null, 0, 9))])
  expect(key).toMatchObject({
    verdict: 'ok',
    engine: 'witness',
    order: Int32Array.from([2, 1, 0]),
    refutedWitness: null,
  })
})

test('an operation of unknown outcome can fill a gap in the versions', () => {
  const key = judge([at(1, set(5, 0, 1)), open('set', 6, 2), at(3, get(6, 4, 5))])
  expect(key).toMatchObject({ verdict: 'ok', engine: 'witness', order: Int32Array.from([0, 1, 2]) })
})

test('several increments of unknown outcome can fill one gap together', () => {
  const incr = (result: number, call: number, end: number) => done('incr', 1, result, call, end)
  const story = [at(1, incr(1, 0, 1)), open('incr', 1, 2), open('incr', 1, 3), at(4, incr(4, 4, 5))]
  const [key] = checkHistory(historyOf('counter', story)).keys
  expect(key).toMatchObject({ verdict: 'ok', engine: 'witness', order: Int32Array.from([0, 2, 1, 3]) })
  const [more] = checkHistory(historyOf('counter', [...story, at(5, incr(6, 6, 7))])).keys
  expect(more?.verdict).toBe('illegal')
})

test('an operation of unknown outcome that has a position is ordered at that position', () => {
  const seen = [at(1, set(5, 0, 1)), at(2, open('set', 6, 0)), at(3, set(7, 2, 3)), at(3, get(7, 4, 5))]
  expect(judge(seen)).toMatchObject({ engine: 'witness', order: Int32Array.from([0, 1, 2, 3]) })
  expect(judge([...seen, at(2, get(6, 4, 5))])).toMatchObject({ refutedWitness: { row: 2 } })
})

test('an operation of unknown outcome cannot fill a gap that was observed before its call', () => {
  expect(judge([at(1, set(5, 0, 1)), at(3, get(6, 4, 5)), open('set', 6, 6)])?.verdict).toBe('illegal')
})

test('positions that contradict real time are refuted, and another engine then finds a legal order', () => {
  const key = judge([at(2, set(5, 0, 1)), at(1, set(6, 2, 3)), at(2, get(6, 4, 5))])
  expect(key).toMatchObject({ verdict: 'ok', engine: 'unique-values', refutedWitness: { row: 0 } })
})

test('a history without a legal order is illegal whatever its positions say', () => {
  expect(judge([at(1, set(5, 0, 1)), at(2, set(6, 2, 3)), at(1, get(5, 4, 5))])?.verdict).toBe('illegal')
})

test('verifyOrder refuses an order that omits, repeats or invents an operation, or breaks real time or the model', () => {
  const history = historyOf('register', [set(1, 0, 1), set(2, 2, 3), get(2, 4, 5), open('set', 3, 6)])
  const rows = Int32Array.from([0, 1, 2, 3])
  const verify = (...order: number[]) => verifyOrder(history, rows, Int32Array.from(order))
  expect(verify(0, 1, 2)).toBeNull()
  expect(verify(0, 1, 2, 3)).toBeNull()
  expect(verify(0, 1)).toMatch(/2 is missing/)
  expect(verify(0, 1, 2, 2)).toMatch(/twice/)
  expect(verify(0, 1, 2, 4)).toMatch(/belongs to another key/)
  expect(verify(1, 0, 2)).toMatch(/called after it returned/)
  expect(verify(0, 1, 3, 2)).toMatch(/called after it returned/)
  const touching = historyOf('register', [set(1, 0, 9), set(2, 0, 9), get(2, 0, 9)])
  expect(verifyOrder(touching, Int32Array.from([0, 1, 2]), Int32Array.from([1, 0, 2]))).toMatch(
    /refuses row 2/,
  )
})
