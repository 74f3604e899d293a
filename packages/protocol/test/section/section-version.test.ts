// Which sections have version 2, and so tell a follower their level.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  type Command,
  encodeSection,
  ENTRY_CLASSES_LEVEL,
  levelOfPayload,
  needsClassesLevel,
  validateSection,
} from '../../src/index.ts'
import { section as anySection } from '../support/arbitraries.ts'

const session = { group: 1, version: 1 }
const name = { key: Uint8Array.of(1), sequence: 1, notAfter: 1 }
const set = {
  op: 'set',
  ...name,
  value: { type: 'integer', integer: 1 },
  condition: { type: 'always' },
  ttl: 0,
} as const
const replace = (options: object): Command => ({
  op: 'transact',
  ...name,
  changes: [{ ...set, keeps: true, ...options }],
})
const encoded = (command: Command): Uint8Array =>
  encodeSection({ kind: 'commands', group: 1, session, ackedUpTo: 0, commands: [command] })

const needLevel: Record<string, Command> = {
  'an incr that pins': { op: 'incr', ...name, by: 1, evict: false },
  'a limit that pins': { op: 'limit', ...name, max: 1, windowMs: 1, cost: 1, evict: false },
  'a del of a loaded entry': { op: 'del', ...name, condition: set.condition, ifLoaded: true },
  'a replace that pins': replace({ evict: false }),
  'a replace with a ttl': replace({ ttl: 5 }),
  'a change that keeps only the deadline': replace({ keeps: 'deadline' }),
  'a change that keeps only the pin': replace({ keeps: 'pin' }),
  ...Object.fromEntries(
    ['set', 'del', 'persist', 'check'].map((op) => [`a ${op} with asRead`, replace({ op, asRead: true })]),
  ),
  'a touch with asRead': replace({ op: 'touch', ttl: 5, keeps: undefined, asRead: true }),
}
const haveClass: Record<string, Command> = {
  'a set with a class': { ...set, entryClass: 'loaded' },
  'a touch with a class': { op: 'touch', ...name, condition: set.condition, ttl: 5, entryClass: 'kept' },
  'a replace with a class': replace({ entryClass: 'kept' }),
}

it.each(Object.entries({ ...needLevel, ...haveClass }))('%s is valid only in version 2', (_, command) => {
  const bytes = encoded(command)
  expect(validateSection(bytes, { origin: 'client' }).kind).toBe('commands')
  expect(levelOfPayload(bytes, ENTRY_CLASSES_LEVEL - 1)).toBe(ENTRY_CLASSES_LEVEL)
  bytes[1] = 1
  expect(() => validateSection(bytes, { origin: 'client' })).toThrow(/unknown flag|unknown op|with keeps/)
})

it('only a change that may keep a pin counts against the quota of pinned entries', () => {
  const headers = [undefined, 'deadline', 'pin', true].map((keeps) =>
    validateSection(encoded(replace({ keeps })), { origin: 'client' }),
  )
  expect(headers.map(({ keeps }) => keeps)).toEqual([false, false, true, true])
})

it('a section has the lowest version that holds its commands, and a follower sees the level of that version', async () => {
  await fc.assert(
    fc.property(anySection, (section) => {
      const needsLevel = section.kind === 'commands' && section.commands.some(needsClassesLevel)
      const isNewer = needsLevel || /"entryClass"|"predecessor"/.test(JSON.stringify(section))
      const version = JSON.stringify(section).includes('"visibleOnly"') ? 3 : isNewer ? 2 : 1
      const bytes = encodeSection(section)
      const aboveFirst = Math.max(0, levelOfPayload(bytes) - ENTRY_CLASSES_LEVEL + 1)
      // The kind of the record of `noeviction` shows its level.
      expect([bytes[1], aboveFirst]).toEqual([version, section.kind === 'noeviction' ? 2 : version - 1])
    }),
  )
})
