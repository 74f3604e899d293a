// How the errors of an operation reach its caller.
import { QuorateError } from '@quorate/protocol'

/** Starts an operation. An error before it starts rejects its promise, as later ones do. */
export function started<T>(start: () => Promise<T>): Promise<T> {
  try {
    return start()
  } catch (error) {
    return Promise.reject(error)
  }
}

/** Resolves with the error of an operation in a batch: its keys fail by themselves. */
export async function settled<T>(promise: Promise<T>): Promise<T | QuorateError> {
  try {
    return await promise
  } catch (error) {
    if (error instanceof QuorateError) return error
    throw error
  }
}
