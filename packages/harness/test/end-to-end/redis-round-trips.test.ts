// The round trips and syncs for which a pipeline waits at the Redis port of a leader, so that none grows unnoticed. A read takes two round
// trips, one to the port and one from the leader to a follower. A write also takes one sync.
import { beforeAll, describe, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { SimulatedPorts } from '../../src/simulator/seed/simulated-ports.ts'
import { portHostOf } from '../../src/simulator/cluster/client-home.ts'
import { isError, PortConnection } from '../../src/shared/workload/port-connection.ts'
import { NearWorld } from '../support/near-world.ts'
import { WaitCounter } from '../support/wait-counter.ts'

/** `k` becomes a fresh key, and `#` the number of the repetition. Keys with `{k}` share a slot. */
type Row = readonly [times: number, commands: string, atClusterPort: string, atPlainPort: string]

const rows: readonly Row[] = [
  [1, 'GET k', '2 + 0', '2 + 0'],
  [1, 'SET k 1', '2 + 1', '2 + 1'],
  [4, 'SET ka# 1; GET kb#; HSET kc# f 1; INCR kd#; LPUSH ke# 1', '2 + 1', '2 + 1'],
  [1, 'SET k 1; GET k', '3 + 1', '2 + 1'],
  [5, 'SET k #; GET k', '2 + 1', '2 + 1'],
  [5, 'TTL k; SET k #; EXPIRE k 60; GET k; DEL k', '2 + 1', '2 + 1'],
  [1, 'INCR k; EXPIRE k 60', '3 + 2', '2 + 1'],
  [10, 'MGET {k#}a {k#}b', '2 + 0', '2 + 0'],
  [10, 'EXISTS {k#}a {k#}b', '2 + 0', '2 + 0'],
  [10, 'DEL {k#}a {k#}b', '2 + 1', '2 + 1'],
  [10, 'MSET {k#}a 1 {k#}b 1', '2 + 1', '2 + 1'],
  [1, 'DEL {k1}a {k1}b; DEL {k2}a {k2}b; RPUSH kq 1', '2 + 1', '2 + 1'],
  [1_000, 'SET k# 1', '5 + 4', '5 + 4'],
  [1_000, 'GET k#', '5 + 0', '5 + 0'],
  [1, 'MULTI; SET {k}s 1; HSET {k}h f 1; EXEC', '2 + 1', '2 + 1'],
]

let near: NearWorld
let counter: WaitCounter
let ports: SimulatedPorts
let leader: string

beforeAll(async () => {
  near = await NearWorld.start({ seed: propertySeed(1) })
  leader = near.leader().name
  counter = new WaitCounter(near, portHostOf(leader))
  ports = new SimulatedPorts(near.world, near.cluster, { latencyMs: () => counter.messageMs })
})

describe.each(['cluster', 'plain'] as const)('at the %s port', (port) => {
  let connection: PortConnection
  const send = async (times: number, commands: string, key: string): Promise<void> => {
    const lines = Array.from({ length: times }, (_, at) => commands.replaceAll('#', String(at)).split('; '))
    const replies = await connection.send(
      lines.flat().map((line) => line.replaceAll(/(?<=[ {])k/g, `${key}-`).split(' ')),
    )
    expect(replies.filter(isError)).toEqual([])
  }

  beforeAll(async () => {
    connection = new PortConnection(ports, leader, { port, token: null, database: 0, isPipelined: false })
    // Opens the session, and raises the connection's limit of commands in flight.
    await near.wait(send(256, 'SET k# 1', 'warm'))
  })

  it.each(rows)('%i times %s', async (times, commands, atClusterPort, atPlainPort) => {
    const counted = await counter.count(async (key) => () => send(times, commands, key))
    expect(counted).toBe(port === 'cluster' ? atClusterPort : atPlainPort)
  })
})
