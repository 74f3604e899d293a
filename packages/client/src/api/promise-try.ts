// Delivers an operation's synchronous errors through its promise.

/** Calls `start`, and turns a synchronous exception into a rejected promise. */
export function promiseTry<T>(start: () => Promise<T>): Promise<T> {
  try {
    return start()
  } catch (error) {
    return Promise.reject(error)
  }
}
