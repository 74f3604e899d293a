// What a program in TypeScript says of the package since cbdb6d64. It is compiled, with the types of today, and never run.
import { type Cache, type Client, type ClusterView, connect } from 'quorate'
import type { QuorateSessionStore } from 'quorate/express-session'
import type { QuorateNode } from 'quorate/node'
import { createTestCache, type TestClient } from 'quorate/testing'

export const client: Client = await connect()
export const cache: Cache = client
export const settled: Promise<void> = client.settled()

export const testClient: TestClient = await createTestCache()
export const mock: typeof connect = () => Promise.resolve(testClient)

export function replace(store: QuorateSessionStore, data: Parameters<QuorateSessionStore['set']>[1]): void {
  store.compareAndSet('id', 'generation', data, (error) => error)
}

export const copied = ({ underWay }: ClusterView): unknown[] =>
  underWay.map((move) => [move.coming.length, move.bytes, move.copiedBytes])

export const stallMsOf = (node: QuorateNode): number | undefined => node.status().starvation?.ownStallMs
