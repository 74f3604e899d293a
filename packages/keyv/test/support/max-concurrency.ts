import { tracingChannel } from 'node:diagnostics_channel'

/** Resolves with the result of the work, and with the most operations that clients had under way meanwhile. */
export async function mostAtOnce<T>(work: () => Promise<T>): Promise<[result: T, most: number]> {
  let [running, most] = [0, 0]
  const subscribers = {
    start: () => void (most = Math.max(most, (running += 1))),
    asyncStart: () => void (running -= 1),
    end: () => {},
    asyncEnd: () => {},
    error: () => {},
  }
  const channel = tracingChannel('quorate:command')
  channel.subscribe(subscribers)
  try {
    return [await work(), most]
  } finally {
    channel.unsubscribe(subscribers)
  }
}
