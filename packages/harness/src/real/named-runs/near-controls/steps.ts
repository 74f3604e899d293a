// The scenario that `near-controls` runs on every store: a reader caches a key and is partitioned away, and then a writer changes the key.
import { setTimeout as sleep } from 'node:timers/promises'
import { bothWays, CLIENTS } from '../../../shared/lab/network.ts'
import { ProxiesNetwork } from '../../lab/network/proxies.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { freePorts } from '../../processes/free-ports.ts'
import { type ContenderServer, type KeyClient, WRITE_TIMEOUT_MS } from './contender.ts'
import { Recorder, type Step, within } from './recorder.ts'

const KEY = 'k'
const SERVER = 'server'
const TO_READER = [{ from: SERVER, to: CLIENTS }]
const DELAY_MS = 3000
const READ_PAUSE_MS = 100
/** A read that completes within this time while the link is cut must have come from the client's cache. */
const CACHED_MS = 100
const TIMEOUT_MS = 60_000

/**
 * Runs the scenario and resolves with its history. For `slowMs` before the cut, messages from server to reader are delayed by three
 * seconds.
 */
export async function runSteps(server: ContenderServer, slowMs: number): Promise<readonly Step[]> {
  const network = new ProxiesNetwork()
  const [port = 0] = await freePorts(1)
  await network.open(port, SERVER, Number(new URL(`tcp://${server.address}`).port))
  const clients: KeyClient[] = []
  const end = new AbortController()
  try {
    const writer = await server.connect(server.address)
    clients.push(writer)
    await writer.get('connected')
    const reader = await server.connect(`127.0.0.1:${port}`)
    clients.push(reader)
    const recorder = new Recorder(KEY)
    const cutLink = () => network.impair(bothWays(TO_READER), { cut: 'drop' })

    await recorder.write(writer, 'old', WRITE_TIMEOUT_MS)
    // Verify that the key is cached, because a client that caches nothing would pass trivially.
    const isCached = await waitFor(async () => {
      await recorder.read(reader)
      const trial = await cutLink()
      const value = await within(CACHED_MS, reader.get(KEY))
      await trial.end()
      return value === 'old' ? true : null
    }, TIMEOUT_MS)
    if (isCached === null) throw new Error('the reader never answered from its cache')

    const reading = keepReading(recorder, reader, end.signal)
    const slow = slowMs === 0 ? null : await network.impair(TO_READER, { delayMs: DELAY_MS })
    if (slow !== null) await sleep(slowMs)
    const cut = await cutLink()
    await recorder.write(writer, 'new', WRITE_TIMEOUT_MS)
    await recorder.read(reader)
    await cut.end()
    await slow?.end()

    // Verify that the reader recovers, because a client that never answers again would pass trivially.
    const isBack = await waitFor(
      async () => ((await recorder.read(reader)) === 'new' ? true : null),
      TIMEOUT_MS,
    )
    if (isBack === null) throw new Error('the reader did not see the new value after the partition healed')
    end.abort()
    await reading
    return recorder.steps
  } finally {
    end.abort()
    for (const client of clients) await client.close()
    await network.dispose()
  }
}

/** Keeps reading the key, because an unused cache might let its entries expire, which would make the test too easy. */
async function keepReading(recorder: Recorder, reader: KeyClient, end: AbortSignal): Promise<void> {
  while (!end.aborted) {
    await recorder.read(reader)
    await sleep(READ_PAUSE_MS)
  }
}
