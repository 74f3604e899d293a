// The table of routes (docs/internals/redis-port.md, "Routes").
import { limitNames } from '@quorate/redis-commands'
import { defaultCommandSettings, limits, programLimits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { requestOf } from '../../src/dispatch/execute-command.ts'
import { type PortProgram, prepareCommand, programOf } from '../../src/programs/prepare.ts'
import { type RefusedRoute, routeOf } from '../../src/programs/route.ts'
import { testRuntime } from '../support/test-runtime.ts'

function program(text: string, more: Partial<PortProgram> = {}): PortProgram {
  const commands = text
    .split('; ')
    .map((one) => prepareCommand(requestOf(one.split(' ').map((word) => Buffer.from(word))), 0))
  return {
    ...programOf(commands, { client: { settings: defaultCommandSettings }, runtime: testRuntime }),
    ...more,
  }
}

const words = (count: number): string => Array.from({ length: count }, (_, at) => at).join(' ')
const sets = (count: number): string => Array.from({ length: count }, (_, at) => `set ${at} x`).join('; ')
const multi = { isTransaction: true }
const programs = {
  read: program('hgetall h'),
  write: program('srem s a'),
  pipeline: program('sadd s a; scard s'),
  'MULTI of reads': program('hgetall h; ttl h', multi),
  poll: program('pfadd p a'),
  'script without keys': program('eval return 0'),
  'blocked read': program('llen l', { blocksIfEmpty: true }),
  'blocking pop': program('lpop l', { isAborted: () => false }),
  'write with NOLOOP': program('sadd s a', { reportsVersions: true }),
  'read with NOLOOP': program('scard s', { reportsVersions: true }),
  'read of a long key': program(`scard ${'k'.repeat(limits.shortKeyBytes + 1)}`),
  'write of many members': program(`srem s ${words(21_000)}`),
  'read of many members': program(`hmget h ${words(21_000)}`),
  'write of as many keys as fit': program(sets(programLimits.keys) + '; set 0 again', multi),
  'write of one more key': program(sets(programLimits.keys + 1), multi),
  'write of too many keys for any main thread': program(`mset ${words(2 * programLimits.keys + 2)}`),
}

it.each([
  ['read', 'leader', true, 'bundle', 'it may fit the budget'],
  ['write', 'leader', false, 'bundle', 'it may fit the budget'],
  ['pipeline', 'leader', false, 'bundle', 'it may fit the budget'],
  ['MULTI of reads', 'leader', true, 'bundle', 'it may fit the budget'],
  ['poll', 'probe', true, 'bundle', 'it often changes nothing'],
  ['script without keys', 'port', false, 'nothing', 'it has no slot yet'],
  ['blocked read', 'leader', true, 'nothing', 'it may fit the budget'],
  ['blocking pop', 'leader', false, 'nothing', 'it may fit the budget'],
  ['write with NOLOOP', 'leader', false, 'nothing', 'it may fit the budget'],
  ['read with NOLOOP', 'leader', true, 'bundle', 'it may fit the budget'],
  ['read of a long key', 'leader', true, 'bundle', 'it may fit the budget'],
  ['write of many members', 'worker', false, 'nothing', 'its arguments exceed the budget'],
  ['read of many members', 'leader', true, 'bundle', 'it may fit the budget'],
  ['write of as many keys as fit', 'leader', false, 'bundle', 'it may fit the budget'],
  ['write of one more key', 'worker', false, 'nothing', 'its arguments exceed the budget'],
])('the first route of a %s is: %s', (name, place, isReadOnly, shares, reason) => {
  expect(routeOf(programs[name])).toEqual({ place, isReadOnly, shares, reason })
})

/** Returns the routes of a program whose attempts are all refused, the first ones for these limits. */
function refuse(refused: PortProgram, exceeded: readonly RefusedRoute['limit'][]): RefusedRoute[] {
  const refusals: RefusedRoute[] = []
  for (
    let route = routeOf(refused, refusals);
    route !== null && refusals.length < 9;
    route = routeOf(refused, refusals)
  )
    refusals.push({ ...route, limit: exceeded[refusals.length] ?? null })
  return refusals
}

it.each([
  ['write', ['command_work', 'command_work'], 'leader worker port'],
  ['write', ['command_work', 'script_memory'], 'leader worker fallback port'],
  ['write', ['command_work', 'collection_bytes'], 'leader worker fallback'],
  ['write', ['written_bytes', 'script_memory'], 'leader worker port'],
  ['write', ['pattern_work'], 'leader port'],
  ['read', ['command_work', 'script_memory'], 'leader worker fallback port'],
  ['read', ['read_bytes', 'read_bytes'], 'leader worker port'],
  ['MULTI of reads', ['read_only_work', null, 'reply_bytes'], 'leader port worker'],
  ['MULTI of reads', ['read_only_work', null, 'fetches'], 'leader port worker fallback'],
  [
    'MULTI of reads',
    ['command_work', 'script_memory', 'read_only_work'],
    'leader worker fallback port fallback',
  ],
  ['poll', [null, 'pages'], 'probe leader worker port'],
  ['pipeline', ['command_work'], 'leader'],
  ['script without keys', ['key_listing'], 'port'],
  ['write of many members', ['script_memory'], 'worker fallback'],
  ['write of too many keys for any main thread', ['script_memory'], 'worker'],
])('a %s that is refused for %j tries: %s', (name, exceeded, places) => {
  expect(
    refuse(programs[name], exceeded)
      .map(({ place }) => place)
      .join(' '),
  ).toBe(places)
})

it('the attempts of a read end, and none is sent as a write unless port and worker have refused it', () => {
  const all = [null, ...limitNames]
  const wrong = all
    .flatMap((one) =>
      all.flatMap((two) => all.map((three) => refuse(programs['MULTI of reads'], [one, two, three]))),
    )
    .filter(
      (routes) =>
        routes.length > 5 ||
        routes.some(({ isReadOnly, place }, at) => !isReadOnly && (place !== 'fallback' || at < 3)),
    )
  expect(wrong).toEqual([])
})
