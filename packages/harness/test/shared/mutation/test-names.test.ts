import { describe, expect, test } from 'vitest'
import { patternOf } from '../../../src/shared/mutation/trials.ts'

describe('a suite', () => {
  test('a recorded name (with $, * and >) selects its test in a suite, and no longer name', ({ task }) => {
    const pattern = new RegExp(patternOf(`a suite ${task.name}`))
    expect(task.fullTestName).toMatch(pattern)
    expect(`${task.fullTestName} either`).not.toMatch(pattern)
  })
})
