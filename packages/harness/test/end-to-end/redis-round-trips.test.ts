// The round trips and syncs for which a pipeline waits at the Redis port of a leader, so that none grows unnoticed. A read takes two round
// trips, one to the port and one from the leader to a follower. A write also takes one sync.
import { beforeAll, describe, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { SimulatedPorts } from '../../src/simulator/seed/simulated-ports.ts'
import { portHostOf } from '../../src/simulator/cluster/client-home.ts'
import { isError, PortConnection } from '../../src/shared/workload/port-connection.ts'
import { NearWorld } from '../support/near-world.ts'
import { WaitCounter } from '../support/wait-counter.ts'

/** `k` becomes a fresh key, and `#` the number of the repetition. Database 16 is database 0 of standalone mode. */
type Row = readonly [times: number, commands: string, inDatabase0: string, inDatabase16: string]

const rows: readonly Row[] = [
  [1, 'GET k', '2 + 0', '2 + 0'],
  [1, 'SET k 1', '2 + 1', '2 + 1'],
  [4, 'SET ka# 1; GET kb#; HSET kc# f 1; INCR kd#; LPUSH ke# 1', '3 + 2', '2 + 1'],
  [1, 'SET k 1; GET k', '3 + 1', '2 + 1'],
  [5, 'SET k #; GET k', '2 + 1', '2 + 1'],
  [5, 'TTL k; SET k #; EXPIRE k 60; GET k; DEL k', '2 + 1', '2 + 1'],
  [1, 'INCR k; EXPIRE k 60', '3 + 2', '2 + 1'],
  [10, 'MGET ka# kb#', '2 + 0', '2 + 0'],
  [10, 'EXISTS ka# kb#', '2 + 0', '2 + 0'],
  [10, 'DEL ka# kb#', '2 + 1', '2 + 1'],
  [10, 'MSET ka# 1 kb# 1', '2 + 1', '2 + 1'],
  [1, 'DEL ka kb; DEL kc kd; RPUSH kq 1', '3 + 2', '2 + 1'],
  [1_000, 'SET k# 1', '5 + 4', '5 + 4'],
  [1_000, 'GET k#', '5 + 0', '5 + 0'],
  [1, 'MULTI; SET k 1; HSET kh f 1; EXEC', '2 + 1', '2 + 1'],
]

let near: NearWorld
let counter: WaitCounter
let ports: SimulatedPorts
let leader: string

beforeAll(async () => {
  near = await NearWorld.start({ seed: propertySeed(1) })
  leader = near.leader().name
  counter = new WaitCounter(near, portHostOf(leader))
  ports = new SimulatedPorts(near.world, near.cluster, () => counter.messageMs)
})

describe.each([0, 16])('in database %i', (database) => {
  let connection: PortConnection
  const send = async (times: number, commands: string, key: string): Promise<void> => {
    const lines = Array.from({ length: times }, (_, at) => commands.replaceAll('#', String(at)).split('; '))
    const replies = await connection.send(
      lines.flat().map((line) => line.replaceAll(' k', ` ${key}-`).split(' ')),
    )
    expect(replies.filter(isError)).toEqual([])
  }

  beforeAll(async () => {
    connection = new PortConnection(ports, leader, { token: null, database, isPipelined: false })
    // Opens the session, and raises the connection's limit of commands in flight.
    await near.wait(send(256, 'SET k# 1', 'warm'))
  })

  it.each(rows)('%i times %s', async (times, commands, inDatabase0, inDatabase16) => {
    const counted = await counter.count(async (key) => () => send(times, commands, key))
    expect(counted).toBe(database === 0 ? inDatabase0 : inDatabase16)
  })
})
