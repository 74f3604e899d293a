// Gives ioredis the options of docs/guide/redis-connections.md, "Timeouts and resending".
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test, vi } from 'vitest'

function advisedOptions(): Record<string, unknown> {
  const page = readFileSync(new URL('../../../../docs/guide/redis-connections.md', import.meta.url), 'utf8')
  const [row = ''] = /^\| ioredis \|.*$/m.exec(page) ?? []
  const options = [...row.matchAll(/`(\w+): (\w+)`/g)]
  return Object.fromEntries(
    options.map(([, name = '', value = '']): [string, unknown] => [name, JSON.parse(value)]),
  )
}

// The workspace has only ioredis 6, so a silent server stands in for the call that ioredis 5 forgets when it reconnects.
test('with the advised options, a call without a reply outlasts the wait for a leader and then fails', async () => {
  const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const noHandshake = { protocol: 2, enableReadyCheck: false, disableClientInfo: true } as const
  const redis = new Redis({ ...advisedOptions(), ...noHandshake, host: '127.0.0.1', port })
  onTestFinished(() => {
    vi.useRealTimers()
    redis.disconnect()
    server.close()
  })
  await once(redis, 'ready')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const errors: string[] = []
  void redis.incr('n').catch((error: unknown) => errors.push(String(error)))
  await vi.advanceTimersByTimeAsync(5_000)
  expect(errors).toEqual([])
  await vi.advanceTimersByTimeAsync(5_000)
  expect(errors).toEqual(['Error: Command timed out'])
})
