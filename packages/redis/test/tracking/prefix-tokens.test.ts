// Tracking covers every key that a token with prefixes may read (docs/internals/redis-port.md, "Client tracking").
import { defaultCommandSettings } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { startTrackingNodes } from '../support/tracking-ports.ts'

const ADMIN = 'first-admin-token'

describe('a token with prefixes', async () => {
  const { cluster, open, track } = await startTrackingNodes(['n1'], 2, { tokens: { admin: ADMIN } })
  let tokens = 0
  const connectAll = async (isCluster: boolean) => {
    const { admin } = (await open({ token: ADMIN })).cache
    const create = (prefixes: string[]) =>
      cluster.wait(admin.createToken(`t${(tokens += 1)}`, { rights: ['read', 'write'], prefixes }))
    const token = await create(['web:', 'app:'])
    const settings = () => ({ ...defaultCommandSettings, isCluster })
    const readablePrefixes = () => cluster.machine('n1').node?.readablePrefixes(token) ?? []
    return {
      writer: await open({ token: await create([]), settings }),
      listener: await track('BCAST', { token, settings, readablePrefixes }),
      reader: await track('', { token, settings, readablePrefixes }),
    }
  }

  it.each([
    { isCluster: true, databases: [0, 1, 15] },
    { isCluster: false, databases: [0, 15] },
  ])('tracks its keys in the databases $databases, and hears of no others', async (mode) => {
    const { writer, listener, reader } = await connectAll(mode.isCluster)
    for (const database of mode.databases) {
      const key = `${database % 2 === 0 ? 'web' : 'app'}:${mode.isCluster}`
      expect(await reader.ask(`SELECT ${database}`, `GET ${key}`)).toBe('+OK _')
      await writer.ask(`SELECT ${database}`, 'SET secret 1', `SET ${key} 1`)
      expect([database, await listener.heard(), await reader.heard()]).toEqual([
        database,
        `>${key}`,
        `>${key}`,
      ])
    }
  })

  it('tracks the key that marks one of its sessions as ended', async () => {
    const { writer, listener, reader } = await connectAll(true)
    expect(await reader.ask('GET ended/web:1')).toBe('_')
    await writer.ask('SET ended/secret 1', 'SET ended/web:1 1')
    expect([await listener.heard(), await reader.heard()]).toEqual(['>ended/web:1', '>ended/web:1'])
  })
})
