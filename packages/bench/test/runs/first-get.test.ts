// The run `first-get` belongs to the nightly tier, so this test notices sooner that a change of the manual has broken it.
import { expect, test } from 'vitest'
import { promisedSeconds } from '../../src/runs/first-get.ts'

test('the performance page states both times to the first get in the form that the benchmark reads', () => {
  expect(promisedSeconds()).toEqual({ cluster: expect.any(Number), embedded: expect.any(Number) })
})
