// `cache.admin` against nodes that answer, refuse, are silent or old.
import type { ClusterView, MoveView, Operation, OperationRefusal, RawClient } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { requireEmptyDatabases } from '../../src/admin/empty-databases.ts'
import { QuorateError } from '../../src/index.ts'
import type { FakeNode } from '../support/fake-cluster.ts'
import { type Scripted, createScripted, ending } from '../support/scripted.ts'

const emptyView: ClusterView = {
  basis: 'b1',
  decidedBy: 'n1',
  copies: 3,
  paused: false,
  movesAtOnce: 4,
  bytesPerSecond: 0,
  replaceAfterMs: 0,
  nodes: [],
  underWay: [],
  next: [],
  possible: [],
  waits: null,
}
const move: MoveView = { group: 1, nodes: ['n1'], coming: [], going: ['n2'], why: 'drain' }
const refusal = (code: OperationRefusal) => ({ ok: false, code, message: `told ${code}` }) as const
const answered = { ok: true, view: emptyView } as const

type ScriptedResponse = ReturnType<Scripted['cluster']['operate']>

/** Answers every view, and changes as told: before each change the client asks for a view. */
const toChanges =
  (say: () => ScriptedResponse) =>
  ({ do: what }: Operation): ScriptedResponse =>
    what === 'view' ? answered : say()

/** Connects to three nodes that answer as `say` decides. Notes what they are asked. */
async function createAdmin(say: (operation: Operation, node: FakeNode) => ScriptedResponse) {
  const { cluster, cache } = await createScripted()
  const received: { readonly node: string; readonly operation: Operation }[] = []
  cluster.operate = (operation, node) => {
    received.push({ node: node.name, operation })
    return say(operation, node)
  }
  const changes = () => received.filter(({ operation }) => operation.do !== 'view')
  return {
    cluster,
    cache,
    admin: cache.admin,
    received,
    changes,
    until: cluster.time.until.bind(cluster.time),
  }
}

test('each admin method sends its operation, and resolves with the returned view', async () => {
  const { admin, received, cache, changes, until } = await createAdmin(({ do: what }) =>
    what === 'transfer' ? '{"ok":true,"view":null}' : answered,
  )
  const calls = [
    () => admin.view(),
    () => admin.plan(),
    () => admin.plan({ copies: 5 }),
    () => admin.apply({ movesAtOnce: 2 }, { basis: 'b1' }),
    () => admin.drain('n3'),
    () => admin.undrain('n3'),
    () => admin.removeNode('n3'),
    () => admin.label('n3', { zone: 'a', rack: null }),
    () => admin.setCopies(5),
    () => admin.pause(),
    () => admin.resume(),
    () => admin.cancel(),
  ]
  for (const call of calls) expect(await until(call())).toEqual(emptyView)
  await until(admin.transferLeader(3))
  await until(admin.transferLeader(3, 'n2'))
  const change = (what: object) => ({ do: 'change', change: what })
  expect(received.slice(0, 3).map(({ operation }) => operation)).toEqual([
    { do: 'view', onlyLooks: true },
    { do: 'view', change: {}, onlyLooks: true },
    { do: 'view', change: { copies: 5 }, onlyLooks: true },
  ])
  expect(changes().map(({ operation }) => operation)).toEqual([
    { ...change({ movesAtOnce: 2 }), basis: 'b1' },
    change({ drain: ['n3'] }),
    change({ undrain: ['n3'] }),
    { do: 'remove', node: 'n3' },
    change({ labels: { n3: { zone: 'a', rack: null } } }),
    change({ copies: 5 }),
    change({ paused: true }),
    change({ paused: false }),
    change({ moves: [] }),
    { do: 'transfer', group: 3 },
    { do: 'transfer', group: 3, to: 'n2' },
  ])
  await until(cache.close())
})

test('a refused admin change throws a QuorateError with its code and message, and a final refusal is not retried', async () => {
  let code: OperationRefusal = 'UNSAFE'
  const { admin, cache, changes, until } = await createAdmin(toChanges(() => refusal(code)))
  const codes = {
    BAD_REQUEST: 'ARGUMENT_INVALID',
    UNKNOWN_NODE: 'UNKNOWN_NODE',
    UNKNOWN_SHARD: 'UNKNOWN_SHARD',
    STALE: 'STALE',
    UNSAFE: 'UNSAFE',
    MIXED_VERSIONS: 'MIXED_VERSIONS',
    NEWER_THAN_THIS: 'UNSAFE',
  } as const
  for (const [reported, expected] of Object.entries(codes)) {
    code = reported as OperationRefusal
    const error = await until(admin.drain('n3').catch((thrown: unknown) => thrown))
    expect(error).toBeInstanceOf(QuorateError)
    expect(error).toMatchObject({ code: expected, outcome: 'not-done', message: `told ${reported}` })
  }
  expect(changes()).toHaveLength(Object.keys(codes).length)
  await until(cache.close())
})

test('an admin change waits until its deadline while the meta group has no leader', async () => {
  let refusals = 5
  const { admin, cache, until } = await createAdmin(() => (refusals-- > 0 ? refusal('NO_LEADER') : answered))
  expect(await until(admin.drain('n3'))).toEqual(emptyView)
  refusals = Number.POSITIVE_INFINITY
  expect(await until(ending(admin.drain('n3', { timeout: 1_000 })))).toEqual({
    code: 'NO_LEADER',
    outcome: 'not-done',
  })
  await until(cache.close())
})

test('an admin change whose answer is lost ends as unknown and is not retried, but a view is retried', async () => {
  for (const lost of ['cut', 'silent', 'no json', refusal('UNKNOWN')] as const) {
    const response: ScriptedResponse[] = [lost]
    const { admin, cache, changes, until } = await createAdmin(toChanges(() => response.shift() ?? answered))
    expect(await until(ending(admin.drain('n3', { timeout: 900 })))).toMatchObject({ outcome: 'unknown' })
    expect(changes()).toHaveLength(1)
    await until(cache.close())
    const views: ScriptedResponse[] = [lost, lost]
    const other = await createAdmin(() => views.shift() ?? answered)
    expect(await other.until(other.admin.view())).toEqual(emptyView)
    await other.until(other.cache.close())
  }
})

test('an admin change skips nodes that are silent or that answer NOT_ALLOWED', async () => {
  for (const response of ['silent', refusal('NOT_ALLOWED')] as const) {
    const { admin, cache, changes, until } = await createAdmin((_, { name }) =>
      name === 'n3' ? answered : response,
    )
    expect(await until(admin.drain('n1'))).toEqual(emptyView)
    expect(changes().map(({ node }) => node)).toEqual(['n3'])
    await until(cache.close())
  }
  const { admin, received, cache, until } = await createAdmin(() => refusal('NOT_ALLOWED'))
  expect(await until(ending(admin.pause()))).toEqual({ code: 'NOT_ALLOWED', outcome: 'not-done' })
  expect(received).toHaveLength(3)
  await until(cache.close())
})

test('a read-only caller can view the cluster, and gets the full view if any node accepts its changes', async () => {
  const shown = { ok: true, view: { ...emptyView, onlyLooks: 'go there' } } as const
  let open = 'n3'
  const { admin, received, cache, changes, until } = await createAdmin((operation, { name }) => {
    if (name === open) return answered
    return operation.do === 'view' && operation.onlyLooks === true ? shown : refusal('NOT_ALLOWED')
  })
  expect(await until(admin.view())).toEqual(emptyView)
  expect(await until(admin.drain('n1'))).toEqual(emptyView)
  expect(changes().map(({ node }) => node)).toEqual(['n3'])
  open = 'none'
  expect(await until(admin.view())).toEqual(shown.view)
  received.length = 0
  expect(await until(admin.view())).toEqual(shown.view)
  expect(received).toHaveLength(1)
  expect(await until(ending(admin.pause()))).toEqual({ code: 'NOT_ALLOWED', outcome: 'not-done' })
  await until(cache.close())
})

test('an admin change goes to another node if the first node is unreachable', async () => {
  const { admin, cache, changes, cluster, until } = await createAdmin(() => answered)
  cluster.hub.cut(() => true)
  await cluster.time.run(10)
  cluster.hub.partition((_, to) => to === 'n1')
  expect(await until(admin.drain('n3'))).toEqual(emptyView)
  expect(changes()).toHaveLength(1)
  await until(cache.close())
})

test('an abort signal or close ends an admin operation, and a change that was already sent ends as unknown', async () => {
  const { admin, cache, until } = await createAdmin((operation) =>
    operation.do === 'view' && operation.change === undefined ? answered : 'silent',
  )
  const abort = new AbortController()
  const signal = abort.signal
  const aborted = Promise.all([ending(admin.plan({}, { signal })), ending(admin.pause({ signal }))])
  const closed = Promise.all([ending(admin.plan()), ending(admin.pause())])
  await until(cache.get('any'))
  abort.abort()
  expect(await until(aborted)).toEqual([
    { code: 'ABORTED', outcome: 'not-done' },
    { code: 'ABORTED', outcome: 'unknown' },
  ])
  expect(await until(ending(admin.pause({ signal })))).toEqual({ code: 'ABORTED', outcome: 'not-done' })
  await until(cache.close({ timeout: 0 }))
  expect(await until(closed)).toEqual([
    { code: 'CLOSED', outcome: 'not-done' },
    { code: 'CLOSED', outcome: 'unknown' },
  ])
  expect(await until(ending(admin.view()))).toEqual({ code: 'CLOSED', outcome: 'not-done' })
})

test('invalid admin arguments are refused before anything is sent', async () => {
  const { admin, received, cache, until } = await createAdmin(() => answered)
  const mistakes = [
    () => admin.drain(''),
    () => admin.undrain(undefined as never),
    () => admin.transferLeader(1.5),
    () => admin.transferLeader(1, 5 as never),
    () => admin.apply(null as never),
    () => admin.apply({}, { basis: 7 as never }),
    () => admin.view({ timeout: 0 }),
    () => admin.settled({ timeout: -1 }),
    () => admin.label('n1', { note: 'x'.repeat(1_048_576) }),
  ]
  for (const mistake of mistakes)
    expect(await until(ending(mistake()))).toEqual({ code: 'ARGUMENT_INVALID', outcome: 'not-done' })
  expect(received).toEqual([])
  await until(cache.close())
})

test('admin.settled goes on while moves await a node', async () => {
  const views = [{ ok: true, view: { ...emptyView, awaitedNodes: ['n4'] } } as const]
  const { admin, cache, until } = await createAdmin(() => views.shift() ?? answered)
  expect(await until(admin.settled())).toEqual(emptyView)
  await until(cache.close())
})

test('admin.removeNode resolves without an answer only if the node has left', async () => {
  const stays = {
    name: 'n2',
    dirId: 'd2',
    state: 'up',
    drained: true,
    labels: {},
    replicas: 0,
    hostsMeta: false,
  } as const
  const view = { ...emptyView, nodes: [stays] }
  const { admin, cache, until } = await createAdmin((operation) =>
    operation.do === 'remove' ? refusal('UNKNOWN') : { ok: true, view },
  )
  expect(await until(admin.removeNode('n1'))).toEqual(view)
  for (const node of ['n2', 'd2'])
    expect(await until(ending(admin.removeNode(node)))).toMatchObject({ outcome: 'unknown' })
  await until(cache.close())
})

test('admin.settled waits until no move is left, reports progress, and survives an election', async () => {
  const views: ReturnType<Scripted['cluster']['operate']>[] = [
    { ok: true, view: { ...emptyView, next: [move] } },
    refusal('NO_LEADER'),
    { ok: true, view: { ...emptyView, underWay: [move] } },
  ]
  const { admin, cache, until } = await createAdmin(() => views.shift() ?? answered)
  const left: number[] = []
  const onProgress = ({ underWay, next }: ClusterView): void => void left.push(underWay.length + next.length)
  expect(await until(admin.settled({ onProgress }))).toEqual(emptyView)
  expect(left).toEqual([1, 1, 0])
  await until(cache.close())
})

test('admin.settled does not wait for paused moves, and its timeout error lists the remaining moves', async () => {
  let view: ClusterView = { ...emptyView, paused: true, next: [move] }
  const { admin, cache, until } = await createAdmin(() => ({ ok: true, view }))
  expect(await until(admin.settled())).toEqual(view)
  view = { ...emptyView, next: [move], waits: 'n4 is silent' }
  const error = await until(admin.settled({ timeout: 3_000 }).catch((thrown: unknown) => thrown))
  expect(error).toMatchObject({
    code: 'TIMEOUT',
    outcome: 'not-done',
    message: 'the deadline passed with 0 changes in progress and 1 pending; n4 is silent',
  })
  await until(cache.close())
})

test.each<[string, RawClient['countKeys'], string]>([
  [
    'a database holds keys',
    async () => [{ database: 16, keys: 2, expiring: 0, isExact: true }],
    'database 16 holds 2 keys',
  ],
  ['a shard is still counting', async () => null, 'cannot check'],
  [
    'the token may not count',
    () => Promise.reject(new QuorateError('NOT_ALLOWED', 'not-done', 'no')),
    'cannot check',
  ],
])('it is unsafe to make a cluster standalone if %s', async (_, countKeys, message) => {
  await expect(requireEmptyDatabases(countKeys)).rejects.toMatchObject({
    code: 'UNSAFE',
    message: expect.stringContaining(message),
    hint: expect.stringContaining('Open the Redis port'),
  })
})
