import { createSeededRandom, type Network, VirtualTime } from '@quorate/runtime'
import { expect, test, vi } from 'vitest'
import { LinkDialler } from '../../../src/replication/links/link-dialler.ts'
import { PeerSearch } from '../../../src/replication/links/peer-search.ts'

const mock = () => vi.fn<(...args: unknown[]) => never>()

test.each([
  [undefined, 'no answer'],
  ['DNS is slow', 'DNS is slow'],
])('an unanswered dial whose DNS problem is %j is reported as %j', (dnsProblem, reason) => {
  const network: Network = {
    listen: mock(),
    dial: (remote) => ({ remote, dnsProblem, bufferedBytes: 0, send: mock(), close: mock() }),
  }
  const [dialFailed, failed, address] = [mock(), mock(), () => 'n3:1']
  const { timers } = new VirtualTime()
  const dialler = new LinkDialler(
    { address, network, timers, random: createSeededRandom(1), dialFailed },
    mock(),
  )
  const search = new PeerSearch({
    network,
    next: address,
    failed,
    hello: mock(),
    welcomed: mock(),
    refused: mock(),
  })
  for (let tick = 0; tick < 30; tick += 1) {
    dialler.check()
    search.tick()
  }
  for (const report of [dialFailed, failed]) expect(report).toHaveBeenCalledWith('n3:1', reason)
})
