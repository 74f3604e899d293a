// Opens a test cache that is closed after the test, and sends Redis commands past the client's collections.
import { decodeProgramReply, encodeProgram, nativeCommand, type RawClient } from '@quorate/protocol'
import { expect, onTestFinished } from 'vitest'
import { createTestCache, type TestCacheOptions, type TestClient } from '../../src/index.ts'

export async function open(options?: TestCacheOptions): Promise<TestClient> {
  const cache = await createTestCache(options)
  onTestFinished(() => cache.close({ timeout: 0 }))
  return cache
}

/** Resolves with the reply of a command whose first argument is its key. */
export async function redis(cache: object, ...words: (string | Buffer)[]) {
  const command = nativeCommand(words)
  const body = encodeProgram({ commands: [command] })
  const { reply } = await (cache as RawClient).runProgram({ key: command.argv[1], body, isReadOnly: false })
  const decoded = decodeProgramReply(reply)
  return decoded.type === 'ran' ? decoded.replies[0] : decoded
}

export const refused = (code: string, hint?: RegExp) => ({
  code,
  outcome: 'not-done',
  ...(hint && { hint: expect.stringMatching(hint) }),
})

export const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at)
