// Redis clients that give up during an election or a pause of their node (docs/correctness.md, rule 53).
import { afterEach, beforeAll, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { SimulatedPorts } from '../../src/simulator/seed/simulated-ports.ts'
import { isError, PortConnection } from '../../src/shared/workload/port-connection.ts'
import { portKindOf, selectedNumberOf } from '../../src/shared/workload/tenant.ts'
import { NearWorld } from '../support/near-world.ts'

/** `@` becomes a key of its own for each line. Each line would create that key, or delete it if it begins with a minus sign. */
const WRITES = [
  'SET @ old',
  'GET @; SET @ old',
  'HSET @ f old',
  'APPEND @ old',
  'MSET @ old {@}2 old',
  'MULTI; SET @ old; EXEC',
  'MULTI; SET @ old; SET {@}2 old; EXEC',
  'WATCH @; MULTI; SET @ old; EXEC',
  "EVAL return(redis.call('set',KEYS[1],'old')) 1 @",
  '-DEL @ {@}2',
]
const NOTHING_DONE = /ERR ABORTED: .*; nothing was done/

let near: NearWorld
let ports: SimulatedPorts
let keys = 0

beforeAll(async () => {
  near = await NearWorld.start({ seed: propertySeed(1) })
  ports = new SimulatedPorts(near.world, near.cluster)
})
afterEach(async () => {
  for (const { name, running } of near.cluster.machines) if (!running) near.cluster.startNode(name)
  await near.until(() => near.cluster.served() && near.cluster.converged())
})

const follower = () => near.cluster.machines.find((one) => one !== near.leader()) ?? expect.unreachable()

async function open(node: string, database = 0) {
  const connection = new PortConnection(ports, node, {
    port: portKindOf(database),
    token: null,
    database: selectedNumberOf(database),
    isPipelined: false,
  })
  const key = `key${(keys += 1)}-`
  const send = (line: string): Promise<string[]> =>
    connection.send(line.split('; ').map((command) => command.replaceAll('@', key).split(' ')))
  const ask = (line: string): Promise<string[]> => near.wait(send(line))
  expect(await ask('SET session opened')).toEqual(['+OK'])
  return { connection, key, send, ask }
}

/** Opens a connection for each line in a spread and in a pinned database. */
async function openWriters(node: string, lines: readonly string[] = WRITES) {
  const writers = []
  for (const database of [0, 16]) {
    const reader = await open(node, database)
    for (const line of lines) {
      const { connection, key, send, ask } = await open(node, database)
      const deletes = line.startsWith('-')
      if (deletes) await ask('SET @ new')
      const hasRun = async () => (await reader.ask(`EXISTS ${key}`))[0] !== (deletes ? ':1' : ':0')
      const name = `${line.slice(0, 50)} in ${database}`
      writers.push({ name, connection, hasRun, write: () => send(line.replace(/^-/, '')) })
    }
  }
  const all = [...writers]
  const thatRan = async (): Promise<string[]> => {
    const names = []
    for (const { name, hasRun } of all) if (await hasRun()) names.push(name)
    return names
  }
  return { all, thatRan, write: () => Promise.all(all.map(({ write }) => write())) }
}

/** The port has seen its link close when this resolves, so later writes have no open attempt. */
async function crashLeader(): Promise<void> {
  near.leader().crash(false)
  await near.pass(5)
}

it('no write runs whose client has left after 200 ms of a failover, and a half-closed client hears so', async () => {
  const [halfClosed, closed] = [await openWriters(follower().name), await openWriters(follower().name)]
  await crashLeader()
  const replies = halfClosed.write()
  void closed.write()
  await near.pass(200)
  for (const { connection } of halfClosed.all) connection.end()
  for (const { connection } of closed.all) connection.close()
  for (const ofOne of await near.wait(replies)) expect(ofOne.at(-1)).toMatch(NOTHING_DONE)
  expect([await halfClosed.thatRan(), await closed.thatRan()]).toEqual([[], []])
})

it('writes outlast a failover if QUIT came with them, and their client closed at once', async () => {
  const lines = [...WRITES, `-${'DEL {@}2; '.repeat(40)}DEL @`].map((line) => `${line}; QUIT`)
  const [halfClosed, closed] = [
    await openWriters(follower().name, lines),
    await openWriters(follower().name, ['-DEL @; QUIT']),
  ]
  await crashLeader()
  const replies = halfClosed.write()
  void closed.write()
  for (const { connection } of closed.all) connection.close()
  await near.pass(50)
  for (const { connection } of halfClosed.all) connection.end()
  expect((await near.wait(replies)).join()).not.toContain('ERR')
  for (const { all, thatRan } of [halfClosed, closed])
    expect(await thatRan()).toEqual(all.map(({ name }) => name))
})

it.each([
  ['a timeout, QUIT and a close', ['SET @ old', 50, 'QUIT']],
  ['a timeout, another write with QUIT, and a close', ['SET @ old', 200, 'SET {@}2 old; QUIT']],
  ['QUIT, a timeout and a close', ['SET @ old; QUIT', 100]],
  ['a value that looks like QUIT, and a close', ['SET @ old; WAIT 0 0; SET {@}2 *1\r\n$4\r\nQUIT']],
])('after %s, the old write does not undo a newer one', async (_, steps) => {
  const [old, newer] = [await open(follower().name), await open(follower().name)]
  await crashLeader()
  const replies = []
  for (const step of steps) {
    if (typeof step === 'number') await near.pass(step)
    else replies.push(old.send(step))
  }
  old.connection.end()
  expect(await newer.ask(`SET ${old.key} new`)).toEqual(['+OK'])
  expect((await near.wait(Promise.all(replies))).flat()[0]).toMatch(NOTHING_DONE)
  expect((await newer.ask(`GET ${old.key}`))[0]).toContain('new')
})

it('QUIT excuses neither a pause of the node nor a missed deadline', async () => {
  const node = follower()
  const [paused, late, reader] = [await open(node.name), await open(node.name), await open(node.name)]
  node.process.pause()
  const refused = paused.send('SET @ old; QUIT')
  paused.connection.end()
  await near.pass(6_000)
  node.process.resume()
  expect((await near.wait(refused))[0]).toMatch(/stalled.*nothing was done$/)
  expect(await reader.ask(`EXISTS ${paused.key}`)).toEqual([':0'])
  for (const other of near.cluster.machines) if (other !== node) other.crash(false)
  await near.pass(5)
  const failed = late.send('SET @ old; QUIT')
  late.connection.end()
  expect((await near.wait(failed))[0]).toMatch(/NO_LEADER|TIMEOUT|CLUSTERDOWN/)
})

it('the port sees a client leave behind more input than it usually takes', async () => {
  const [writer, reader] = [await open(follower().name), await open(follower().name)]
  await crashLeader()
  for (let count = 0; count < 400; count += 1) void writer.send(`SET @ ${'x'.repeat(500)}`)
  writer.connection.close()
  await near.until(() => near.cluster.served())
  await near.pass(200)
  expect(await reader.ask(`EXISTS ${writer.key}`)).toEqual([':0'])
})

it('the writes of clients that stay run once, although they share calls with abandoned ones', async () => {
  const lines = ['SET @ 1', 'APPEND @ 1', 'RPUSH shared @; SET @ 1']
  const [leaving, staying] = [
    await openWriters(follower().name, lines),
    await openWriters(follower().name, lines),
  ]
  const reader = await open(follower().name)
  await crashLeader()
  void leaving.write()
  const replies = staying.write()
  for (const { connection } of leaving.all) connection.close()
  expect((await near.wait(replies)).flat().filter(isError)).toEqual([])
  expect([await leaving.thatRan(), await reader.ask('LLEN shared')]).toEqual([[], [':1']])
  expect(await staying.thatRan()).toHaveLength(staying.all.length)
})

it('an open attempt is not repeated at the next leader, and its error does not say that nothing was done', async () => {
  const lines = ['SET @ old', 'APPEND @ old', 'HSET @ f old']
  const [leaving, staying] = [await openWriters(follower().name, lines), await open(follower().name)]
  const leader = near.leader()
  leader.process.pause()
  const replies = leaving.write()
  for (const { connection } of leaving.all) connection.end()
  for (const [reply] of await near.wait(replies))
    expect(reply).toMatch(/^-ERR ABORTED.*it may have been done$/)
  leader.crash(false)
  expect([await leaving.thatRan(), await staying.ask('INCR @')]).toEqual([[], [':1']])
})

it('a client that stays gets its reply if its open attempt also carries an abandoned write', async () => {
  const [leaving, staying] = [await open(follower().name, 16), await open(follower().name, 16)]
  const leader = near.leader()
  leader.process.pause()
  void leaving.send('SET @ 1')
  leaving.connection.close()
  expect(await staying.ask('SET @ 1')).toEqual(['+OK'])
  leader.process.resume()
})

it('commands just before a close run, also on a connection that has waited for an earlier election', async () => {
  const { connection, send, ask } = await open(follower().name)
  await crashLeader()
  expect(await ask('INCR @')).toEqual([':1'])
  const replies = send('GET @; INCR @; EXPIRE @ 60')
  connection.end()
  expect((await near.wait(replies)).slice(1)).toEqual([':2', ':1'])
})

it('leadership transfers drop no command of a client that has left', async () => {
  const { name } = follower()
  // The leader holds this client's poll for long, and then refuses it, which must not pass for an election.
  void (await open(name)).send('BLPOP @ 0')
  for (const delayMs of [0, 1, 3]) {
    const writers = await openWriters(name)
    await near.pass(600)
    const leader = near.leader()
    leader.transferLeadership([1])
    await near.pass(delayMs)
    const replies = writers.write()
    for (const { connection } of writers.all) connection.end()
    expect((await near.wait(replies)).join()).not.toContain('ERR')
    expect(near.leader()).not.toBe(leader)
  }
})

it('after a pause of six seconds, waiting writes fail, while reads, subscribers, blocked clients and open pops go on', async () => {
  const { name, process } = follower()
  const writers = await openWriters(name, [...WRITES, '-FLUSHDB'])
  const [reader, blocked, popper] = [await open(name), await open(name), await open(name)]
  const messages: string[] = []
  const listener = { pushed: (text: string) => void messages.push(text), closed: () => {} }
  const subscriber = new PortConnection(
    ports,
    name,
    { token: null, database: 0, isPipelined: true },
    listener,
  )
  await near.wait(subscriber.send([['SUBSCRIBE', 'news']]))
  const woken = blocked.send('BLPOP @ 0')
  await popper.ask('RPUSH @ job')
  await near.pass(100)
  // The answer to the pop's first attempt is lost, so only an attempt after the pause can fetch it.
  const leader = near.leader()
  leader.process.pause()
  const popped = popper.send('LPOP @')
  await near.pass(20)
  process.pause()
  leader.crash(false)
  near.cluster.startNode(leader.name)
  const replies = writers.write()
  const read = reader.send('GET @; SET @ old; EXISTS @; MULTI; EXISTS @; EXEC')
  await near.pass(6_000)
  process.resume()
  for (const ofOne of await near.wait(replies))
    expect(ofOne.at(-1)).toMatch(/^-ERR .*stalled.*nothing was done$/)
  expect(await near.wait(read)).toEqual([
    'nil',
    expect.stringMatching(NOTHING_DONE),
    ':0',
    '+OK',
    '+QUEUED',
    '[:0]',
  ])
  expect(await writers.thatRan()).toEqual([])
  await reader.ask(`RPUSH ${blocked.key} job; PUBLISH news job`)
  for (const got of [await near.wait(popped), await near.wait(woken), messages])
    expect(got.join()).toContain('job')
  expect((await near.wait(writers.write())).join()).not.toContain('ERR')
})
