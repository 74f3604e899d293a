// Generates load for the ceiling, the reference system without consensus. To keep client overhead minimal, each response triggers one batch
// that replaces the completed operations. A client of a fleet has nothing to batch, so it has a promise for each operation.
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { type CeilingOperation, pack, socketOptions, unpackIds, unpackIdsAndValues } from '../ceiling/wire.ts'
import { runLoad, type Target, type TargetLoad, valueOf } from './target.ts'

const CONNECTIONS_MAX = 8

export async function connectCeiling(address: string): Promise<Target> {
  const sockets = Array.from(
    { length: CONNECTIONS_MAX },
    () => new WebSocket(`ws://${address}`, socketOptions),
  )
  await Promise.all(sockets.map((socket) => once(socket, 'open')))
  return async (work) => {
    const [first] = sockets
    if (first !== undefined && work.isFleet === true) return runConfirmed(first, work)
    const used = sockets.slice(0, work.outstanding)
    await Promise.all(used.map((socket) => runBatches(socket, work, work.outstanding / used.length)))
  }
}

async function runConfirmed(socket: WebSocket, work: TargetLoad): Promise<void> {
  const value = valueOf(work.valueBytes)
  const waiting = new Map<number, () => void>()
  let next = 0
  const send = (key: string, operand: Uint8Array | true): Promise<void> =>
    new Promise((resolve) => {
      const id = next++
      waiting.set(id, resolve)
      socket.send(pack([[id, key, operand] satisfies CeilingOperation]))
    })
  socket.on('message', (data: Uint8Array) => {
    for (const id of unpackIdsAndValues(data)) {
      if (typeof id !== 'number') continue
      waiting.get(id)?.()
      waiting.delete(id)
    }
  })
  await new Promise((resolve, reject) => {
    socket.on('close', () => reject(new Error('the ceiling server closed a connection')))
    runLoad(
      work,
      (key) => send(key, true),
      (key) => send(key, value),
    ).then(resolve, reject)
  })
  socket.removeAllListeners('message').removeAllListeners('close')
}

function runBatches(socket: WebSocket, work: TargetLoad, outstanding: number): Promise<void> {
  const value = valueOf(work.valueBytes)
  /** The start time of each operation in flight, keyed by its id on this connection. */
  const startedAtMs = new Map<number, number>()
  let next = 0
  const operations = (count: number): CeilingOperation[] => {
    const nowMs = performance.now()
    const batch: CeilingOperation[] = []
    while (batch.length < count) {
      const key = work.nextKey()
      if (key === null) break
      const id = next++
      startedAtMs.set(id, nowMs)
      batch.push(work.kind === 'write' ? [id, key, value] : [id, key])
    }
    return batch
  }
  return new Promise((resolve, reject) => {
    const end = (): void => {
      socket.removeAllListeners('message')
      socket.removeAllListeners('close')
      resolve()
    }
    const proceed = (count: number): void => {
      const batch = operations(count)
      if (batch.length > 0) socket.send(pack(batch))
      else if (startedAtMs.size === 0) end()
    }
    socket.on('close', () => reject(new Error('the ceiling server closed a connection')))
    socket.on('message', (data: Uint8Array) => {
      const ids = unpackIds(data)
      const nowMs = performance.now()
      for (const id of ids) {
        work.completed(nowMs - (startedAtMs.get(id) ?? nowMs))
        startedAtMs.delete(id)
      }
      proceed(ids.length)
    })
    proceed(Math.ceil(outstanding))
  })
}
