// The cursor's fields say what its commands say, and only the bytes of the section count.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  BadFrameError,
  CommandCursor,
  decodeSection,
  decodeValue,
  encodeSection,
  type Section,
  isCommandSection,
} from '../../src/index.ts'
import { section } from '../support/arbitraries.ts'
import { comparable } from '../support/comparable.ts'
import { generator, mutate } from '../support/mutate.ts'

/** Null if refused. */
function decoded(payload: Uint8Array, offset: number): { section: Section; end: number } | null {
  try {
    return decodeSection(payload, offset)
  } catch (error) {
    if (!(error instanceof BadFrameError)) throw error
    return null
  }
}

/** Null if refused. */
function walked(payload: Uint8Array, offset: number): { section: Section; end: number } | null {
  try {
    const cursor = new CommandCursor()
    cursor.attach(payload)
    cursor.begin(offset)
    const { group, session, ackedUpTo, count } = cursor
    const commands = []
    while (cursor.next()) {
      const command = cursor.command()
      commands.push(command)
      const { op, sequence, notAfter, ttl, keyAt, keyLength, valueAt, valueLength } = cursor
      const ifVersion = cursor.condition.version
      const condition = 'condition' in command ? command.condition : { type: 'always' as const }
      expect(cursor.condition.type).toBe(condition.type)
      const key = payload.slice(keyAt, keyAt + keyLength)
      const value = op === 'set' ? decodeValue(payload.slice(valueAt, valueAt + valueLength)) : 0
      expect(valueLength > 0).toBe(command.op === 'set' || command.op === 'transact')
      expect(comparable(cursor.changes)).toEqual(
        comparable(command.op === 'transact' ? command.changes : null),
      )
      expect(comparable({ op, sequence, notAfter, ttl, ifVersion, key, value })).toEqual(
        comparable({
          op: command.op,
          sequence: command.sequence,
          notAfter: command.notAfter,
          ttl: 'ttl' in command ? command.ttl : 0,
          ifVersion: condition.type === 'ifVersion' ? condition.version : 0,
          key: command.key.slice(),
          value: command.op === 'set' ? command.value : 0,
        }),
      )
    }
    expect(commands.length).toBe(count)
    return { section: { kind: 'commands', group, session, ackedUpTo, commands }, end: cursor.end }
  } catch (error) {
    if (!(error instanceof BadFrameError)) throw error
    return null
  }
}

test('the command cursor agrees with the section decoder at any offset, for both valid and damaged sections', async () => {
  let [taken, refused] = [0, 0]
  await fc.assert(
    fc.property(section, fc.nat(5), fc.integer(), fc.boolean(), (original, before, seed, isDamaged) => {
      const valid = encodeSection(original)
      const bytes = isDamaged ? mutate(valid, generator(seed)) : valid
      // The payload lies in a larger buffer, with other bytes before and behind.
      const buffer = new Uint8Array(before + bytes.length + 11).fill(0x33)
      buffer.set(bytes, before + 3)
      const payload = buffer.subarray(3)
      if (!isCommandSection(payload, before)) return
      const expected = decoded(payload, before)
      expect(comparable(walked(payload, before))).toEqual(comparable(expected))
      expect(comparable(walked(valid, 0)?.section ?? null)).toEqual(
        comparable(original.kind === 'commands' ? original : null),
      )
      // The payload ends with its last byte.
      const cut = payload.subarray(0, before + bytes.length)
      expect(comparable(walked(cut, before))).toEqual(comparable(decoded(cut, before)))
      if (expected === null) refused += 1
      else taken += 1
    }),
    { numRuns: 3_000 },
  )
  expect(Math.min(taken, refused)).toBeGreaterThan(100)
})
