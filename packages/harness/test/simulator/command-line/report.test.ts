import { expect, onTestFinished, test, vi } from 'vitest'
import { printLine } from '../../../src/shared/command-line/output.ts'
import { formatEvent } from '../../../src/simulator/command-line/output.ts'

test('an event with the key of a fill lease is printed as text, without a NUL', () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  printLine(formatEvent({ timeMs: 1, process: 'c1', text: 'info cas \0fill:key' }))
  expect(write).toHaveBeenCalledWith(expect.stringContaining('c1 info cas \\0fill:key\n'))
})
