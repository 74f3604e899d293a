// Authors of other clients copy the hello from the protocol's manual.
import { readFileSync } from 'node:fs'
import { decodeClientFrame, PROTOCOL_VERSION } from '@quorate/protocol'
import type { Network } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

test('the manual teaches the hello of the newest version, with the bytes that this client sends', async () => {
  const manual = readFileSync(new URL('../../../protocol/README.md', import.meta.url), 'utf8')
  const [, hex = ''] = /Send the `hello` `([\da-f ]+)`/.exec(manual) ?? []
  const documented = Buffer.from(hex.replaceAll(' ', ''), 'hex')
  expect(decodeClientFrame(documented)).toMatchObject({ type: 'hello', protocolMax: PROTOCOL_VERSION })

  const { addresses, runtime, time } = await createFakeCluster({ nodes: 1 })
  const sent: string[] = []
  const network: Network = {
    listen: (address, accept) => runtime.network.listen(address, accept),
    dial: (address, handlers) => {
      const connection = runtime.network.dial(address, handlers)
      const send = connection.send.bind(connection)
      return Object.assign(connection, {
        send: (frame: Uint8Array) => (sent.push(Buffer.from(frame).toString('hex')), send(frame)),
      })
    },
  }
  const cache = await time.until(connect(addresses, { runtime: { ...runtime, network } }))
  await time.until(cache.close())
  expect(sent[0]).toBe(documented.toString('hex'))
})
