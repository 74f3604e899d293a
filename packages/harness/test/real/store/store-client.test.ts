import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import type { Machine } from '../../../src/shared/lab/machine.ts'
import { type StoreClient, workloadClient } from '../../../src/shared/store/client.ts'
import { jsonHttpClient } from '../../../src/real/store/json-http-client.ts'
import type { PlannedOperation } from '../../../src/shared/history/plan.ts'

const plan = (f: PlannedOperation['f'], argument: string | number | null = null): PlannedOperation => ({
  f,
  key: 'k',
  argument,
  expectedVersion: null,
})

/** A client whose calls all end with this error. */
function failing(error: Error): StoreClient {
  const fail = async (): Promise<never> => {
    throw error
  }
  return { get: fail, set: fail, del: fail, incr: fail }
}

test('a failed write has an unknown outcome, unless the store refused it', async () => {
  const client = workloadClient({
    ...failing(new Error('timed out')),
    del: () => Promise.reject(new Error('too many')),
    isRefused: ({ message }) => message === 'too many',
  })
  expect(await client.execute(plan('set', 'a'))).toMatchObject({ type: 'info', error: 'timed out' })
  expect(await client.execute(plan('del'))).toMatchObject({ type: 'fail', error: 'too many' })
})

test('a failed read is recorded as having no effect', async () => {
  const client = workloadClient(failing(new Error('timed out')))
  expect(await client.execute(plan('get'))).toMatchObject({ type: 'fail', seen: null })
})

test('an operation that the store client does not implement throws instead of being recorded', async () => {
  const client = workloadClient(failing(new Error('timed out')))
  await expect(client.execute(plan('cas', 'a'))).rejects.toThrow('the client does not implement cas')
})

test('the answers of a store client are converted to the outcomes that workloads check', async () => {
  const client = workloadClient({
    get: async () => ({ text: '"there"', version: 5 }),
    set: async () => 7,
    del: async () => 0,
    cas: async (_, __, version) => (version === 6 ? 8 : null),
    incr: async (_, step) => step + 1,
  })
  const plans = [plan('get'), plan('set', 'a'), plan('del'), plan('cas', 'b'), plan('incr', 1)]
  const outcomes = []
  for (const planned of [...plans, { ...plan('cas', 'c'), expectedVersion: 6 }])
    outcomes.push(await client.execute(planned))
  expect(outcomes.map(({ type, applied, seen }) => [type, applied, seen])).toEqual([
    ['ok', false, { value: 'there', version: 5 }],
    ['ok', true, { value: 'a', version: 7 }],
    ['ok', false, { value: null, version: null }],
    ['ok', false, null],
    ['ok', true, { value: 2, version: null }],
    ['ok', true, { value: 'c', version: 8 }],
  ])
})

test('a store client without incr increments through conditional sets', async () => {
  const versions = [3, 4]
  const client: StoreClient = {
    ...failing(new Error('no answer')),
    get: async () => ({ text: '41', version: versions.shift() ?? 0 }),
    cas: async (_, text, version) => (version === 4 && text === '42' ? 5 : null),
  }
  delete client.incr
  expect(await workloadClient(client).execute(plan('incr', 1))).toMatchObject({
    type: 'ok',
    seen: { value: 42 },
  })
  // A read that fails has not added anything, a conditional set may have.
  const deaf = { ...client, get: () => Promise.reject(new Error('no answer')) }
  expect(await workloadClient(deaf).execute(plan('incr', 1))).toMatchObject({ type: 'fail' })
  const lost = { ...client, cas: () => Promise.reject(new Error('no answer')) }
  expect(await workloadClient(lost).execute(plan('incr', 1))).toMatchObject({ type: 'info' })
})

/** Lets a write call a server that answers like this; null: nobody listens any more. Returns how it ended. */
async function outcomeOf(listener: RequestListener | null): Promise<string> {
  const server = createServer(listener ?? (() => {}))
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  const listen = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve())
    })
  if (listener === null) await close()
  else onTestFinished(close)
  const machine = { address: () => ({ listen, advertise: listen }) } as unknown as Machine
  const call = jsonHttpClient<number>([machine], 'client')
  const client = workloadClient({
    ...failing(new Error('not called')),
    set: () => call('/', {}),
    isRefused: ({ message }) => message.includes('too many requests'),
  })
  return (await client.execute(plan('set', 'a'))).type
}

test('a request counts as failed if no server listens, or if the store refuses it', async () => {
  const refuse: RequestListener = (_, response) =>
    response.writeHead(429).end('{"error":"too many requests"}')
  expect(await outcomeOf(refuse)).toBe('fail')
  expect(await outcomeOf(null)).toBe('fail')
})

test('a request has an unknown outcome if its connection breaks, or if the store times out', async () => {
  expect(await outcomeOf((request) => request.socket.destroy())).toBe('info')
  const giveUp: RequestListener = (_, response) =>
    response.writeHead(503).end('{"error":"request timed out"}')
  expect(await outcomeOf(giveUp)).toBe('info')
})
