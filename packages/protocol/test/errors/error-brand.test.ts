import { expect, test } from 'vitest'
import { QuorateError } from '../../src/errors/errors.ts'

test('instanceof QuorateError recognizes errors from another copy of the module, but no other values', async () => {
  // The query makes this a second copy of the module, whether Vite or Node loads it.
  const url = new URL('../../src/errors/errors.ts?copy', import.meta.url)
  const { QuorateError: Copy } = await import(url.href)
  expect(Copy).not.toBe(QuorateError)
  expect(new Copy('CLOSED', 'not-done', '') instanceof QuorateError).toBe(true)
  const others: unknown[] = [null, 'text', new Error('other'), { name: 'QuorateError', code: 'CLOSED' }]
  expect(others.filter((other) => other instanceof QuorateError)).toEqual([])
})

test('a subclass of QuorateError matches only its own instances', () => {
  class AppError extends QuorateError {}
  expect(new QuorateError('CLOSED', 'not-done', '') instanceof AppError).toBe(false)
  expect(new AppError('CLOSED', 'not-done', '') instanceof AppError).toBe(true)
})
