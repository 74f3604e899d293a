// Where the port runs the commands of HyperLogLog.
import type { Program } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { Store } from '../../src/keyspace/store.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'
import { startNodes } from '../support/node-ports.ts'
import { replied, scriptedPort } from '../support/scripted-port.ts'

it('PFCOUNT and a PFADD that changes no register append nothing to the log', async () => {
  const { cluster, open } = await startNodes(['a'])
  const { ask } = await open()
  const lastIndex = (): number => cluster.machine('a').shard(1)?.lastIndex ?? 0
  expect(await ask('pfadd h a b', 'pfadd h a', 'pfadd h c')).toEqual([':1', ':0', ':1'])
  const before = lastIndex()
  expect(await ask('pfadd h a', 'pfcount h', 'pfadd h b c')).toEqual([':0', ':3', ':0'])
  await ask('multi', 'pfadd h a', 'exec')
  expect(lastIndex()).toBe(before)
  expect(await ask('pfadd h a', 'pfadd h d', 'pfcount h')).toEqual([':0', ':1', ':4'])
  expect(lastIndex()).toBeGreaterThan(before)
})

it('below level 12, the leader gets no command of HyperLogLog, also from a pipeline or a transaction', async () => {
  const store = new ModelStore()
  const sent: Program[] = []
  const cache = {
    getEntry: store.getEntry.bind(store),
    transact: store.transact.bind(store),
    runProgram: async (program: Program) => {
      sent.push(program)
      return replied(7)
    },
  }
  const { send } = scriptedPort(cache as unknown as Store, { level: 11 }).connect()
  expect(await send('pfadd {h}a x\r\nscard {h}set\r\npfmerge {h}b {h}a\r\n')).toBe(':1\r\n:7\r\n+OK\r\n')
  expect(await send('multi\r\npfadd {h}b y\r\npfcount {h}b\r\nexec\r\n')).toContain('*2\r\n:1\r\n:2\r\n')
  expect(sent).toHaveLength(1)
})

it('below level 12, a transaction with a HyperLogLog and a collection fails as a whole', async () => {
  const store = new ModelStore()
  const { multi } = modelClient(store, { hasLevel: (level) => level <= 11 })
  expect(await multi(['pfadd', '{h}a', 'x'], ['sadd', '{h}set', 'x'])).toMatch(
    /needs a finalized upgrade; nothing was done$/,
  )
  expect(store.state.size).toBe(0)
})
