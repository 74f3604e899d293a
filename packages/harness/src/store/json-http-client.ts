// Calls stores that speak JSON over HTTP. A client stays with one machine until that fails, as a program beside the store does.
import type { Machine } from '../lab/machine.ts'

/** Longer than an election, so that few writes have an open end. */
const TIMEOUT_MS = 3_000

let callers = 0

/** Returns a function that posts a request to this port, and resolves with the answer. An error has what the store says as its message. */
export function jsonHttpClient<Answer>(
  machines: readonly Machine[],
  port: string,
): (path: string, request: object) => Promise<Answer> {
  // Clients are spread evenly, so that each machine has some, also one that is cut off.
  let at = callers++
  return async (path, request) => {
    const machine = machines[at % machines.length]
    try {
      return (await post(`http://${machine?.address(port).listen}${path}`, request)) as Answer
    } catch (error) {
      at += 1
      throw error
    }
  }
}

async function post(url: string, request: object): Promise<unknown> {
  const response = await fetch(url, {
    method: 'POST',
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(text)
  return JSON.parse(text)
}
