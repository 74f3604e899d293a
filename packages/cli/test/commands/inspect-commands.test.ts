// The commands that report a cluster, with reports that the test makes up.
import { slotOf, encodeKey } from '@quorate/protocol'
import type { NodeStatus } from '@quorate/node'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { renderFrame, rate } from '../../src/top/frame.ts'
import { ratesBetween } from '../../../inspection/src/cluster/sample.ts'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import {
  answered,
  nodeStatus,
  shardMap,
  shardStatus,
  unanswered,
} from '../../../inspection/test/support/reports.ts'

let terminal: Terminal
beforeEach(() => {
  terminal = openTerminal()
  fill(terminal)
})

const names = ['n1', 'n2', 'n3']

/** Reports three nodes with two shards on all of them; n1 leads the meta group and shard 1, n2 shard 2. */
function fill({ cache }: Terminal, change: Partial<NodeStatus> = {}): void {
  cache.map = shardMap([names, names], names)
  cache.reports = names.map((name, index) => {
    const role = (leads: boolean) => (leads ? 'leader' : 'follower')
    const shards = [0, 1, 2].map((group) => shardStatus(group, role(index === (group === 2 ? 1 : 0))))
    return answered({ ...nodeStatus(name, shards), ...(index === 0 ? change : {}) })
  })
}

describe('nodes, shards and ring', () => {
  test('nodes lists each node with the number of groups that it leads, and -o name prints only the names', async () => {
    const { code, out } = await terminal.type('nodes')
    expect(code).toBe(0)
    expect(out).toMatch(/^NODE +STATE +ADDRESS +PID +LEADS\nn1 +serving +n1:7400 +100 +2\nn2 /)
    expect((await terminal.type('nodes', '-o', 'name')).out).toBe('n1\nn2\nn3\n')
    terminal.cache.reports = [...terminal.cache.reports.slice(0, 2), unanswered('n3')]
    const records = JSON.parse((await terminal.type('nodes', '-o', 'json')).out) as object[]
    expect(records[0]).toMatchObject({ id: 'n1', state: 'serving', leads: 2, replicas: 3, boot: 1 })
    expect(records[2]).toMatchObject({ id: 'n3', state: 'unreachable', error: /CANNOT_CONNECT/ })
  })

  test('nodes shows a drain, also of a stopped node, without a leader and without the cluster plan', async () => {
    const shards = [shardStatus(1, 'follower', { voters: ['n1', 'n2'] })]
    const report = answered({ ...nodeStatus('n1', shards), drainedNodes: ['n2', 'n3'] })
    terminal.cache.reports = [report, unanswered('n2'), unanswered('n3')]
    terminal.cache.admin.failure = new Error('no leader')
    expect((await terminal.type('nodes')).out).toMatch(/DRAIN\nn1 .* -\nn2 .* draining .*\nn3 .* drained /)
    const records = JSON.parse((await terminal.type('nodes', '-o', 'json')).out) as { drain?: string }[]
    expect(records.map(({ drain }) => drain)).toEqual([undefined, 'draining', 'drained'])
  })

  test('nodes shows versions while an upgrade is under way', async () => {
    fill(terminal, { version: '0.12.0-dev+1a2b3c4' })
    const { out } = await terminal.type('nodes')
    expect(out).toMatch(/^NODE .* LEADS +VERSION\nn1 .* 2 +0\.12\.0-dev\+1a2b3c4\nn2 .* 1 +0\.11\.0\n/)
    const [first, second] = JSON.parse((await terminal.type('nodes', '-o', 'json')).out) as NodeStatus[]
    expect([first?.version, second?.version]).toEqual(['0.12.0-dev+1a2b3c4', '0.11.0'])
  })

  test('shards lists each shard with its leader and its nodes', async () => {
    const lines = (await terminal.type('shards', '-o', 'jsonl')).out.trimEnd().split('\n')
    expect(lines.map((line) => JSON.parse(line) as object)).toMatchObject([
      { group: 0, leader: 'n1' },
      { group: 1, leader: 'n1', nodes: names, replicas: 3 },
      { group: 2, leader: 'n2', nodes: names },
    ])
    expect((await terminal.type('shards', '-o', 'name')).out).toBe('meta\n1\n2\n')
  })

  test('shards drops columns on a narrow terminal, but keeps the most important columns', async () => {
    const head = async (columns: number) => {
      const screen = openTerminal({ outIsTerminal: true, columns })
      fill(screen)
      const { out } = await screen.type('shards', '--color', 'never')
      expect(Math.max(...out.split('\n').map((line) => line.length))).toBeLessThanOrEqual(columns)
      return out.split('\n')[0]?.split(/ +/)
    }
    expect(await head(200)).toHaveLength(13)
    expect(await head(80)).toEqual(expect.arrayContaining(['SHARD', 'LEADER', 'TERM', 'KEYS', 'REPLICAS']))
    expect(await head(39)).toEqual(['SHARD', 'LEADER', 'LAG', 'KEYS', 'REPLICAS'])
    expect((await terminal.type('shards')).out.split('\n')[0]?.split(/ +/)).toHaveLength(13)
  })

  test('ring lists the slot count of each shard, and ring --slots lists ranges that cover all slots', async () => {
    expect((await terminal.type('ring')).out).toBe(
      'SHARD  SLOTS  NODES\n1      8192   n1,n2,n3\n2      8192   n1,n2,n3\n',
    )
    expect((await terminal.type('ring', '--slots')).out).toBe(
      'SLOTS       COUNT  SHARD  NODES\n0-8191      8192   1      n1,n2,n3\n8192-16383  8192   2      n1,n2,n3\n',
    )
    terminal.cache.map = shardMap([])
    expect((await terminal.type('ring', '--slots', '-o', 'yaml')).out).toBe(
      '- first: 0\n  last: 16383\n  shard: 0\n  nodes: []\n',
    )
  })
})

describe('locate', () => {
  test('locate reports the slot, shard, leader and nodes of a key, and keys with one hash tag share a slot', async () => {
    const { out } = await terminal.type('locate', '{cart}:1', '{cart}:2', 'user:1', '-o', 'json')
    const [one, other, user] = JSON.parse(out) as { slot: number; shard: number; leader: string }[]
    expect(one?.slot).toBe(other?.slot)
    const slot = slotOf(encodeKey('user:1'))
    const shard = slot < 8192 ? 1 : 2
    expect(user).toEqual({ key: 'user:1', slot, shard, leader: shard === 1 ? 'n1' : 'n2', nodes: names })
  })

  test('locate shows NONE for a key whose shard has no leader, and exits 2 for an invalid key', async () => {
    terminal.cache.reports = [unanswered('n1'), unanswered('n2'), unanswered('n3')]
    expect((await terminal.type('locate', 'k')).out).toMatch(/NONE/)
    expect((await terminal.type('locate', 'x'.repeat(100_000))).code).toBe(2)
  })
})

describe('health', () => {
  const verdict = async () => {
    const { code, out } = await terminal.type('health', '-o', 'json')
    const { verdict: word, checks } = JSON.parse(out) as {
      verdict: string
      checks: { name: string; ok: boolean; detail: string }[]
    }
    return {
      code,
      word,
      wrong: checks.filter(({ ok }) => !ok).map(({ name, detail }) => `${name}: ${detail}`),
    }
  }

  test('health exits 0 if every node answers and every shard has all its replicas', async () => {
    expect(await verdict()).toEqual({ code: 0, word: 'healthy', wrong: [] })
    const { out } = await terminal.type('health')
    expect(out).toMatch(/^CHECK\nnode n1 +ok +n1:7400\n/)
    expect(out).toMatch(/\nshard meta +ok +led by n1, 3 replicas\n[^]*\nhealthy\n$/)
  })

  test('health reports the shards of an unreachable node as degraded, and exits 5', async () => {
    terminal.cache.reports = [...terminal.cache.reports.slice(0, 2), unanswered('n3')]
    const { code, word, wrong } = await verdict()
    expect([code, word]).toEqual([5, 'degraded'])
    expect(wrong).toEqual([
      expect.stringMatching(/^node n3: CANNOT_CONNECT/),
      'shard meta: led by n1; 2 of 3 replicas reachable',
      'shard 1: led by n1; 2 of 3 replicas reachable',
      'shard 2: led by n2; 2 of 3 replicas reachable',
    ])
  })

  test('health reports unhealthy for a shard without a leader, an unreachable shard, or unassigned slots', async () => {
    fill(terminal, { shards: [shardStatus(0, 'leader'), shardStatus(1, 'follower')] })
    expect(await verdict()).toMatchObject({
      word: 'unhealthy',
      wrong: expect.arrayContaining(['shard 1: no serving leader']) as string[],
    })
    terminal.cache.reports = []
    expect((await verdict()).wrong).toContain('shard 2: no reachable node hosts it')
    terminal.cache.map = shardMap([])
    expect((await verdict()).wrong).toContain('slots: some are not assigned to a shard yet')
  })

  test('health reports degraded for a stopped replica or a full disk', async () => {
    fill(terminal, { lowOnSpace: true })
    expect((await verdict()).wrong).toEqual(['node n1: low on space: refuses writes'])
    const stopped = shardStatus(2, 'follower', { state: 'stopped', reason: 'broken' })
    fill(terminal, { shards: [shardStatus(0, 'leader'), shardStatus(1, 'leader'), stopped] })
    expect(await verdict()).toMatchObject({
      code: 5,
      word: 'degraded',
      wrong: ['shard 2: led by n2; n1 stopped: broken'],
    })
  })
})

describe('top', () => {
  const at = (reads: number, commitIndex: number, change: Partial<NodeStatus> = {}): NodeStatus => ({
    ...nodeStatus('n1', [
      shardStatus(1, 'leader', { commitIndex, appliedIndex: commitIndex }),
      shardStatus(2, 'leader'),
    ]),
    clients: { ...nodeStatus('n1', []).clients, connections: 2, reads },
    ...change,
  })

  test('top computes rates per second, lists the busiest shard first, and shows no rate across a restart', () => {
    const rates = ratesBetween({ atMs: 0, nodes: [at(100, 10)] }, { atMs: 2000, nodes: [at(500, 30)] })
    expect(rates.nodes[0]).toMatchObject({
      readsPerSecond: 200,
      writesPerSecond: 0,
      connections: 2,
      leads: 2,
    })
    expect(rates.shards.map(({ group, commitsPerSecond }) => [group, commitsPerSecond])).toEqual([
      [1, 10],
      [2, 0],
    ])
    const again = ratesBetween(
      { atMs: 0, nodes: [at(100, 10)] },
      { atMs: 2000, nodes: [at(5, 30, { boot: 2 })] },
    )
    expect(again.nodes[0]).toMatchObject({ readsPerSecond: null, syncsPerSecond: null })
    expect(ratesBetween(null, { atMs: 0, nodes: [at(1, 1)] }).nodes[0]?.readsPerSecond).toBe(null)
  })

  test('a frame of top has no more lines than the terminal', () => {
    const shards = Array.from({ length: 50 }, (_, index) => shardStatus(index + 1, 'leader'))
    const rendered = renderFrame(ratesBetween(null, { atMs: 0, nodes: [at(1, 1, { shards })] }), 20, false)
    expect(rendered.split('\n').length).toBeLessThanOrEqual(20)
    expect(rendered).toMatch(/36 more shards\n$/)
  })

  test('top abbreviates rates with k and M', () => {
    expect([null, 0, 0.25, 9.94, 950.4, 12_345, 45_600_000].map(rate)).toEqual([
      '-',
      '0',
      '0.3',
      '9.9',
      '950',
      '12.3k',
      '45.6M',
    ])
  })

  test('top prints one frame with --once or into a pipe, and otherwise redraws until Ctrl-C and restores the screen', async () => {
    for (const args of [['top', '--once'], ['top']]) {
      const { code, out } = await terminal.type(...args, '--interval', '1ms')
      expect([code, out.match(/^NODE/gm)?.length, out.includes('\u001b')]).toEqual([0, 1, false])
    }
    const screen = openTerminal({ outIsTerminal: true })
    fill(screen)
    const statusCalls = vi.spyOn(screen.cache, 'status')
    const typed = screen.type('top', '--interval', '1ms')
    await vi.waitUntil(() => statusCalls.mock.calls.length >= 3, { timeout: 30_000 })
    screen.interruption.abort()
    const { code, out } = await typed
    expect(code).toBe(0)
    expect(out.startsWith('\u001b[?1049h')).toBe(true)
    expect(out.endsWith('\u001b[?1049l')).toBe(true)
    expect(out.split('\u001b[H').length).toBeGreaterThan(3)
  })

  test('top --once prints nothing if it is interrupted between its two samples', async () => {
    const screen = openTerminal()
    fill(screen)
    const statusCalls = vi.spyOn(screen.cache, 'status')
    const typed = screen.type('top', '--once', '--interval', '10m')
    await vi.waitUntil(() => statusCalls.mock.calls.length === 1, { timeout: 30_000 })
    screen.interruption.abort()
    expect(await typed).toEqual({ code: 130, out: '', err: '' })
  })
})

test('a slow connection shows a temporary message on a terminal, but not in a pipe', async () => {
  for (const errIsTerminal of [true, false]) {
    const slow = openTerminal({ errIsTerminal })
    fill(slow)
    let connected: () => void = () => undefined
    slow.connecting = new Promise<void>((resolve) => (connected = resolve))
    vi.useFakeTimers()
    const typed = slow.type('nodes', '-o', 'name')
    await vi.advanceTimersByTimeAsync(900)
    const early = slow.printed()
    await vi.advanceTimersByTimeAsync(400)
    const late = slow.printed()
    connected()
    vi.useRealTimers()
    const { out, err } = await typed
    expect([early, late.includes('connecting to 127.0.0.1:7400')]).toEqual(['', errIsTerminal])
    expect([out, err.endsWith(errIsTerminal ? '\r\u001b[K' : '')]).toEqual(['n1\nn2\nn3\n', true])
  }
})

describe('colours', () => {
  const painted = async (isTerminal: boolean, ...args: string[]) => {
    const shown = openTerminal({ outIsTerminal: isTerminal, errIsTerminal: isTerminal })
    fill(shown)
    return (await shown.type('nodes', ...args)).out.includes('\u001b[')
  }

  test('output is coloured only on a terminal, unless NO_COLOR or --color overrides that', async () => {
    vi.stubEnv('NO_COLOR', undefined)
    vi.stubEnv('TERM', 'xterm')
    try {
      expect([await painted(true), await painted(false)]).toEqual([true, false])
      expect([await painted(true, '--color', 'never'), await painted(false, '--color', 'always')]).toEqual([
        false,
        true,
      ])
      vi.stubEnv('TERM', 'dumb')
      expect(await painted(true)).toBe(false)
      vi.stubEnv('TERM', 'xterm')
      vi.stubEnv('NO_COLOR', '1')
      expect([await painted(true), await painted(true, '--color', 'always')]).toEqual([false, true])
      vi.stubEnv('QUORATE_COLOR', 'always')
      expect(await painted(false)).toBe(true)
    } finally {
      vi.unstubAllEnvs()
    }
  })

  test('control characters in the status of a node are escaped', async () => {
    fill(terminal, { clientAddress: 'n1\u001b[2J\u009b:7400' })
    const { out } = await terminal.type('nodes')
    expect(out).toContain(String.raw`n1\u001b[2J\u009b:7400`)
  })
})

test('every command has help with examples, and every client option has an environment variable', async () => {
  const all = (await terminal.type('--help')).out
  const commands = [...all.matchAll(/^ {2}([a-z]+) /gm)]
    .map(([, name = '']) => name)
    .filter((name) => name !== 'help')
  expect(commands).toEqual(expect.arrayContaining(['dev', 'serve', 'get', 'top', 'bench', 'completion']))
  for (const name of commands.filter((one) => one !== 'config')) {
    const { code, out } = await terminal.type(name, '--help')
    expect([code, out.includes('\nExamples:\n  ')], name).toEqual([0, true])
  }
  const { out } = await terminal.type('nodes', '--help')
  for (const variable of ['ENDPOINTS', 'TIMEOUT', 'OUTPUT', 'COLOR'])
    expect(out.replaceAll(/\s+/g, ' ')).toContain(`env: QUORATE_${variable}`)
})

test('the help of lock translates the flags of flock, and says what signals do', async () => {
  const { out } = await terminal.type('lock', '--help')
  expect(out).toMatch(/Coming from flock:.*--wait 0 for -n.*Signals:.*nohup.*Examples:/s)
})

test('an invalid environment variable gives exit code 2 and an error that names the variable', async () => {
  for (const [name, value] of [
    ['QUORATE_OUTPUT', 'xml'],
    ['QUORATE_TIMEOUT', 'soon'],
    ['QUORATE_ENDPOINTS', 'a:b'],
    ['QUORATE_COLOR', 'blue'],
  ] as const) {
    vi.stubEnv(name, value)
    const { code, err } = await terminal.type('nodes')
    vi.unstubAllEnvs()
    expect([code, err]).toEqual([2, expect.stringContaining(name)])
  }
})
