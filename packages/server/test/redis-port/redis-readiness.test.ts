import { expect, onTestFinished, test } from 'vitest'
import { openOperatorHttp } from '../../src/operator-port/operator-http.ts'
import { RedisReadiness } from '../../src/redis-port/redis-readiness.ts'
import { operatorDeps } from '../support/operator-deps.ts'

/** `answers` says how a dial of each node ends. n1 is the own node. */
function readinessOf(answers: Record<string, 'opens' | 'refused' | 'silent' | 'down'>) {
  const dials: string[] = []
  const readiness = new RedisReadiness({
    timers: { after: (_, run) => ({ cancel: clearImmediate.bind(null, setImmediate(run)) }) },
    members: () =>
      Object.entries(answers).map(([name, answer]) => ({
        name,
        clientAddress: name,
        peerAddress: name,
        isOwn: name === 'n1',
        isActive: answer !== 'down',
      })),
    network: {
      dial: (name, handlers) => {
        dials.push(name)
        if (answers[name] !== 'silent')
          queueMicrotask(() =>
            answers[name] === 'opens' ? handlers.opened() : handlers.closed('ECONNREFUSED'),
          )
        return { close: () => handlers.closed('closed by this side') }
      },
    },
  })
  return { check: () => readiness.check(), dials }
}

test.each([
  [{ n1: 'opens', n2: 'opens', n3: 'opens' }, true],
  [{ n1: 'refused', n2: 'opens', n3: 'opens' }, false],
  [{ n1: 'opens', n2: 'refused', n3: 'refused' }, false],
  [{ n1: 'opens', n2: 'refused', n3: 'down' }, true],
  [{ n1: 'opens', n2: 'refused', n3: 'opens' }, true],
  [{ n1: 'opens', n2: 'down', n3: 'down' }, true],
  [{ n1: 'opens', n2: 'silent', n3: 'silent' }, true],
  [{ n1: 'opens' }, true],
])('with %j, the Redis port is ready: %s', async (answers, ok) => {
  expect(await readinessOf(answers).check()).toMatchObject({ name: 'redis port', ok })
})

test('the check does not claim to reach a node that has not answered yet', async () => {
  const detailOf = async (n2: string) => (await readinessOf({ n1: 'opens', n2 }).check()).detail
  expect([await detailOf('silent'), await detailOf('opens')]).toEqual([
    'still connecting',
    'reaches the nodes',
  ])
})

test('a node is dialled until it has answered once', async () => {
  const answers = { n1: 'opens', n2: 'refused' }
  const { check, dials } = readinessOf(answers)
  expect(await check()).toMatchObject({ ok: false, detail: 'cannot connect to n2 (ECONNREFUSED)' })
  answers.n2 = 'opens'
  expect([(await check()).ok, (await check()).ok, dials]).toEqual([true, true, ['n1', 'n2', 'n2']])
})

test('a failed check fails /readyz, and the metric of readiness', async () => {
  const port = await openOperatorHttp(operatorDeps({ checkRedis: readinessOf({ n1: 'refused' }).check }))
  onTestFinished(() => port.close())
  const get = async (path: string): Promise<string> => (await fetch(`http://${port.address}${path}`)).text()
  expect(await get('/metrics')).toMatch(/^quorate_ready\{node="n1"\} 0$/m)
  expect(await get('/readyz')).toBe('not ready: redis port\n')
})
