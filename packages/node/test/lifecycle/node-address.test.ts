// Which address a node tells others of itself.
import { QuorateError } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { createNode, type NodeOptions } from '../../src/index.ts'
import { resolveNodeOptions } from '../../src/lifecycle/resolve-options.ts'
import { PortAddress, NodeAddresses } from '../../src/lifecycle/node-address.ts'
import { TestCluster } from '../support/cluster.ts'
import { clientAddress, peerAddress } from '../support/machine.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

describe('the address that others are told', () => {
  const bound = (listens: string, advertised?: string): PortAddress => {
    const address = new PortAddress('clients', '127.0.0.1:0', advertised)
    address.bound(listens)
    return address
  }

  it('is where the node listens, unless something else is advertised', () => {
    expect(bound('127.0.0.1:41234').advertisedAddress(undefined)).toBe('127.0.0.1:41234')
    expect(bound('127.0.0.1:41234').advertisedAddress('10.0.0.1:1')).toBe('127.0.0.1:41234')
    expect(bound('0.0.0.0:7400', 'cache.example:80').advertisedAddress('10.0.0.1:1')).toBe('cache.example:80')
  })

  it('stays what it was where the node listens everywhere, but for the port', () => {
    expect(bound('0.0.0.0:7401').advertisedAddress('10.0.0.1:7400')).toBe('10.0.0.1:7401')
    expect(bound('[::]:7401').advertisedAddress('[2001:db8::1]:7400')).toBe('[2001:db8::1]:7401')
    // A node that has always told a wildcard goes on with it.
    expect(bound('0.0.0.0:7401').advertisedAddress('0.0.0.0:7400')).toBe('0.0.0.0:7401')
  })

  it('is another one than this machine itself uses', () => {
    const local = ['0.0.0.0:1', '[::]:1', '10.0.0.1:1'].map((listens) => bound(listens, 'a:1').local)
    expect(local).toEqual(['127.0.0.1:1', 'localhost:1', '10.0.0.1:1'])
  })
})

describe('a node', () => {
  it.each<Partial<NodeOptions>>([
    { advertise: '0.0.0.0:7400' },
    { advertise: ':7400' },
    { peerAdvertise: '[::0]:7500' },
    { peerAdvertise: 'n1.example:0' },
    { peerAdvertise: 'n1.example' },
  ])('is not made to advertise what nobody can dial: %j', (options) => {
    const [name = ''] = Object.keys(options)
    expect(() => createNode({ name: 'n1', dataDirectory: 'nowhere', ...options })).toThrow(RangeError)
    expect(() => createNode({ name: 'n1', dataDirectory: 'nowhere', ...options })).toThrow(name)
  })

  it('tells everybody what it advertises, read as people write it', async () => {
    const cluster = new TestCluster()
    const [first, ...others] = cluster.machines
    first?.start({ advertise: ' Cache.example:80 ', listen: '0.0.0.0:7400' })
    for (const machine of others) machine.start()
    await cluster.served()
    const reported = (): (string | undefined)[] =>
      cluster.machines.map(
        (machine) => machine.status()?.nodes.find(({ name }) => name === 'n1')?.clientAddress,
      )
    await cluster.until('all know', () => reported().every((address) => address === 'cache.example:80'))
    expect(first?.node?.clientAddress).toBe('cache.example:80')
    expect(first?.node?.endpoint).toBe('quorate://127.0.0.1:7400')
    expect(first?.saw('address_unknown')).toEqual([])
  })

  it.each([
    [{ listen: '0.0.0.0:7400' }, '--advertise'],
    [{ peerListen: ':7500' }, '--peer-advertise'],
    [
      { listen: '[::]:7400', peerListen: '[::]:7500' },
      '--advertise HOST:PORT (advertise) for clients, --peer-',
    ],
  ])(
    'that begins, listens everywhere (%j) and does not say where it is, is refused',
    async (options, flag) => {
      const cluster = new TestCluster({ names: ['n1'] })
      const machine = cluster.machine('n1')
      machine.start(options)
      await cluster.until('it is refused', () => machine.refused !== null)
      const { refused } = machine
      expect(refused).toBeInstanceOf(QuorateError)
      expect(refused).toMatchObject({ code: 'ARGUMENT_INVALID', hint: expect.stringContaining(flag) })
      machine.crash({ powerLoss: false })
      machine.start()
      await cluster.served()
    },
  )

  it('that is a cluster of its own may listen everywhere, for programs on its machine, and is warned', () => {
    const options = resolveNodeOptions({ name: 'n1', dataDirectory: 'nowhere', listen: '0.0.0.0:7400' })
    const warned: unknown[] = []
    new NodeAddresses(options).check(true, (event) => warned.push(event))
    expect(warned).toMatchObject([{ code: 'address_unknown', addresses: ['0.0.0.0:7400'] }])
  })

  it('that has always listened everywhere is warned and goes on, and what is known of it stays', async () => {
    const cluster = new TestCluster()
    const machine = (await cluster.formed()) && cluster.machine('n1')
    machine.crash({ powerLoss: false })
    machine.start({ listen: '0.0.0.0:7400' })
    await cluster.until('it is back', () => machine.shard(1)?.leader != null)
    await cluster.run(2_000)
    expect(machine.saw('address_unknown')).toMatchObject([{ addresses: ['0.0.0.0:7400'] }])
    const known = cluster
      .machine('n2')
      .status()
      ?.nodes.find(({ name }) => name === 'n1')
    expect(known).toMatchObject({ clientAddress: clientAddress('n1'), peerAddress: peerAddress('n1') })
  })
})
