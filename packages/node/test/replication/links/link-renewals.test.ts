// After a change of certificates, a link gets new connections without an interruption.
import { expect, test } from 'vitest'
import { LinkRenewals } from '../../../src/replication/links/link-renewals.ts'
import { CLOSE_AFTER_MS } from '../../../src/replication/links/peer-link.ts'
import { A, heartbeat, LinkWorld } from '../../support/link-world.ts'

async function linked(latencyMs = 1) {
  const world = new LinkWorld(latencyMs)
  await world.listen()
  const link = world.link()
  await world.ready(link)
  const sent: unknown[] = []
  const sendWhileRenewing = async (): Promise<void> => {
    link.renew()
    for (let ms = 0; link.isRenewing && ms < 2 * CLOSE_AFTER_MS; ms += latencyMs) {
      const frame = heartbeat(sent.length + 1)
      sent.push(frame)
      link.send(frame)
      await world.time.run(latencyMs)
      expect(link.isResponsive).toBe(true)
    }
    expect(link.isRenewing).toBe(false)
    await world.time.run(2 * latencyMs)
  }
  return { world, link, sent, sendWhileRenewing }
}

test.each([1, 100])(
  'a renewal over %i ms delivers every frame, and neither side notices a loss',
  async (latencyMs) => {
    const { world, sent, sendWhileRenewing } = await linked(latencyMs)
    world.address = () => 'outdated:1'
    await sendWhileRenewing()
    expect(world).toMatchObject({ welcomed: [1, 2], received: sent, lost: [], left: [], interruptions: 0 })
  },
)

test('a link keeps its connections if no new ones open', async () => {
  const { world, sent, sendWhileRenewing } = await linked(50)
  await world.listener?.close()
  await sendWhileRenewing()
  await world.listen()
  await world.time.run(2_000)
  expect(world).toMatchObject({ welcomed: [1], received: sent, lost: [] })
})

test('a link keeps its connections and frames if the peer refuses the new hello', async () => {
  const { world, sent, sendWhileRenewing } = await linked()
  world.removed.add(A)
  await sendWhileRenewing()
  expect(world).toMatchObject({ refused: ['REMOVED'], welcomed: [1], received: sent, lost: [] })
})

test('a link keeps its connections if the peer now shows the certificate of another node', async () => {
  const { world, sent, sendWhileRenewing } = await linked()
  world.mismatch = 'not valid for n2'
  await sendWhileRenewing()
  await world.time.run(2_000)
  expect(world).toMatchObject({ welcomed: [1], received: sent, lost: [], left: [] })
})

test('a link notices at once that its peer crashed during the handshake of a renewal', async () => {
  const { world, link } = await linked()
  world.blackHole('control', 'back', 2)
  link.renew()
  await world.time.run(50)
  await world.restart()
  expect(await world.time.run(50, () => world.lost.length === 1)).toBe(true)
  await world.ready(link)
})

test('links are renewed one at a time', () => {
  const steps: string[] = []
  const links = ['first', 'second'].map((name) => ({
    isRenewing: false,
    renew() {
      this.isRenewing = true
      steps.push(name)
    },
  }))
  const renewals = new LinkRenewals()
  renewals.begin(links, () => steps.push('done'))
  for (const step of ['first', 'second', 'done']) {
    for (let ticks = 0; ticks < 3; ticks += 1) renewals.tick()
    expect(steps.splice(0)).toEqual([step])
    for (const link of links) link.isRenewing = false
  }
})
