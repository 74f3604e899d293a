import { LEVEL, BASE_LEVEL, peerFrameTypes } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { LevelChecker, LONG_KEY_SUFFIX } from '../../../src/shared/check/levels.ts'

const longKey = Buffer.from(`key${LONG_KEY_SUFFIX}`)
const plan = Buffer.from('{"level":13}')
const heartbeat = Uint8Array.of(peerFrameTypes.heartbeat)
const append = Buffer.concat([Uint8Array.of(peerFrameTypes.messages), longKey])
const formats = new Map([
  ['n1', 8],
  ['n2', 7],
])

it.each<[string, (checker: LevelChecker) => void, RegExp | null]>([
  ['a long key in the new format', (one) => one.synced('n1', longKey, 8), null],
  ['a long key in the old format', (one) => one.synced('n1', longKey, 7), /logged a long key/],
  ['a format above the planned level', (one) => one.synced('n1', plan, 9), /no log has a plan/],
  ['an older release on short keys', (one) => one.opened('n3', BASE_LEVEL, () => [plan], formats), null],
  [
    'an older release on a long key',
    (one) => one.opened('n3', BASE_LEVEL, () => [longKey], formats),
    /opened/,
  ],
  [
    'a heartbeat of a node that has not heard of the raise',
    (one) => one.frameArrived('n2', 'old', heartbeat),
    null,
  ],
  [
    'a heartbeat of a node with the new format',
    (one) => one.frameArrived('n1', 'old', heartbeat),
    /sent a frame/,
  ],
  ['a long key for an older release', (one) => one.frameArrived('n2', 'old', append), /sent a long key/],
  [
    'a long key for a node that was upgraded again',
    (one) => {
      one.opened('old', LEVEL, () => [], formats)
      one.frameArrived('n1', 'old', append)
    },
    null,
  ],
])('the checker of levels judges %s', (_, act, expected) => {
  const checker = new LevelChecker()
  checker.synced('n1', plan, 7)
  checker.opened('old', BASE_LEVEL, () => [], formats)
  act(checker)
  expect(checker.violations.map(({ message }) => message).join()).toMatch(expected ?? /^$/)
})
