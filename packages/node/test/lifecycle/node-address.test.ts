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

describe('advertised addresses', () => {
  const bound = (listens: string, advertised?: string): PortAddress => {
    const address = new PortAddress('clients', '127.0.0.1:0', advertised)
    address.bound(listens)
    return address
  }

  it('a node advertises its listen address unless an advertise address is set', () => {
    expect(bound('127.0.0.1:41234').advertisedAddress(undefined)).toBe('127.0.0.1:41234')
    expect(bound('127.0.0.1:41234').advertisedAddress('10.0.0.1:1')).toBe('127.0.0.1:41234')
    expect(bound('0.0.0.0:7400', 'cache.example:80').advertisedAddress('10.0.0.1:1')).toBe('cache.example:80')
  })

  it('a node that listens on a wildcard address keeps its previously advertised host, with the new port', () => {
    expect(bound('0.0.0.0:7401').advertisedAddress('10.0.0.1:7400')).toBe('10.0.0.1:7401')
    expect(bound('[::]:7401').advertisedAddress('[2001:db8::1]:7400')).toBe('[2001:db8::1]:7401')
    // A node that has always told a wildcard goes on with it.
    expect(bound('0.0.0.0:7401').advertisedAddress('0.0.0.0:7400')).toBe('0.0.0.0:7401')
  })

  it("a node's local address comes from its listen address, not from its advertised address", () => {
    const local = ['0.0.0.0:1', '[::]:1', '10.0.0.1:1'].map((listens) => bound(listens, 'a:1').local)
    expect(local).toEqual(['127.0.0.1:1', 'localhost:1', '10.0.0.1:1'])
  })
})

describe('nodes', () => {
  it.each<Partial<NodeOptions>>([
    { advertise: '0.0.0.0:7400' },
    { advertise: ':7400' },
    { peerAdvertise: '[::0]:7500' },
    { peerAdvertise: 'n1.example:0' },
    { peerAdvertise: 'n1.example' },
  ])('createNode refuses an advertised address that cannot be dialled: %j', (options) => {
    const [name = ''] = Object.keys(options)
    expect(() => createNode({ name: 'n1', dataDirectory: 'nowhere', ...options })).toThrow(RangeError)
    expect(() => createNode({ name: 'n1', dataDirectory: 'nowhere', ...options })).toThrow(name)
  })

  it('every node learns the normalized form of the address that a node advertises', async () => {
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
    'a new node that listens on a wildcard address (%j) without an advertise address is refused',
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

  it('two running nodes that advertise one client address each log the name of the other', async () => {
    const cluster = new TestCluster()
    for (const machine of cluster.machines)
      machine.start(machine.name === 'n3' ? {} : { advertise: 'balancer:7400' })
    await cluster.served()
    expect(cluster.machines.map((machine) => machine.saw('address_shared'))).toMatchObject([
      [{ name: 'n2', clientAddress: 'balancer:7400' }],
      [{ name: 'n1', clientAddress: 'balancer:7400' }],
      [],
    ])
  })

  it('no node warns if a new node takes the client address of a lost member', async () => {
    const cluster = new TestCluster()
    await cluster.formed()
    cluster.machine('n3').crash({ powerLoss: false })
    const successor = cluster.extra('n4')
    successor.start({ advertise: clientAddress('n3'), bootstrap: [], join: [peerAddress('n1')] })
    const holders = () =>
      successor.status()?.nodes.filter((node) => node.clientAddress === clientAddress('n3'))
    await cluster.until('the map has both', () => holders()?.length === 2)
    await cluster.run(1_000)
    expect([...cluster.machines, successor].flatMap((machine) => machine.saw('address_shared'))).toEqual([])
  })

  it('a malformed address loses its secret before any event can repeat it', () => {
    const { join } = resolveNodeOptions({ name: 'n1', dataDirectory: 'nowhere', join: ['a:1?token=SECRET'] })
    expect(join).toEqual(['a:1?***'])
  })

  it('a single-node cluster may listen on a wildcard address, and gets a warning', () => {
    const options = resolveNodeOptions({
      name: 'n1',
      dataDirectory: 'nowhere',
      listen: '0.0.0.0:7400',
      insecureNetwork: true,
    })
    const warned: unknown[] = []
    new NodeAddresses(options).check(true, (event) => warned.push(event))
    expect(warned).toMatchObject([{ code: 'address_unknown', addresses: ['0.0.0.0:7400'] }])
  })

  it('an existing node that restarts on a wildcard address gets a warning and keeps its addresses in the map', async () => {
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
