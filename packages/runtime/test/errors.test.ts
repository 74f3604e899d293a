// Errors of another realm: to a test under Jest, all errors from Node are such.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { asError, connectCodeOf, isError, messageOf, systemErrorCode } from '../src/index.ts'

const foreign: unknown = runInNewContext(
  `Object.assign(new Error('no such file'), { code: 'ENOENT', errno: -2 })`,
)

test('an error from another realm is recognized as an error', () => {
  expect(foreign).not.toBeInstanceOf(Error)
  expect(isError(foreign)).toBe(true)
  expect(asError(foreign)).toBe(foreign)
  expect(messageOf(foreign)).toBe('no such file')
  expect(systemErrorCode(foreign)).toBe('ENOENT')
})

test('asError wraps a value that is not an error', () => {
  expect(isError({ message: 'like an error' })).toBe(false)
  expect(asError('word')).toEqual(new Error('word'))
  expect(messageOf(null)).toBe('null')
})

test('connectCodeOf shortens a connection error to its code only if its message adds nothing to the address', () => {
  const codeOf = (message: string, address: string) => connectCodeOf(new Error(message), address)
  expect(codeOf('connect ECONNREFUSED 127.0.0.1:7400', '127.0.0.1:7400')).toBe('ECONNREFUSED')
  expect(codeOf('connect ENETUNREACH ::1:7400 - Local (:::0)', '[::1]:7400')).toBe('ENETUNREACH')
  expect(codeOf('connect ECONNREFUSED 127.0.0.1:7400', 'localhost:7400')).toBeNull()
  expect(codeOf('socket hang up', '127.0.0.1:7400')).toBeNull()
})

test("no code that runs in a user's process uses `instanceof Error`, which fails across realms", () => {
  const packages = path.resolve(import.meta.dirname, '..', '..')
  const adapters = ['keyv', 'express-session', 'unstorage', 'next']
  const wrong = ['runtime', 'storage', 'transport', 'node', 'client', ...adapters]
    .flatMap((name) =>
      readdirSync(path.join(packages, name, 'src'), { recursive: true, encoding: 'utf8' }).map((file) =>
        path.join(name, 'src', file),
      ),
    )
    .filter((file) => file.endsWith('.ts') && file !== path.join('runtime', 'src', 'errors.ts'))
    .filter((file) => /\binstanceof Error\b/.test(readFileSync(path.join(packages, file), 'utf8')))
  expect(wrong).toEqual([])
})
