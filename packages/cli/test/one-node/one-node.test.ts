// `quorate health --node` at the port for operators of a node that says what the test wants, and the judgement of a status.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { createAuthority } from '@quorate/certificates'
import type { ReadinessCheck } from '@quorate/node'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { HealthVerdict } from '../../src/operator/cluster-health.ts'
import { localNodeAddress } from '../../src/one-node/health.ts'
import { evaluateHealth } from '../../src/one-node/evaluate-health.ts'
import type { HttpPort } from '../../../server/src/http/http-port.ts'
import { openOperatorHttp } from '../../../server/src/operator-port/operator-http.ts'
import { openTerminal } from '../support/fake-cache.ts'
import { nodeStatus, shardMap, shardStatus } from '../../../inspection/test/support/reports.ts'
import { operatorDeps, quietNode } from '../../../server/test/support/operator-deps.ts'

async function health(...args: string[]): Promise<HealthVerdict & { code: number }> {
  const terminal = openTerminal()
  const { code, out, err } = await terminal.type('health', ...args, '-o', 'json')
  expect(err).toBe('')
  // The command does not ask the cluster.
  expect(terminal.connections).toEqual([])
  return { code, ...(JSON.parse(out) as HealthVerdict) }
}

describe('health --node at the operator port', () => {
  let http: HttpPort
  let checks: ReadinessCheck[]
  let halt: (error: Error) => void = () => undefined
  beforeEach(async () => {
    checks = [{ name: 'running', ok: true, detail: 'running' }]
    const halted = new Promise<Error>((resolve) => (halt = resolve))
    http = await openOperatorHttp(operatorDeps({ node: { ...quietNode, readiness: () => checks, halted } }))
  })
  afterEach(() => http.close())

  test('health --node reaches a plain HTTP operator port even if --tls-ca is given', async () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-health-'))
    const file = path.join(directory, 'ca.pem')
    writeFileSync(file, (await createAuthority({ name: 'test', days: 1 })).cert)
    expect(await health('--node', http.address, '--tls-ca', file)).toMatchObject({ verdict: 'healthy' })
    rmSync(directory, { recursive: true })
  })

  test('health --node reports whether the node is alive and ready, and exits 0 or 5', async () => {
    expect(await health('--node', http.address)).toEqual({
      code: 0,
      verdict: 'healthy',
      checks: [
        { name: 'alive', ok: true, detail: 'ok' },
        { name: 'running', ok: true, detail: 'running' },
      ],
    })
    checks.push({ name: 'shard 3', ok: false, detail: 'hears no leader: 2 of 3' })
    const degraded = await health('--node', http.address)
    expect([degraded.code, degraded.verdict, degraded.checks[2]]).toEqual([5, 'degraded', checks[1]])
    expect(await health('--node', http.address, '--alive')).toMatchObject({ code: 0, verdict: 'healthy' })
    halt(new Error('EIO'))
    const halted = await health('--node', http.address, '--alive')
    expect(halted).toEqual({
      code: 5,
      verdict: 'unhealthy',
      checks: [{ name: 'alive', ok: false, detail: 'halted' }],
    })
  })

  test('health --node without an address finds the local node through the environment', async () => {
    vi.stubEnv('QUORATE_HTTP', http.address.replace('127.0.0.1', '0.0.0.0'))
    expect((await health('--node')).code).toBe(0)
    expect((await health('--alive')).checks).toHaveLength(1)
    vi.unstubAllEnvs()
    for (const everywhere of ['[::]:7400', ':7400', '0.0.0.0:7400'])
      expect(localNodeAddress({ QUORATE_LISTEN: everywhere }, 'a:1')).toBe('localhost:7400')
    expect(localNodeAddress({}, 'a:1')).toBe('a:1')
  })
})

describe('health --node without a node', () => {
  let server: Server
  beforeEach(async () => {
    server = createServer((request, response) => {
      if (request.url === '/healthz') response.writeHead(404).end('nothing here')
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
  })
  afterEach(() => {
    server.closeAllConnections()
    server.close()
  })
  const address = (): string => `127.0.0.1:${(server.address() as AddressInfo).port}`

  test('health --node exits 5 with the reason if the port is closed or is not a node', async () => {
    expect((await health('--node', address())).checks).toEqual([
      { name: 'alive', ok: false, detail: 'nothing here' },
    ])
    const closed = address()
    server.close()
    expect(await health('--node', closed)).toMatchObject({
      code: 5,
      verdict: 'unhealthy',
      checks: [{ name: 'alive', ok: false, detail: `${closed}: ECONNREFUSED` }],
    })
  })

  test('health --node times out at a silent port, even if garbage collection runs meanwhile', async () => {
    setFlagsFromString('--expose-gc')
    const collect = runInNewContext('gc') as () => void
    server.removeAllListeners('request').on('request', () => void setImmediate(collect))
    const { code, checks } = await health('--node', address(), '--timeout', '50ms')
    expect([code, checks[0]?.detail]).toEqual([5, `${address()}: no answer within 50 ms`])
  })
})

test('a node is ready if it runs, has disk space, and each of its replicas leads or hears from a leader', () => {
  const map = shardMap([['n1'], ['n1', 'n2'], ['n2']], ['n1'])
  const shards = [
    shardStatus(0, 'leader'),
    shardStatus(1, 'leader'),
    shardStatus(2, 'follower', { leader: 'n2' }),
  ]
  const status = { ...nodeStatus('n1', shards), dirId: 'dir-n1' }
  const failing = (change: Partial<typeof status>) =>
    evaluateHealth({ ...status, ...change }, map).ready.flatMap(({ name, ok, detail }) =>
      ok ? [] : [`${name}: ${detail}`],
    )
  expect(failing({})).toEqual([])
  expect(failing({ lowOnSpace: true })).toEqual(['storage: low on space: writes are refused'])
  expect(failing({ certificates: [{ between: 'nodes', daysLeft: -1, objections: [] }] })).toEqual([
    'certificate: expired: nodes cannot open new connections',
  ])
  expect(failing({ state: 'recovering' })).toEqual(['running: recovering'])
  expect(failing({ shards: [] })).toEqual([
    'meta group: not up yet',
    'shard 1: not up yet',
    'shard 2: not up yet',
  ])
  const sick = [
    shardStatus(0, 'leader', { servesReads: false }),
    shardStatus(1, 'candidate'),
    shardStatus(2, 'follower', { state: 'condemned', reason: 'lost' }),
  ]
  expect(failing({ shards: sick })).toEqual([
    'meta group: elected, not serving yet',
    'shard 1: no contact with a leader',
    'shard 2: condemned: lost',
  ])
  expect(evaluateHealth({ ...status, state: 'halted' }, map).alive.ok).toBe(false)
})
