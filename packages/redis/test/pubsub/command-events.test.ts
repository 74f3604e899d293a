// A leader publishes the keyspace events of its programs after apply, instead of derived ones (docs/internals/pubsub.md, "Notifications").
import { describe, expect, it } from 'vitest'
import type { Machine } from '../../../node/test/support/machine.ts'
import { startNodes } from '../support/node-ports.ts'

type Nodes = Awaited<ReturnType<typeof startNodes>>

/** Subscribes at the machine's node. Resolves with a function that returns the events since its last call. */
async function listen({ open }: Nodes, { node }: Machine, database: number): Promise<() => Promise<string>> {
  const { ask } = await open({
    database,
    openMessages: (token, listener) => node?.openMessages(token, listener),
  })
  await ask('PSUBSCRIBE __keyevent@0__:*')
  return async () => {
    const lines = await ask('PING')
    const eventAt = (at: number): string =>
      `${lines[at + 2]?.split(':')[1]} ${lines[at + 3]?.replace('{k}', '')}`
    return lines.flatMap((line, at) => (line === 'pmessage' ? eventAt(at) : [])).join(', ')
  }
}

const single = await startNodes(['n1'], 1, { redisNotify: 'EA' })

async function connect(database: number) {
  const heard = await listen(single, single.cluster.machine('n1'), database)
  return { ...(await single.open({ database })), heard }
}

describe.each([0, 16])('in database %i', (database) => {
  it('each command of a pipeline has its event, and no derived one', async () => {
    const { ask, heard } = await connect(database)
    await ask('HSET {k}h f 1', 'SET {k}a 1', 'DEL {k}a', 'RPUSH {k}l 1', 'APPEND {k}b 1', 'RENAME {k}b {k}c')
    expect(await heard()).toBe('hset h, set a, del a, rpush l, append b, rename_from b, rename_to c')
  })

  it('the programs of a lane have their events, even if they leave no effect together', async () => {
    const { cache, heard } = await connect(database)
    const ports = [await single.open({ cache, database }), await single.open({ cache, database })]
    for (const { ask } of ports) await ask('LLEN {k}queue')
    ports[0]?.send(['RPUSH {k}queue 1'])
    ports[1]?.send(['LREM {k}queue 0 1'])
    for (const { answers } of ports) expect(await answers()).toEqual([':1'])
    expect(await heard()).toBe('rpush queue, lrem queue, del queue')
  })

  it('an expired field is announced at its purge, and the last one with the deletion of its hash', async () => {
    const { ask, heard } = await connect(database)
    await ask('HSETEX {k}e PX 100 FIELDS 2 a 1 b 1', 'HPERSIST {k}e FIELDS 1 b')
    await ask('EXPIRE {k}e 100')
    await single.cluster.run(500)
    await ask('HPEXPIRE {k}e 100 FIELDS 1 b')
    await ask('PERSIST {k}e')
    await single.cluster.run(500)
    expect(await heard()).toBe(
      'hset e, hexpire e, hpersist e, expire e, hexpired e, hexpire e, persist e, hexpired e, del e',
    )
  })

  it('a program with too many events announces the final state of its keys', async () => {
    const { ask, heard } = await connect(database)
    const key = `{k}${'n'.repeat(900)}`
    expect(await ask(`EVAL "for i=1,3000 do redis.call('incr',KEYS[1]) end return 1" 1 ${key}`)).toEqual([
      ':1',
    ])
    expect(await heard()).toBe(`incrby ${key.slice(3)}`)
  })
})

it('a large program has its events, with or without effects', async () => {
  const { ask, heard } = await connect(16)
  // KEYS makes a script a large program.
  const script = (rest: string): string =>
    `EVAL "redis.call('keys','none') redis.call('sadd',KEYS[1],1) ${rest}" 1 {k}s`
  expect(await ask(script("redis.call('spop',KEYS[1]) return 1"), script('return 2'))).toEqual([':1', ':2'])
  expect(await heard()).toBe('sadd s, spop s, del s, sadd s')
})

it('a program that replaces an expired key before its sweep announces the expiry first', async () => {
  const { ask, heard } = await connect(0)
  await ask('SET a 1 PX 1')
  await single.cluster.run(2)
  await ask('RPUSH a 1')
  expect(await heard()).toBe('set a, expire a, expired a, rpush a')
})

describe('a leader that is deposed between run and apply announces nothing', () => {
  it.each([
    ['and its successor announces the program if it runs it again', false, 'lpop l, '],
    [
      'nor does its successor if it only applies the entry, and answers the retry from the stored reply',
      true,
      '',
    ],
  ])('%s', async (_, isReplicated, events) => {
    const nodes = await startNodes(['n1', 'n2', 'n3'], 1, { redisNotify: 'EA' })
    const { cluster, open } = nodes
    const leader = await cluster.served()
    const listeners = []
    for (const machine of [leader, ...cluster.followers()]) listeners.push(await listen(nodes, machine, 0))
    const { ask } = await open()
    await ask('RPUSH l first second')
    await cluster.converged()
    for (const heard of listeners) expect(await heard()).toBe('rpush l')

    const isNode = (host: string): boolean => cluster.machines.some(({ name }) => name === host)
    cluster.hub.partition(
      (from, to) =>
        isNode(from) && isNode(to) && (to === leader.name || (!isReplicated && from === leader.name)),
    )
    // A pop waits for its outcome, however long the election takes.
    expect(await ask('LPOP l')).toEqual(['first'])
    expect(await listeners.shift()?.()).toBe('')
    await ask('SADD s 1')
    await cluster.run(100)
    for (const heard of listeners) expect(await heard()).toBe(`${events}sadd s`)
  })
})
