// The class that Redis commands give an entry (docs/internals/eviction.md, "Classes").
import { expect, it } from 'vitest'
import { MemoryHost } from './memory-host.ts'

const KEY = '{a}'
const script = (body: string): string[] => ['eval', body, '1', KEY]
const claim = ['set', KEY, 'x'.repeat(200), 'nx', 'px', '100']

function classAfter(commands: readonly string[][]): string {
  const host = new MemoryHost()
  for (const command of commands) expect(String(host.send(...command))).not.toMatch(/^-[A-Z]/)
  const entry = host.entries.get(KEY)
  return entry === undefined ? 'missing' : (entry.entryClass ?? 'plain')
}

const kept: Record<string, string[][]> = {
  'SET with NX': [claim],
  'a claim after RENAME': [
    ['setnx', '{a}old', 'owner'],
    ['rename', '{a}old', KEY],
  ],
  SETNX: [['setnx', KEY, 'owner']],
  HSETNX: [
    ['hsetnx', KEY, 'owner', '1'],
    ['pexpire', KEY, '100'],
  ],
  "a script's lock that holds a number": [script("redis.call('set', KEYS[1], 4711, 'px', 100)")],
  "a script's lock that is a hash": [
    script("redis.call('hincrby', KEYS[1], 'owner', 1) redis.call('pexpire', KEYS[1], 100)"),
  ],
  "a script's semaphore": [
    script("redis.call('zadd', KEYS[1], 1, 'owner') redis.call('pexpire', KEYS[1], 100)"),
  ],
  'a semaphore that a plain command has changed': [
    script("redis.call('zadd', KEYS[1], 1, 'a', 2, 'b')"),
    ['zrem', KEY, 'a'],
  ],
  'a counter from NX, after INCR': [
    ['set', KEY, '0', 'nx', 'px', '100'],
    ['incr', KEY],
  ],
  'a claim that SET with XX has renewed': [claim, ['set', KEY, 'owner', 'xx', 'px', '100']],
}

const plain: Record<string, string[][]> = {
  'a plain key that RENAME has put over a claim': [claim, ['set', '{a}new', 'x'], ['rename', '{a}new', KEY]],
  'a plain SET': [['set', KEY, 'x']],
  'a plain SET over a claim': [claim, ['set', KEY, 'x']],
  'a SET with NX that has lost': [['set', KEY, 'x'], claim],
  'a cached page from SET with NX': [['set', KEY, 'x'.repeat(2_000), 'nx']],
  'a copy with an absolute deadline': [['set', KEY, 'x'.repeat(200), 'nx', 'pxat', '2000000']],
  'a copy by MSETNX': [['msetnx', KEY, 'x']],
  "a script's cached page": [script("redis.call('set', KEYS[1], string.rep('x', 2000))")],
  "a script's collection with pages": [
    script("for n = 1, 500 do redis.call('rpush', KEYS[1], 'member ' .. n) end"),
  ],
  'a claim that has grown': [claim, ['append', KEY, 'x'.repeat(2_000)]],
}

it.each(Object.entries(kept))('%s is kept', (_, commands) => {
  expect(classAfter(commands)).toBe('kept')
})

it.each(Object.entries(plain))('%s is plain', (_, commands) => {
  expect(classAfter(commands)).toBe('plain')
})

it('a command after a script in the same program writes a plain entry', () => {
  const host = new MemoryHost()
  const { effects } = host.run([script("redis.call('set', KEYS[1], 1)"), ['set', '{a}other', '1']])
  expect(effects).toMatchObject([{ entryClass: 'kept' }, { entryClass: undefined }])
})

it('a loaded entry becomes plain when a command changes its value, but not its deadline', () => {
  const host = new MemoryHost()
  const value = { type: 'integer', integer: 1 } as const
  host.entries.set(KEY, { value, version: 1, expiresAt: 0, pinned: false, entryClass: 'loaded' })
  const classes = [
    ['pexpire', KEY, '100'],
    ['incr', KEY],
  ].map((command) => {
    host.send(...command)
    return host.entries.get(KEY)?.entryClass
  })
  expect(classes).toEqual(['loaded', undefined])
})

it('INCR marks its effect', () => {
  const { effects } = new MemoryHost().run([['incr', KEY]])
  expect(effects.map((effect) => 'isCounted' in effect)).toEqual([true])
})
