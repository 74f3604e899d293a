// The rules by which clients are let in, what a token allows, and how much of it is written down.
import { type PlanRecord, planRecord } from '@quorate/cluster'
import {
  type Command,
  emptyPlan,
  encodeSection,
  ownerKey,
  serializePlan,
  type SessionGrant,
  tokenHash,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { AccessControl, type AccessOptions } from '../../src/access/access.ts'
import { AuditLog } from '../../src/access/audit.ts'
import { type Caller, mayPropose, mayRead, mayReadPrefix, mayWrite } from '../../src/access/caller.ts'
import { RedisPorts } from '../../src/lifecycle/redis-ports.ts'
import { admitWrite } from '../../src/server/native/admit-write.ts'
import { SessionOwnership } from '../../src/server/native/session-ownership.ts'
import type { NodeEvent } from '../../src/index.ts'
import { mayList, mayPublish, mayReceive } from '../../src/access/channel-rights.ts'

const here = '127.0.0.1:5000'
const elsewhere = '10.0.0.9:5000'

function accessWith(options: Partial<AccessOptions>, tokens: readonly string[] | null = []): AccessControl {
  const plan = (): PlanRecord =>
    tokens === null
      ? planRecord(0, serializePlan(emptyPlan))
      : planRecord(
          1,
          serializePlan({
            ...emptyPlan,
            tokens: tokens.map((secret) => ({
              name: secret,
              hash: tokenHash(secret),
              rights: ['read'],
              prefixes: [],
            })),
          }),
        )
  return new AccessControl({ isRequired: true, adminToken: null, allowAdmin: false, ...options }, plan)
}

const rightsOf = (access: AccessControl, remote: string, token?: string): string => {
  const found = access.callerOf({ remote, token })
  return 'code' in found ? found.code : [...found.rights].join()
}

describe('without --tokens', () => {
  it("without --tokens, every caller may read and write, and callers on the node's machine may also administer", () => {
    const open = accessWith({ isRequired: false }, ['key'])
    expect(rightsOf(open, here)).toBe('read,write,admin')
    expect(rightsOf(open, elsewhere)).toBe('read,write')
    expect(open.callerOf({ remote: elsewhere, listensAt: '10.0.0.9' })).toEqual(
      open.callerOf({ remote: here }),
    )
    expect(rightsOf(accessWith({ isRequired: false, allowAdmin: true }), elsewhere)).toBe('read,write,admin')
  })

  const secret = Buffer.alloc(32, 251).toString('base64url')

  it('without --tokens, a revoked token is refused, even if it was the last one', () => {
    expect(rightsOf(accessWith({ isRequired: false }, [secret]), here, secret)).toBe('read')
    const revoked = accessWith({ isRequired: false }, [])
    expect(rightsOf(revoked, here, secret)).toBe('NOT_ALLOWED')
    expect(revoked.admits(secret, 'write', { record: () => undefined })).toBe(false)
    expect(revoked.readablePrefixes(secret)).toEqual([])
  })

  it('without --tokens, a node that has no plan yet asks the holder of a token to try again', () => {
    expect(rightsOf(accessWith({ isRequired: false }, null), here, secret)).toBe('NO_LEADER')
  })

  it.each(['', 'hunter2', 'ab'.repeat(32), Buffer.alloc(32, 251).toString('base64'), `${secret}A`])(
    'without --tokens, the password "%s" is ignored, because it does not have the form of a token',
    (password) => {
      expect(rightsOf(accessWith({ isRequired: false }), elsewhere, password)).toBe('read,write')
    },
  )
})

describe('with --tokens', () => {
  it("with --tokens, a caller's rights depend only on its token, never on its address", () => {
    const access = accessWith({ adminToken: 'first', allowAdmin: true }, ['key'])
    expect(rightsOf(access, here)).toBe('NOT_ALLOWED')
    expect(rightsOf(access, here, 'other')).toBe('NOT_ALLOWED')
    expect(rightsOf(access, elsewhere, 'key')).toBe('read')
    expect(rightsOf(access, elsewhere, 'first')).toBe('admin')
  })

  it('a node that has no plan yet answers NO_LEADER instead of rejecting a token', () => {
    expect(rightsOf(accessWith({}, null), here, 'key')).toBe('NO_LEADER')
  })
})

it('a Redis port refuses a token only if tokens are required and a confirmed plan lacks it', () => {
  const required = { isRequired: true, adminToken: null, allowAdmin: false }
  const nodes = {
    'knows the token': accessWith({}, ['key']),
    'has it as its admin-token': accessWith({ adminToken: 'key' }),
    'requires no token': accessWith({ isRequired: false }),
    'has no plan': accessWith({}, null),
    'has restarted with an old plan': new AccessControl(
      required,
      () => planRecord(1, serializePlan(emptyPlan)),
      () => false,
    ),
    'knows other tokens': accessWith({}, ['other']),
  }
  const refusing = Object.entries(nodes).filter(
    ([, access]) => new RedisPorts(access).link.refusalOf('key') !== null,
  )
  expect(refusing.map(([name]) => name)).toEqual(['knows other tokens'])
})

it('only a known token with the right admin and no prefix is an admin at the Redis port', () => {
  const tokens = (
    [
      { name: 'admin', rights: ['admin'], prefixes: [] },
      { name: 'tenant', rights: ['read', 'write', 'admin'], prefixes: ['a:'] },
      { name: 'app', rights: ['read', 'write'], prefixes: [] },
    ] as const
  ).map((token) => ({ ...token, hash: tokenHash(token.name) }))
  const plan = planRecord(1, serializePlan({ ...emptyPlan, tokens }))
  for (const isRequired of [true, false]) {
    const { link } = new RedisPorts(
      new AccessControl({ isRequired, adminToken: null, allowAdmin: true }, () => plan),
    )
    expect(['admin', 'tenant', 'app', 'unknown'].filter((token) => link.isAdmin(token))).toEqual(['admin'])
  }
})

it('a caller may write or read several keys only if its prefixes cover every key', async () => {
  const key = fc.stringMatching(/^[ab]{1,3}$/)
  await fc.assert(
    fc.property(
      fc.array(key, { minLength: 1, maxLength: 4 }),
      fc.array(key, { maxLength: 2 }),
      (keys, prefixes) => {
        const caller: Caller = {
          name: 'one',
          signingKey: null,
          rights: new Set(['read', 'write']),
          prefixes: prefixes.length === 0 ? null : prefixes.map((prefix) => Buffer.from(prefix)),
        }
        const commands = keys.map((one, at): Command => ({
          sequence: at + 1,
          notAfter: 1,
          key: Buffer.from(one),
          op: 'del',
          condition: { type: 'always' },
        }))
        const session = { group: 1, version: 1 }
        const section = encodeSection({ kind: 'commands', group: 1, session, ackedUpTo: 0, commands })
        const expected =
          prefixes.length === 0 || keys.every((one) => prefixes.some((prefix) => one.startsWith(prefix)))
        expect(mayPropose(caller, section)).toBe(expected)
        expect(
          mayRead(
            caller,
            keys.map((one) => Buffer.from(one)),
          ),
        ).toBe(expected)
      },
    ),
  )
})

it('a transaction needs the right to write each of its keys', () => {
  const caller: Caller = {
    name: 'one',
    signingKey: null,
    rights: new Set(['write']),
    prefixes: [Buffer.from('{t}a')],
  }
  const mayChange = (...names: readonly string[]): boolean => {
    const changes = names.map((name) => ({
      op: 'del' as const,
      key: Buffer.from(name),
      condition: { type: 'always' as const },
    }))
    const key = changes[0]?.key ?? Buffer.from('')
    const commands = [{ op: 'transact' as const, sequence: 1, notAfter: 9, key, changes }]
    const session = { group: 1, version: 1 }
    return mayPropose(caller, encodeSection({ kind: 'commands', group: 1, session, ackedUpTo: 0, commands }))
  }
  expect([mayChange('{t}a', '{t}ab'), mayChange('{t}a', '{t}b')]).toEqual([true, false])
})

describe('companion keys', () => {
  const callerWith = (prefix: string): Caller => ({
    name: 'one',
    signingKey: null,
    rights: new Set(['read', 'write']),
    prefixes: [Buffer.from(prefix)],
  })

  it.each([
    ['session:', 'ended/session:1', true],
    ['session:', 'ended/admin:1', false],
    ['app:', '\0fill:app:1', true],
    ['app:', '\0fill:other:1', false],
    ['app:', '\0db3\0app:1', true],
    ['app:', '\0db3\0other:1', false],
    ['session:', '\0db16\0{16}ended/session:1', true],
    ['session:', '\0db16\0{16}ended/admin:1', false],
    ['keyv:users:', '\0db16\0{16}keyv/generation/users', true],
    ['keyv:users:', '\0db16\0{16}keyv/generation/users2', false],
    ['keyv:', 'keyv/generation/', true],
    ['keyv:users:', 'keyv/generation/users', true],
    ['keyv:users:', 'keyv/apart/5/users/1', true],
    ['keyv:users:', 'keyv/generation/users2', false],
    ['keyv:users:', 'keyv/generation/', false],
    ['keyv:users:', 'keyv/apart/0//users:1', false],
    // Deleting the generation would clear the entries of other users.
    ['keyv:users:1', 'keyv/generation/users', false],
  ])('the access of a token with the prefix %j to the key %j is %s', (prefix, name, expected) => {
    const [caller, key] = [callerWith(prefix), Buffer.from(name)]
    expect([mayRead(caller, [key]), mayWrite(caller, key)]).toEqual([expected, expected])
  })

  it('a token for a prefix may not scan or watch the companion keys of other prefixes', () => {
    const may = (prefix: string): boolean => mayReadPrefix(callerWith('keyv:users:'), Buffer.from(prefix))
    expect(['\0db3\0keyv:users:', 'keyv/apart/5/users/'].map(may)).toEqual([true, true])
    expect(['\0db3\0', 'ended/', 'keyv/apart/5/users', 'keyv/generation/users'].filter(may)).toEqual([])
  })

  it("a token's prefix gives no access to channels that are named like companion keys", () => {
    const [caller, channel] = [callerWith('app:'), Buffer.from('ended/app:1')]
    const message = { kind: 'channel', channel, payload: channel, key: null } as const
    expect([
      mayPublish(caller, channel),
      mayReceive(caller, message),
      mayList(caller, channel),
    ]).not.toContain(true)
  })
})

it('the audit log rate-limits repeated refusals, and counts the refusals that it leaves out', () => {
  let now = 0
  const events: NodeEvent[] = []
  const audit = new AuditLog(
    () => now,
    (event) => events.push(event),
  )
  const refuse = (): void => audit.logRefusal({ code: 'right_refused', by: 'one', from: here, right: 'read' })
  for (let at = 0; at < 1_000; at += 1) refuse()
  expect(events).toHaveLength(100)
  now += 1_000
  for (let at = 0; at < 1_000; at += 1) refuse()
  expect(events).toHaveLength(110)
  expect(events[100]).toMatchObject({ leftOut: 900 })
})

describe('session grants', () => {
  const callerWith = (secret: string | undefined, sessionSecret = 'nodes know it'): Caller => {
    const tokens = ['one', 'two'].map((name) => ({
      name,
      hash: tokenHash(name),
      rights: ['write' as const],
      prefixes: [],
    }))
    const plan = planRecord(1, serializePlan({ ...emptyPlan, tokens, sessionSecret }))
    const access = new AccessControl({ isRequired: false, adminToken: null, allowAdmin: false }, () => plan)
    const found = access.callerOf({ remote: here, token: secret })
    if ('code' in found) throw new Error(found.message)
    return found
  }
  const [one, two, nobody] = [callerWith('one'), callerWith('two'), callerWith(undefined)]
  const session = { group: 1, version: 7 }
  const granted = (caller: Caller): readonly SessionGrant[] => {
    const node = new SessionOwnership()
    node.opened(session, caller)
    expect(node.mayUse(session, caller)).toBe(true)
    return [...node.takeGrants()].flat()
  }
  const mayUse = (caller: Caller, grants: readonly SessionGrant[], used = session): boolean => {
    const other = new SessionOwnership()
    other.claim(grants)
    // Once it was believed it is not looked at again, and the answer is the same.
    const [first, again] = [other.mayUse(used, caller), other.mayUse(used, caller)]
    expect(again).toBe(first)
    return first
  }

  it('a connection remembers at most 10,000 sessions, also if other nodes have opened them', () => {
    const node = new SessionOwnership()
    for (let version = 1; version <= 10_000; version += 1) node.opened({ group: 2, version }, nobody)
    node.claim(granted(one))
    expect(node.mayUse(session, one)).toBe(true)
    expect([1, 2].map((version) => node.mayUse({ group: 2, version }, one))).toEqual([false, true])
  })

  it('another node accepts a session only with the grant for the token that opened it', () => {
    const grants = granted(one)
    expect(grants).toHaveLength(1)
    expect(mayUse(one, grants)).toBe(true)
    expect(mayUse(one, [])).toBe(false)
    expect(mayUse(two, grants)).toBe(false)
    expect(mayUse(two, granted(two), { group: 1, version: 8 })).toBe(false)
    expect(
      mayUse(
        one,
        grants.map((grant) => ({ ...grant, session: { group: 2, version: 7 } })),
        { group: 2, version: 7 },
      ),
    ).toBe(false)
    expect(mayUse(callerWith('one', 'of another cluster'), grants)).toBe(false)
  })

  it('a session that was opened without a token gets one grant when its connection authenticates', () => {
    const node = new SessionOwnership()
    node.opened(session, nobody)
    expect([...node.takeGrants()]).toEqual([])
    for (const _ of [1, 2]) node.authenticated(one)
    const grants = [...node.takeGrants()].flat()
    expect(grants).toHaveLength(1)
    expect(mayUse(one, grants)).toBe(true)
  })

  it('a session needs no grant if no tokens are in use', () => {
    expect(granted(nobody)).toEqual([])
    expect(mayUse(nobody, [])).toBe(true)
  })

  it('grants are sent in frames of at most 1,000, and the oldest sessions beyond 10,000 are forgotten', () => {
    const node = new SessionOwnership()
    const sessions = Array.from({ length: 10_001 }, (_, at) => ({ group: 1, version: at + 1 }))
    for (const each of sessions) node.opened(each, one)
    const frames = [...node.takeGrants()]
    expect(frames.map(({ length }) => length)).toEqual([...Array.from({ length: 10 }, () => 1_000), 1])
    expect(sessions.filter((each) => !node.mayUse(each, one))).toEqual([{ group: 1, version: 1 }])
  })
})

it('only a token that may restore a backup can write the owner record of a collection', () => {
  const key = ownerKey(0, new Uint8Array(8))
  const changes = [{ op: 'del', key, condition: { type: 'ifAbsent' } }] as const
  const sectionOf = (command: Command): Uint8Array =>
    encodeSection({
      kind: 'commands',
      group: 1,
      session: { group: 1, version: 1 },
      ackedUpTo: 0,
      commands: [command],
    })
  const section = sectionOf({ op: 'transact', key, changes, sequence: 1, notAfter: 1 })
  const operator: Caller = {
    name: 'ops',
    signingKey: null,
    rights: new Set(['admin', 'write']),
    prefixes: null,
  }
  const callers: Caller[] = [
    operator,
    { ...operator, rights: new Set(['write']) },
    { ...operator, prefixes: [Uint8Array.of(0)] },
  ]
  const admit = (bytes: Uint8Array): string[] =>
    callers.map((caller) => admitWrite(bytes, { group: 1, caller, leaderTime: null }).type)
  expect(admit(section)).toEqual(['admitted', 'denied', 'denied'])
  // A plain command could not check the owner record, so nobody may send one.
  expect(admit(sectionOf({ ...changes[0], sequence: 1, notAfter: 1 }))).toEqual([
    'denied',
    'denied',
    'denied',
  ])
})
