// Which address hints a node sends. In a cluster the two directions replace each other, because a hello also carries an address, so only
// this test tells them apart.
import { describe, expect, it } from 'vitest'
import { AddressGossip } from '../../../src/replication/links/address-gossip.ts'

/** Each peer's address in the map is its name. `reached` gives the address at which its link is up, or null if the link is down. */
function hintsAfterConnecting(connected: string, reached: Record<string, string | null>): string[] {
  const hints: string[] = []
  const peers = Object.entries(reached).map(([name, address]) => {
    const send = ({ dirId, peerAddress }) => hints.push(`to ${name}: ${dirId} is at ${peerAddress}`)
    const link = { ready: address !== null, address: address ?? 'last-tried', send }
    return [name, { node: { dirId: name, peerAddress: name }, link }]
  })
  const linkedBoot = (name) => (reached[name] === null ? null : 1)
  new AddressGossip({ linkedBoot }, new Map(peers)).peerConnected(connected)
  return hints
}

describe('a peer that connects', () => {
  it('learns the addresses of the peers that moved before', () => {
    expect(hintsAfterConnecting('n2', { n1: 'x1', n2: 'n2', n3: 'n3', n4: null })).toEqual([
      'to n2: n1 is at x1',
    ])
  })

  it('is announced to the linked peers if it has moved', () => {
    expect(hintsAfterConnecting('n2', { n1: 'n1', n2: 'x2', n3: 'n3', n4: null })).toEqual([
      'to n1: n2 is at x2',
      'to n3: n2 is at x2',
    ])
  })
})
