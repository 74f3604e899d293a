// A client with a token keeps its sessions, whichever node leads: each node sees the grant of a session before the first write in it.
import { encodeServerFrame, type QuorateError, type SessionId } from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { describe, expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster, type FakeCluster } from '../support/fake-cluster.ts'

/** Lets the nodes ask for grants as real ones do, and returns the names of the sessions that were refused for want of one. */
function requireGrants(cluster: FakeCluster): string[] {
  const known = new Map<Connection, Set<string>>()
  const missing: string[] = []
  const note = (connection: Connection, { group, version }: SessionId): void => {
    known.set(connection, (known.get(connection) ?? new Set()).add(`${group}/${version}`))
  }
  const sealOf = ({ version }: SessionId): string => version.toString(16).padStart(32, '0')
  cluster.onClaims = (connection, grants) => {
    for (const { session, seal } of grants) if (seal === sealOf(session)) note(connection, session)
  }
  cluster.script = (received, node, connection) => {
    if (received.type !== 'write') return 'serve'
    const { group, section } = received
    const { leader, lastVersion } = cluster.group(group)
    if (section.kind === 'openSession' && leader === node.address && section.notAfter >= cluster.logTime()) {
      const session = { group, version: lastVersion + 1 }
      note(connection, session)
      connection.send(encodeServerFrame({ type: 'grants', grants: [{ session, seal: sealOf(session) }] }))
    }
    if (section.kind !== 'commands') return 'serve'
    const name = `${section.session.group}/${section.session.version}`
    if (known.get(connection)?.has(name) === true) return 'serve'
    missing.push(name)
    return { type: 'refused', code: 'SESSION_EXPIRED', leader: null }
  }
  return missing
}

test('the client sends the grant of a session before its first write on each connection, old or new', async () => {
  const cluster = await createFakeCluster({ shards: 2 })
  const missing = requireGrants(cluster)
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const write = (): Promise<unknown> =>
    time.until(Promise.all(['a', 'b', 'c', 'd'].map((key) => cache.incr(key))))
  await write()
  // Round and round: the client has connections to all nodes by then, and loses them on the way.
  for (let at = 1; at < 8; at += 1) {
    for (const group of cluster.groups.values()) group.leader = cluster.node((at + group.group) % 3).address
    if (at > 4) for (const connection of cluster.node(at % 3).connections) connection.close()
    await write()
  }
  expect(missing).toEqual([])
  expect([...cluster.groups.values()].map(({ sessions }) => sessions.size)).toEqual([1, 1])
  expect(await time.until(cache.get('a'))).toBe(8)
  await time.until(cache.close())
})

test('the client presents a grant that arrives after its session was opened, and keeps that session', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await time.until(cache.set('a', 1))
  const [version] = [...cluster.group(1).sessions.keys()]
  const grant = { session: { group: 1, version: Number(version?.split(/\D/).at(-1)) }, seal: 'a'.repeat(32) }
  const shown: unknown[] = []
  cluster.onClaims = (_, grants) => void shown.push(...grants)
  cluster.send(cluster.node(0), { type: 'grants', grants: [grant] })
  await time.run(10)
  cluster.group(1).leader = cluster.node(1).address
  await time.until(cache.set('a', 2))
  expect(shown.length).toBeGreaterThan(0)
  expect(new Set(shown.map((one) => JSON.stringify(one)))).toEqual(new Set([JSON.stringify(grant)]))
  expect(cluster.group(1).sessions.size).toBe(1)
})

describe('authentication failures', () => {
  const outcomeOf = (ended: Promise<unknown>): Promise<string> =>
    ended.then(
      () => 'done',
      ({ code, outcome }: QuorateError) => `${code} ${outcome}`,
    )

  test('a client gives up early if all nodes answer NOT_ALLOWED, but not if only one node does', async () => {
    const cluster = await createFakeCluster({ shards: 1 })
    const { time, runtime } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 10_000 }))
    await time.until(cache.set('a', 1))
    const cut = (): void => {
      for (const { connections } of cluster.nodes) for (const connection of connections) connection.close()
    }
    cluster.greet = ({ name }) => (name === 'n3' ? 'NOT_ALLOWED' : 'down')
    cut()
    const [write, other] = [
      outcomeOf(cache.set('a', 2)),
      outcomeOf(connect(cluster.addresses, { runtime, timeout: 10_000 })),
    ]
    await time.run(3_000)
    cluster.greet = ({ name }) => (name === 'n3' ? 'NOT_ALLOWED' : 'welcome')
    expect(await time.until(Promise.all([write, other]))).toEqual(['done', 'done'])
    cluster.greet = () => 'NOT_ALLOWED'
    cut()
    await time.run(10)
    const before = time.nowMs
    expect(await time.until(outcomeOf(cache.set('a', 3)))).toBe('NOT_ALLOWED not-done')
    expect(await time.until(outcomeOf(connect(cluster.addresses, { runtime, timeout: 10_000 })))).toBe(
      'NOT_ALLOWED not-done',
    )
    expect(time.nowMs - before).toBeLessThan(6_000)
    await time.until(cache.close())
  })
})
