import { expect, test, vi } from 'vitest'
import { QuorateError } from '../src/errors.ts'

test('instanceof recognizes the errors of another copy of the class, and nothing else', async () => {
  vi.resetModules()
  const { QuorateError: Copy } = await import('../src/errors.ts')
  expect(Copy).not.toBe(QuorateError)
  expect(new Copy('CLOSED', 'not-done', '') instanceof QuorateError).toBe(true)
  const others: unknown[] = [null, 'text', new Error('other'), { name: 'QuorateError', code: 'CLOSED' }]
  expect(others.filter((other) => other instanceof QuorateError)).toEqual([])
})

test('a subclass matches only its own instances', () => {
  class AppError extends QuorateError {}
  expect(new QuorateError('CLOSED', 'not-done', '') instanceof AppError).toBe(false)
  expect(new AppError('CLOSED', 'not-done', '') instanceof AppError).toBe(true)
})
