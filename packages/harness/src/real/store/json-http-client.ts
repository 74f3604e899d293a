// A client for stores that speak JSON over HTTP. It sticks to one machine until a request fails, like an application that runs next to the
// store.
import type { Machine } from '../../shared/lab/machine.ts'

/** Longer than an election, so that few writes end with an unknown outcome. */
const TIMEOUT_MS = 3_000

let callers = 0

/**
 * Returns a function that sends a JSON request to this port and resolves with the response. On an HTTP error, the body is the error
 * message.
 */
export function jsonHttpClient<Answer>(
  machines: readonly Machine[],
  port: string,
  timeoutMs: number = TIMEOUT_MS,
): (path: string, request: object) => Promise<Answer> {
  // Spread clients evenly, so that every machine has some, including a machine that is partitioned off.
  let at = callers++
  return async (path, request) => {
    const machine = machines[at % machines.length]
    try {
      return (await post(`http://${machine?.address(port).listen}${path}`, request, timeoutMs)) as Answer
    } catch (error) {
      at += 1
      throw error
    }
  }
}

async function post(url: string, request: object, timeoutMs: number): Promise<unknown> {
  const response = await fetch(url, {
    method: 'POST',
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(timeoutMs),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(text)
  return JSON.parse(text)
}
