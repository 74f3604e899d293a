// A node's own clients say whose links they are.
import { decodeClientFrame, encodeServerFrame, NODE_FEATURES } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { withNodeLinks } from '../../src/internal-client/node-links.ts'
import { emptyMap } from '../../../node/test/support/empty-map.ts'

test('a welcome is answered with nodeLink before the client sees it', () => {
  const seen: unknown[] = []
  const dial = vi.fn<(...given: unknown[]) => object>(() => ({
    send: (frame: Uint8Array) => seen.push(decodeClientFrame(frame)),
  }))
  withNodeLinks({ dial }, () => 'n2').dial('n1:1', { frame: () => seen.push('welcomed') })
  const welcome = {
    protocol: 1,
    clusterId: emptyMap.clusterId,
    node: 'n1',
    boot: 1,
    features: NODE_FEATURES,
    map: emptyMap,
  }
  dial.mock.calls[0][1].frame(encodeServerFrame({ type: 'welcome', ...welcome }))
  expect(seen).toEqual([{ type: 'nodeLink', node: 'n2' }, 'welcomed'])
})
