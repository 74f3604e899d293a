// The commands that change a cluster, against one that the test makes up.
import { writeFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { QuorateError } from '@quorate/protocol'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { moveView, nodeView } from '../../../inspection/test/support/fake-admin.ts'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import {
  answered,
  nodeStatus,
  shardMap,
  shardStatus,
  unanswered,
} from '../../../inspection/test/support/reports.ts'

const names = ['n1', 'n2', 'n3', 'n4']
let terminal: Terminal

/** Four nodes with two shards of 19 MiB each; n4 hosts both. Draining it moves them to n1. */
function fill({ cache }: Terminal): void {
  cache.map = shardMap([names, names], names)
  cache.reports = names.map((name, index) =>
    answered(
      nodeStatus(
        name,
        [0, 1, 2].map((group) =>
          shardStatus(group, group === index ? 'leader' : 'follower', {
            bytes: group === 0 ? 0 : 20_000_000,
          }),
        ),
      ),
    ),
  )
  cache.admin.follows = ({ drain }) =>
    drain?.includes('n4') === true ? { next: [moveView(1), moveView(2, { coming: ['n2'] })] } : {}
}

beforeEach(() => {
  terminal = openTerminal()
  fill(terminal)
})

const atTerminal = (answer: string | null): Terminal => {
  const screen = openTerminal({ inIsTerminal: true, errIsTerminal: true, outIsTerminal: true })
  fill(screen)
  screen.answer = answer
  return screen
}

describe('node', () => {
  const consequence = 'n4 hosts 2 replicas, 38 MiB; they will move to n1, n2. Then n4 can be stopped.\n'

  test('node drain shows the consequences, and drains only after a confirmation', async () => {
    const yes = atTerminal(' Yes')
    expect(await yes.type('node', 'drain', 'N4')).toEqual({
      code: 0,
      out: 'done; 2 moves pending: quorate rebalance status --watch\n',
      err: `${consequence}Continue? [y/N] `,
    })
    expect(yes.cache.admin.requests).toEqual([{ drain: ['n4'] }])
    for (const answer of ['', 'n', 'yesterday', null]) {
      const no = atTerminal(answer)
      expect(await no.type('node', 'drain', 'n4')).toMatchObject({
        code: 1,
        err: `${consequence}Continue? [y/N] ${answer === null ? '\n' : ''}nothing was changed\n`,
      })
      expect(no.cache.admin.requests).toEqual([])
    }
    const interrupted = atTerminal(null)
    interrupted.interruption.abort()
    expect(await interrupted.type('node', 'drain', 'n4')).toMatchObject({ code: 130 })
  })

  test('without a terminal, a change needs --yes, and the hint says so', async () => {
    const { code, err } = await terminal.type('node', 'drain', 'n4')
    expect(code).toBe(2)
    expect(err).toContain('hint: add --yes; --dry-run shows what would happen\n')
    expect(terminal.cache.admin.requests).toEqual([])
    expect(await terminal.type('node', 'drain', 'n4', '-y')).toMatchObject({ code: 0, err: consequence })
    expect(terminal.cache.admin.requests).toEqual([{ drain: ['n4'] }])
  })

  test('--dry-run shows the moves, changes nothing, and exits 10, or 0 if nothing would change', async () => {
    const { code, out } = await terminal.type('node', 'drain', 'n4', '--dry-run')
    expect(code).toBe(10)
    expect(out).toBe(
      `SHARD  MOVES    COPIES  WHY    STATE\n1      +n1 -n4  19 MiB  drain  next\n2      +n2 -n4  19 MiB  drain  next\n${consequence}`,
    )
    expect((await terminal.type('node', 'undrain', 'n4', '--dry-run')).code).toBe(0)
    expect(terminal.cache.admin.requests).toEqual([])
  })

  test('node drain --wait exits 1 if no other node can take the replicas', async () => {
    terminal.cache.admin.follows = () => ({ waits: 'n4 cannot be emptied: shard 1 needs another node' })
    const { code, err } = await terminal.type('node', 'drain', 'n4', '--yes', '--wait')
    expect(code).toBe(1)
    expect(err).toBe(
      'n4 hosts 2 replicas, 38 MiB. None can move: n4 cannot be emptied: shard 1 needs another node.\n' +
        'not all moves finished: n4 still hosts 2 replicas: n4 cannot be emptied: shard 1 needs another node\n',
    )
  })

  test('a mistyped node name gets the closest name as a suggestion', async () => {
    const { code, err } = await terminal.type('node', 'drain', 'm4', '--yes')
    expect(code).toBe(2)
    expect(err).toBe('error: there is no node "m4"\nhint: did you mean n4?\n')
  })

  test('node label accepts loose spelling, and adopts the letter case of the same label on other nodes', async () => {
    const { admin } = terminal.cache
    admin.current = {
      ...admin.current,
      nodes: [nodeView('n1', { labels: { zone: 'eu-a' } }), nodeView('n2')],
    }
    await terminal.type('node', 'label', 'n2', 'Zone = EU-A', 'host=Rack7,disk=ssd', '--yes')
    await terminal.type('node', 'label', 'n2', 'zone=', 'host=h8', 'disk-', '--yes')
    expect(admin.requests).toEqual([
      { labels: { n2: { zone: 'eu-a', host: 'Rack7', disk: 'ssd' } } },
      { labels: { n2: { zone: null, host: 'h8', disk: null } } },
    ])
    for (const wrong of ['zone', '=a', ','])
      expect(await terminal.type('node', 'label', 'n2', wrong, '--yes')).toMatchObject({ code: 2 })
  })

  test('node remove refuses a node that still hosts replicas, and removes an empty node', async () => {
    expect(await terminal.type('node', 'remove', 'n4', '--yes')).toMatchObject({
      code: 2,
      err: 'error: n4 still hosts 2 replicas\nhint: quorate node drain n4 --wait\n',
    })
    const { admin } = terminal.cache
    admin.current = { ...admin.current, nodes: [nodeView('n1'), nodeView('n4', { replicas: 0 })] }
    expect((await terminal.type('node', 'remove', 'n4', '--dry-run')).code).toBe(10)
    expect(await terminal.type('node', 'remove', 'n4', '--yes')).toMatchObject({
      code: 0,
      out: 'n4 was removed\n',
    })
    expect(admin.requests).toEqual([{ remove: 'n4' }])
  })
})

describe('rebalance', () => {
  let directory: string
  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), 'quorate-plan-'))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  test('rebalance prints and applies a plan, and refuses the plan once the cluster has changed', async () => {
    const { admin } = terminal.cache
    expect(await terminal.type('rebalance', 'plan')).toEqual({ code: 0, out: 'nothing will move\n', err: '' })
    admin.current = { ...admin.current, next: [moveView(1, { why: 'balance' })] }
    const { code, out } = await terminal.type('rebalance', 'plan', '-o', 'json')
    expect(code).toBe(10)
    const file = path.join(directory, 'plan.json')
    writeFileSync(file, out)
    expect(await terminal.type('rebalance', 'apply', file, '--yes')).toMatchObject({ code: 0 })
    expect(admin.requests).toEqual([
      { change: { moves: [{ group: 1, nodes: ['n1', 'n2', 'n3'] }] }, basis: 'basis-1' },
    ])
    const again = await terminal.type('rebalance', 'apply', file)
    expect(again.code).toBe(3)
    expect(again.err).toContain('STALE (not-done)')
  })

  test('applying a plan without moves does not cancel the moves in progress', async () => {
    const { admin } = terminal.cache
    admin.current = { ...admin.current, underWay: [moveView(1)] }
    const { out } = await terminal.type('rebalance', 'plan', '-o', 'json')
    const file = path.join(directory, 'plan.json')
    writeFileSync(file, out)
    expect((await terminal.type('rebalance', 'apply', file, '--yes')).code).toBe(0)
    expect(admin.requests).toEqual([])
  })

  test('if automatic moves are disabled, rebalance plan lists the moves that the cluster needs', async () => {
    const { admin } = terminal.cache
    const grown = { nodes: ['n1', 'n2', 'n4'], coming: ['n4'], going: [] }
    const spread = { nodes: ['n1', 'n4', 'n5'], coming: ['n5'], going: ['n2'] }
    admin.current = {
      ...admin.current,
      replaceAfterMs: 0,
      possible: [moveView(2, { ...grown, why: 'copies' }), moveView(2, { ...spread, why: 'balance' })],
    }
    admin.follows = ({ moves = [] }) => ({
      next: moves.map((move) => moveView(move.group, { ...move, why: 'ordered' })),
    })
    expect((await terminal.type('rebalance', 'plan')).code).toBe(10)
    await terminal.type('rebalance', 'apply', '--yes')
    // Only the last of both steps is ordered, as it leads to where the shard shall be.
    expect(admin.requests).toEqual([{ moves: [{ group: 2, nodes: ['n1', 'n4', 'n5'] }] }])
    const { out } = await terminal.type('rebalance', 'set', '--copies', '5', '--dry-run')
    expect(out).toContain(
      'could be moved, but --replace-after 0 disables automatic moves; see "quorate rebalance plan"',
    )
  })

  test('rebalance apply refuses a missing file and a file that is not a plan', async () => {
    const file = path.join(directory, 'plan.json')
    for (const text of ['', '[]', '{"change":5,"basis":"b"}', '{"change":{}}']) {
      writeFileSync(file, text)
      expect(await terminal.type('rebalance', 'apply', file, '--yes')).toMatchObject({ code: 2 })
    }
    for (const words of [['no such file'], [file, '--move', '1=n1']])
      expect(await terminal.type('rebalance', 'apply', ...words, '--yes')).toMatchObject({ code: 2 })
    expect(terminal.cache.admin.requests).toEqual([])
  })

  test('changing the size limit first shows how much will be evicted', async () => {
    const { admin } = terminal.cache
    const forecast = { maxBytesLeast: 0, bytes: 1.1e9, entries: 540_000, ms: 26_000 }
    admin.follows = ({ maxBytes }) => (maxBytes === undefined ? {} : { maxBytes, forecast })
    const { err } = await terminal.type('rebalance', 'set', '--max-bytes', '2gib', '--yes')
    expect(err).toContain(
      'about 1.0 GiB will be evicted; that takes about 26 s, or longer if the evicted entries are smaller than average\n',
    )
    expect(admin.requests).toEqual([{ maxBytes: 2_147_483_648 }])
    expect((await terminal.type('rebalance', 'status')).out).toContain('size limit 2.0 GiB')
  })

  test('rebalance apply --move and rebalance set send their arguments, and refuse invalid values', async () => {
    const { admin } = terminal.cache
    await terminal.type('rebalance', 'apply', '--move', '1=N1,n2', '--move', '2 = n3', '--yes')
    await terminal.type(
      'rebalance',
      'set',
      '--copies',
      '5',
      '--moves-at-once',
      '2',
      '--bytes-per-second',
      '50mb',
      '--yes',
    )
    expect(admin.requests).toEqual([
      {
        moves: [
          { group: 1, nodes: ['n1', 'n2'] },
          { group: 2, nodes: ['n3'] },
        ],
      },
      { copies: 5, movesAtOnce: 2, bytesPerSecond: 50_000_000 },
    ])
    for (const words of [[], ['--copies', '4'], ['--moves-at-once', '0'], ['--bytes-per-second', 'fast']])
      expect(await terminal.type('rebalance', 'set', ...words, '--yes')).toMatchObject({ code: 2 })
  })

  test('rebalance set --prefer-leaders names the preferred nodes, is shown in the status, and ends with none', async () => {
    const { admin } = terminal.cache
    admin.current = { ...admin.current, nodes: [nodeView('n1', { labels: { zone: 'a' } }), nodeView('n2')] }
    const prefer = (text: string) => terminal.type('rebalance', 'set', '--prefer-leaders', text, '--yes')
    expect((await prefer('Zone=A')).err).toBe('leaders will prefer zone=a: n1\n')
    expect((await prefer('zone=a')).out).toBe('nothing to change\n')
    expect((await terminal.type('rebalance', 'status')).out).toContain('; leaders prefer zone=a')
    for (const text of ['', 'a', 'zone=', 'zone-', 'zone=a,zone=b', 'zone=a,b'])
      expect((await prefer(text)).code, text).toBe(2)
    expect((await prefer('none')).err).toContain('leaders will prefer no node\n')
    expect(admin.requests).toEqual([{ preferLeaders: { zone: 'a' } }, { preferLeaders: null }])
  })

  test('rebalance pause needs no confirmation and is idempotent, while resume needs a confirmation', async () => {
    const { admin } = terminal.cache
    expect((await terminal.type('rebalance', 'pause')).code).toBe(0)
    expect(await terminal.type('rebalance', 'pause')).toMatchObject({ code: 0, out: 'nothing to change\n' })
    expect((await terminal.type('rebalance', 'resume')).code).toBe(2)
    await terminal.type('rebalance', 'resume', '--yes')
    await terminal.type('rebalance', 'cancel', '--yes')
    expect(admin.requests).toEqual([{ paused: true }, { paused: false }, { moves: [] }])
  })

  test('rebalance status reports settings, nodes and moves', async () => {
    const { admin } = terminal.cache
    const labelled = nodeView('n1', { labels: { zone: 'a' }, drained: true })
    admin.current = {
      ...admin.current,
      nodes: [nodeView('n10', { state: 'lost' }), labelled, nodeView('n11', { drained: true, replicas: 0 })],
      underWay: [moveView(2, { change: 7 })],
      waits: 'n10 is lost',
    }
    expect((await terminal.type('rebalance', 'status')).out)
      .toBe(`NODE  STATE  REPLICAS  BYTES   DRAINED   LABELS
n1    up     2         38 MiB  draining  zone=a
n10   lost   2         0 B
n11   up     0         0 B     drained

SHARD  MOVES    COPIES  WHY    STATE
2      +n1 -n4  19 MiB  drain  under way

3 copies of each shard; 4 moves at once, no rate limit; lost nodes are replaced after 5 min
blocked: n10 is lost
`)
    const { out } = await terminal.type('moves', '-o', 'jsonl')
    expect(JSON.parse(out)).toMatchObject({ state: 'under way', group: 2, bytes: 20_000_000, step: null })
    expect((await terminal.type('moves', '-o', 'name')).out).toBe('2\n')
  })
})

describe('shard transfer-leader', () => {
  test('transfer-leader reports the new leader, and refuses an unknown shard or an invalid target node', async () => {
    const { admin } = terminal.cache
    admin.onTransfer = (shard, node = 'n3') => {
      terminal.cache.reports = names.map((name) =>
        answered(nodeStatus(name, [shardStatus(shard, name === node ? 'leader' : 'follower')])),
      )
    }
    expect(await terminal.type('shard', 'transfer-leader', '1', '--to', 'N4')).toEqual({
      code: 0,
      out: 'shard 1 is led by n4, previously by n2\n',
      err: '',
    })
    expect((await terminal.type('shard', 'transfer-leader', '1', '--to', 'n4')).out).toBe(
      'shard 1 is already led by n4\n',
    )
    expect((await terminal.type('shard', 'transfer-leader', '1', '--dry-run')).code).toBe(10)
    expect(admin.requests).toEqual([{ transfer: 1, to: 'n4' }])
    terminal.cache.map = shardMap([['n1', 'n2']])
    for (const words of [['9'], ['x'], ['1', '--to', 'n3'], ['1', '--to', 'n7']])
      expect(await terminal.type('shard', 'transfer-leader', ...words)).toMatchObject({ code: 2 })
  })

  test('transfer-leader warns that a leader will leave a node that is not preferred', async () => {
    const { admin } = terminal.cache
    const nodes = names.map((name) => nodeView(name, { labels: { zone: name } }))
    admin.current = { ...admin.current, nodes, preferLeaders: { zone: 'n1' } }
    admin.onTransfer = (shard, node) => {
      terminal.cache.reports = names.map((name) =>
        answered(nodeStatus(name, [shardStatus(shard, name === node ? 'leader' : 'follower')])),
      )
    }
    expect((await terminal.type('shard', 'transfer-leader', '1', '--to', 'n3')).err).toContain(
      'n3 lacks zone=n1',
    )
    expect((await terminal.type('shard', 'transfer-leader', '1', '--to', 'n1')).err).toBe('')
  })

  test('transfer-leader exits 1 if the leader does not change', async () => {
    const { code, err } = await terminal.type('shard', 'transfer-leader', '1', '--timeout', '50ms')
    expect(code).toBe(1)
    expect(err).toContain('shard 1 is led by n2\n')
  })
})

test('a mistyped subcommand gets a suggestion', async () => {
  const advice = async (...words: string[]) => (await terminal.type(...words)).err.split('hint: ')[1]
  expect(await advice('node', 'DRAIN', 'n4')).toBe('did you mean quorate node drain n4?\n')
  expect(await advice('node', 'n4', 'drain')).toBe('the command comes first: quorate node drain n4\n')
  expect(await advice('rebalance', 'pase')).toBe('did you mean quorate rebalance pause?\n')
  expect(await advice('drain', 'n4')).toBe('did you mean quorate node drain NAME?\n')
})

test('a read-only caller can view the cluster and preview a change, but a change is refused without a prompt', async () => {
  const { admin } = terminal.cache
  admin.current = { ...admin.current, onlyLooks: 'only from here' }
  for (const words of ['rebalance status', 'moves', 'rebalance plan'])
    expect((await terminal.type(...words.split(' '))).code).toBe(0)
  expect((await terminal.type('node', 'drain', 'n4', '--dry-run')).code).toBe(10)
  for (const words of ['node drain n4', 'node remove n4 --lost', 'token list', 'token revoke web'])
    expect(await terminal.type(...words.split(' '))).toMatchObject({
      code: 4,
      out: '',
      err: expect.stringContaining('only from here'),
    })
  expect(admin.requests).toEqual([])
})

test('a shard that moves in several steps is listed once, with its final nodes', async () => {
  const { admin } = terminal.cache
  const first = moveView(1, { nodes: ['n1', 'n2', 'n4'], coming: ['n4'], going: ['n3'] })
  const then = moveView(1, { nodes: ['n1', 'n4', 'n5'], coming: ['n5'], going: ['n2'] })
  admin.current = { ...admin.current, next: [first, moveView(2), then] }
  const { out } = await terminal.type('rebalance', 'status')
  expect(out.match(/^\d .*next$/gm)).toEqual([
    expect.stringMatching(/^1 +\+n4 \+n5 -n2 -n3 /),
    expect.stringMatching(/^2 +\+n1 -n4 /),
  ])
})

test('token create accepts --yes like the other commands that change the cluster', async () => {
  const words = ['token', 'create', 'web', '--rights', 'read', '--yes']
  expect(await terminal.type(...words)).toMatchObject({ code: 0, out: 'secret\n' })
})

test.each([
  [false, expect.stringMatching(/^warning: .* n1 does not require one, .* --tokens/) as string],
  [true, ''],
])('token create warns only of a node that does not require tokens (required: %s)', async (required, err) => {
  terminal.cache.reports = [answered({ ...nodeStatus('n1', []), tokens: { required, knownMs: 0, used: [] } })]
  expect(await terminal.type('token', 'create', 'web', '--rights', 'read')).toEqual({
    code: 0,
    out: 'secret\n',
    err,
  })
})

test('token list shows when each token was last used, or for how long the nodes have not seen it', async () => {
  const { cache } = terminal
  cache.admin.current = {
    ...cache.admin.current,
    tokens: ['web', 'old'].map((name) => ({ name, rights: ['read'], prefixes: [] })),
  }
  const node = (id: string, knownMs: number, usedMsAgo: number) =>
    answered({ ...nodeStatus(id, []), tokens: { knownMs, used: [{ name: 'web', usedMsAgo }] } })
  cache.reports = [node('n1', 7_200_000, 90_000), node('n2', 36_000_000, 30_000)]
  const { out } = await terminal.type('token', 'list')
  expect(out).toMatch(
    /^TOKEN +RIGHTS +LAST USED +KEYS\nweb +read +30 s ago +all\nold +read +not in the last 2\.0 h +all\n$/,
  )
  const records = JSON.parse((await terminal.type('token', 'list', '-o', 'json')).out) as object[]
  expect(records[0]).toEqual({
    name: 'web',
    rights: ['read'],
    prefixes: [],
    usedMsAgo: 30_000,
    knownMs: 7_200_000,
  })
  // One node is of an older version, or does not answer: it may have seen the token.
  cache.reports = [node('n1', 7_200_000, 90_000), unanswered('n2')]
  expect((await terminal.type('token', 'list')).out).toMatch(/old +read +unknown +all/)
})

test('each refusal of an admin request maps to its exit code', async () => {
  const codes = { NOT_ALLOWED: 4, UNSAFE: 1, MIXED_VERSIONS: 1, UNKNOWN_COMMAND: 1, NO_LEADER: 1 } as const
  for (const [name, code] of Object.entries(codes)) {
    terminal.cache.admin.failure = new QuorateError(name as 'UNSAFE', 'not-done', 'no')
    expect((await terminal.type('moves')).code).toBe(code)
  }
})
