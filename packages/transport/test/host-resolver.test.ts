// Dials share DNS queries, on virtual time.
import { type HostAddress, NetworkError, type Timer, VirtualTime } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { HostResolver, HOSTS_MAX } from '../src/dns/host-resolver.ts'

/** An address or an error code, and the ms until it arrives. */
type Reply = readonly [string, number]
const SILENT: Reply = ['EAI_AGAIN', 10_000]

function setUp() {
  const time = new VirtualTime()
  const zone: Record<string, Reply> = {}
  const seen = { queries: [] as string[], probes: 0, inFlight: 0, inFlightMax: 0, probeFindsAll: false }
  const sleep = (ms: number) => new Promise<void>((resolve) => void time.timers.after(ms, resolve))
  const replyTo = (host: string): Reply => zone[host] ?? ['old', 1]
  const query = async (host: string): Promise<HostAddress[]> => {
    const [address, ms] = replyTo(host)
    seen.queries.push(host)
    seen.inFlightMax = Math.max(seen.inFlightMax, (seen.inFlight += 1))
    await sleep(ms)
    seen.inFlight -= 1
    if (address.startsWith('E')) throw new NetworkError(address, address)
    return [{ address, family: 4 }]
  }
  const probe = async (host: string): Promise<boolean> => {
    seen.probes += 1
    await sleep(1)
    return seen.probeFindsAll || replyTo(host)[1] === 1
  }
  const keepingAlive = new Set<Timer>()
  const after = (ms: number, callback: () => void): Timer => {
    const timer = time.timers.after(ms, () => {
      keepingAlive.delete(timer)
      callback()
    })
    keepingAlive.add(timer)
    return { cancel: () => timer.cancel(), keepAlive: (keeps) => keeps || keepingAlive.delete(timer) }
  }
  const resolver = new HostResolver(
    { query, probe },
    { clock: time.clock, timers: { ...time.timers, after } },
  )
  const begin = (host: string) =>
    new Promise<Reply>((resolve) => {
      const begunAt = time.nowMs
      resolver.resolve(host, (result) =>
        resolve([
          Array.isArray(result) ? result.map(({ address }) => address).join() : result.message,
          time.nowMs - begunAt,
        ]),
      )
    })
  const wait = (ms: number) => time.until(sleep(ms))
  const dial = (host: string, reply: Reply) => {
    zone[host] = reply
    return time.until(begin(host))
  }
  /** Opens three connections to each host twice a second. */
  const redial = async (hosts: readonly string[], reply: Reply, forMs: number) => {
    for (const host of hosts) zone[host] = reply
    for (let ms = 0; ms < forMs; ms += 500) {
      for (const host of [...hosts, ...hosts, ...hosts]) void begin(host)
      await wait(500)
    }
  }
  return { resolver, keepingAlive, seen, dial, redial, wait }
}

test.each([1, 999])('if DNS answers in %i ms, every dial gets the current address', async (ms) => {
  const { dial, seen } = setUp()
  for (const address of ['old', 'new', 'EAI_AGAIN', 'ENOTFOUND', 'newer'])
    expect(await dial('n3', [address, ms])).toEqual([address, ms])
  expect(seen.probes).toBe(ms === 1 ? 0 : 5)
})

test('the redials of a silent name hold one thread, and delay no other name', async () => {
  const { dial, redial, seen, resolver } = setUp()
  await redial(['n3'], SILENT, 25_000)
  expect(seen).toMatchObject({ inFlightMax: 1, probes: 50 })
  expect(await dial('n1', ['old', 1])).toEqual(['old', 1])
  expect(['n1', 'n3'].map((host) => resolver.isSlow(host))).toEqual([false, true])
})

test('names that have timed out take turns at one thread, and a name that is back skips the queue', async () => {
  const { dial, redial, seen } = setUp()
  const hosts = ['n3', 'n4', 'n5']
  await redial(hosts, SILENT, 11_000)
  Object.assign(seen, { inFlightMax: 0, queries: [] })
  await redial(hosts, SILENT, 30_000)
  expect(seen).toMatchObject({ inFlightMax: 1, queries: ['n4', 'n5', 'n3'] })
  expect(await dial('n5', ['new', 1])).toEqual(['new', 2])
})

test('a late answer serves while the next query is slow, until that query replaces it', async () => {
  const { dial, wait } = setUp()
  expect(await dial('n3', ['old', 5_000])).toEqual(['old', 5_000])
  expect(await dial('n3', ['new', 5_000])).toEqual(['old', 350])
  await wait(60_000)
  expect(await dial('n3', ['newer', 5_000])).toEqual(['new', 1_000])
})

test('the last answer outlives a failure of DNS, but not the removal of the name', async () => {
  const { dial, wait } = setUp()
  await dial('n3', ['old', 1])
  await dial('n3', ['EAI_AGAIN', 1])
  expect(await dial('n3', ['ENOTFOUND', 2_000])).toEqual(['old', 1_000])
  await wait(2_000)
  expect(await dial('n3', ['new', 2_000])).toEqual(['new', 2_000])
})

test('a new address does not wait for a lost query, whose late answer is ignored', async () => {
  const { dial, redial, wait } = setUp()
  await dial('n3', ['old', 1])
  await redial(['n3'], ['old', 5_000], 2_000)
  expect(await dial('n3', ['new', 1])).toEqual(['new', 2])
  await wait(5_000)
  expect(await dial('n3', SILENT)).toEqual(['new', 1_000])
})

test('a name holds two threads at most, even if only the probes are answered', async () => {
  const { redial, seen } = setUp()
  seen.probeFindsAll = true
  await redial(['n3'], SILENT, 25_000)
  expect(seen.inFlightMax).toBe(2)
})

test('a query that never ends collects no waiters', async () => {
  expect(await setUp().dial('n3', ['old', 1e9])).toEqual(['no answer for n3', 60_250])
})

test('the dials that wait for a slow query do not keep the process alive', async () => {
  const { redial, keepingAlive } = setUp()
  await redial(['n3'], SILENT, 1_000)
  expect(keepingAlive.size).toBe(0)
})

test('only the least recently dialled host is forgotten', async () => {
  const { dial, redial } = setUp()
  const others = Array.from({ length: HOSTS_MAX - 1 }, (_, at) => `other${at}`)
  for (const host of ['n1', 'n2', 'n1']) await dial(host, ['old', 1])
  await redial(others, ['old', 1], 1)
  expect(await dial('n1', SILENT)).toEqual(['old', 1_000])
  expect(await dial('n2', SILENT)).toEqual(SILENT)
})
