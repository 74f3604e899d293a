// A port for operators whose node has nothing to report. A test changes what it is about.
import type { OperatorHttpDeps } from '../../src/operator-port/operator-http.ts'
import { RecentEvents } from '../../src/log/recent-events.ts'

export const quietNode: OperatorHttpDeps['node'] = {
  admits: () => true,
  tokenName: () => null,
  clients: () => [],
  meters: { open: () => null, groups: () => [] },
  hotKeys: () => Promise.reject(new Error('it does not run')),
  readiness: () => [],
  measures: () => null,
  halted: new Promise(() => undefined),
}

export const operatorDeps = (change: Partial<OperatorHttpDeps> = {}): OperatorHttpDeps => ({
  address: '127.0.0.1:0',
  name: 'n1',
  node: quietNode,
  ownNames: [],
  allowHosts: [],
  allowOrigins: [],
  tls: null,
  log: () => undefined,
  events: new RecentEvents('n1', () => 0),
  redisClients: () => [],
  connect: () => Promise.reject(new Error('nobody looks at the page')),
  ...change,
})
