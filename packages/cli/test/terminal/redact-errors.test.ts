import { afterEach, expect, test, vi } from 'vitest'
import { parseAddresses, parseBootstrap, parseEndpoints, parseOrigins } from '../../src/usage/arguments.ts'
import { openTerminal } from '../support/fake-cache.ts'

afterEach(() => void vi.unstubAllEnvs())

const HIDDEN = /^(?!.*SECRET).*\*\*\*/s

async function errorOf(line: string): Promise<string> {
  return (await openTerminal().type(...line.split(' '))).err
}

test.each([
  'get k --endpoints quorate://127.0.0.1:1?token=SECRET',
  'get k --endpoints=127.0.0.1:1?t=SECRET',
  'get k --endpoints quorates://:SECRET@127.0.0.1:port',
  'get k --endpoints 127.0.0.1:1,password=SECRET',
  'get k --url=redis://:SECRET@127.0.0.1:1',
  'redis://:SECRET@127.0.0.1:1 get k',
  'import redis://:SECRET@127.0.0.1:1/keys.jsonl',
  'serve --join SECRET@127.0.0.1:1',
  'serve --bootstrap n1=quorate://127.0.0.1:1?token=SECRET',
])('the error of `quorate %s` hides the secret', async (line) => {
  expect(await errorOf(line)).toMatch(HIDDEN)
})

test('the error for a variable hides the secret', async () => {
  vi.stubEnv('QUORATE_ENDPOINTS', '"quorate://127.0.0.1:1?token=SECRET"\n')
  expect(await errorOf('get k')).toMatch(HIDDEN)
})

test('the parsers hide the secret themselves, because a value may come from a file of settings', () => {
  for (const parse of [parseAddresses, parseBootstrap, parseEndpoints, parseOrigins])
    expect(() => parse('https://a:1#SECRET')).toThrow(HIDDEN)
})

test.each(['user:ada@example.com', 'https://shop/?page=2', 'order:1#a'])(
  'an error repeats the key %s in full',
  async (key) => {
    expect(await errorOf(key)).toContain(key)
  },
)
