// This test uses up the names that a process examines, so it cannot share a worker.
import { expect, onTestFinished, test, vi } from 'vitest'
import { warnOfUnknownEvent } from '../../src/api/ignored-options.ts'

test('a process remembers at most 1,000 unknown names, and no long name', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  warnOfUnknownEvent('x'.repeat(65))
  expect(warn).not.toHaveBeenCalled()
  for (let index = 0; index < 1_100; index += 1) warnOfUnknownEvent(`x${index}`)
  expect(warn).toHaveBeenCalledTimes(1_000)
})
