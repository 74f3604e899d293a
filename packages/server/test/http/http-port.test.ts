import { OriginGuard } from '@quorate/transport'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { HostGuard } from '../../src/http/host-guard.ts'
import { openHttpPort } from '../../src/http/http-port.ts'

test('a silent connection and an unfinished request are closed after the request timeout', async () => {
  const http = await openHttpPort({
    address: '127.0.0.1:0',
    pages: new OriginGuard([], () => {}),
    hosts: new HostGuard([], [], () => {}),
    tls: null,
    requestTimeoutMs: 100,
    answer: async () => ({ status: 200, body: '' }),
  })
  onTestFinished(() => http.close())
  const replies = ['', 'GET /healthz HTTP/1.1\r\nHost: '].map((sent) => {
    const socket = connect(Number(http.address.split(':')[1]), '127.0.0.1')
    socket.write(sent)
    return text(socket)
  })
  for (const reply of await Promise.all(replies)) expect(reply).toMatch(/^HTTP\/1\.1 408/)
})
