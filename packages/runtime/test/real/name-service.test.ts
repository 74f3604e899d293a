import { createSocket } from 'node:dgram'
import dns from 'node:dns'
import { once } from 'node:events'
import type { LookupFunction } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createRealNameService, searchedNames } from '../../src/real/name-service.ts'

test.each([
  ['n1', '', ['n1']],
  ['n1', 'search .', ['n1']],
  ['n1', 'domain old\nsearch a.test b.test\n', ['n1.a.test', 'n1.b.test', 'n1']],
  ['n1.db', 'search test', ['n1.db', 'n1.db.test']],
  ['n1.db', 'search test\noptions edns0 ndots:5', ['n1.db.test', 'n1.db']],
  ['n1.', 'search test', ['n1.']],
  ['localhost', 'search test', []],
])('a probe for %s with %j tries %j', (host, resolvConf, names) => {
  expect(searchedNames(host, resolvConf)).toEqual(names)
})

test('a probe succeeds only if the name server has an address, and answers for both families', async () => {
  const server = createSocket('udp4', (query, { port, address }) => {
    const end = query.indexOf(0, 12) + 5
    const name = query.toString('latin1', 13, 17).toLowerCase()
    const isIpv4 = query.readUInt16BE(end - 4) === 1
    if (name === 'half' && !isIpv4) return
    const record = isIpv4 && name !== 'gone' ? 'c00c000100010000000000047f000001' : ''
    const header = `818${name === 'gone' ? 3 : 0}0001000${record === '' ? 0 : 1}00000000`
    const reply = query.toString('hex', 0, 2) + header + query.toString('hex', 12, end) + record
    server.send(Buffer.from(reply, 'hex'), port, address)
  })
  await once(server.bind(0, '127.0.0.1'), 'listening')
  const { Resolver } = dns.promises
  const mock = vi.spyOn(dns.promises, 'Resolver').mockImplementation(function (options) {
    const resolver = new Resolver(options)
    resolver.setServers([`127.0.0.1:${server.address().port}`])
    return resolver
  })
  onTestFinished(() => {
    mock.mockRestore()
    server.close()
  })
  const names = createRealNameService()
  await vi.waitUntil(() => names.probe('here.test.'), 10_000)
  expect(await names.probe('gone.test.')).toBe(false)
  expect(await names.probe('half.test.')).toBe(false)
})

test('a replacement of dns.lookup may answer with a single address', async () => {
  const lookup: LookupFunction = (_host, _options, answer) => answer(null, '::1', 6)
  const mock = vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup)
  onTestFinished(() => mock.mockRestore())
  expect(await createRealNameService().query('n1')).toEqual([{ address: '::1', family: 6 }])
})
