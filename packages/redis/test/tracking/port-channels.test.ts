// The port's own channels begin with no application's prefix, and yet every token that may read needs them.
import { describe, expect, it } from 'vitest'
import { startTrackingNodes } from '../support/tracking-ports.ts'

const ADMIN = 'first-admin-token'

describe('a token with a prefix', async () => {
  const { cluster, open } = await startTrackingNodes(['n1'], 1, { tokens: { admin: ADMIN } })
  const create = async (name: string, prefixes: string[]) => {
    const { admin } = (await open({ token: ADMIN })).cache
    return cluster.wait(admin.createToken(name, { rights: ['read', 'write'], prefixes }))
  }

  const logIn = async (token: string) => {
    const port = await open({ token })
    expect(await port.ask(`AUTH ${token}`)).toBe('+OK')
    return port
  }

  it('subscribes to the channel of invalidations, but neither reads nor publishes messages there', async () => {
    const [token, writerToken] = [await create('web', ['web:']), await create('writer', [])]
    const [target, writer] = [await logIn(token), await logIn(writerToken)]
    expect(await target.ask('SUBSCRIBE __redis__:invalidate')).toBe('subscribe __redis__:invalidate :1')
    expect(await writer.ask('PUBLISH __redis__:invalidate secret')).toMatch(/^:/)
    expect(await target.heard()).toBe('')
    expect(await (await logIn(token)).ask('PUBLISH __redis__:invalidate web:1')).toMatch(/^-NOPERM/)
  })

  it("subscribes to Sentinel's channel of failovers, but not by a pattern or to other channels", async () => {
    const port = await logIn(await create('app', ['app:']))
    expect(await port.ask('PSUBSCRIBE __redis__:*')).toMatch(/^-NOPERM/)
    expect(await port.ask('SUBSCRIBE __redis__:other')).toMatch(/^-NOPERM/)
    expect(await port.ask('SUBSCRIBE +switch-master')).toBe('subscribe +switch-master :1')
  })
})
