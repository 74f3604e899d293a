import { defaultRedisSettings, describeOverload } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { runChecks } from '../../src/doctor/examine.ts'
import { type Change, infoWith, withNode } from '../support/cluster-info.ts'

const withRedisPort = (connections: number, connectionsMax: number): Change => {
  const hosts = [{ host: '10.0.0.7', connections }]
  const port = {
    port: 'redis',
    connections,
    connectionsMax,
    isLimitedByFiles: connectionsMax < 10_000,
    dropped: 0,
    hosts,
  }
  return {
    nodes: withNode(1, { ports: [port, { ...port, port: 'client', connections: 0.8 * connectionsMax }] }),
  }
}

test.each([
  [
    'a full port',
    'wrong',
    withRedisPort(10_000, 10_000),
    'the redis port of n2 holds 10000 of at most 10000 connections: 10000 from 10.0.0.7',
    'leaks connections',
  ],
  [
    'a port that is short of files',
    'advice',
    withRedisPort(600, 700),
    'the redis port of n2 holds 600 of at most 700 connections: 600 from 10.0.0.7',
    'LimitNOFILE',
  ],
  [
    'a node that refuses its connection',
    'wrong',
    { nodes: withNode(1, { state: 'unreachable', error: describeOverload('connection_limit') }) },
    'the client port of n2 is full',
    'leaks connections',
  ],
])('doctor reports %s as %s', (_, level, change, what, hint) => {
  expect(runChecks(infoWith(change)).filter(({ node }) => node === 'n2')).toMatchObject([
    { check: 'ports have room', level, what, do: expect.stringContaining(hint) as string },
  ])
})

test.each([
  [false, 'redis', ['wrong']],
  [false, 'redis-cluster', []],
  [true, 'redis', []],
])('with standalone %s and a %s port, doctor names the step as %j', (standalone, port, levels) => {
  const nodes = withNode(1, {
    redis: { ...defaultRedisSettings, standalone },
    ports: [{ port, connections: 0, connectionsMax: 100, isLimitedByFiles: false, dropped: 0, hosts: [] }],
  })
  expect(runChecks(infoWith({ nodes })).filter(({ check }) => check === 'Redis port is open')).toMatchObject(
    levels.map((level) => ({ level, do: expect.stringContaining('Open the Redis port') as string })),
  )
})
