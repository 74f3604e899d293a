// How the errors of an operation reach its caller.

/** Starts an operation. An error before it starts rejects its promise, as later ones do. */
export function promiseTry<T>(start: () => Promise<T>): Promise<T> {
  try {
    return start()
  } catch (error) {
    return Promise.reject(error)
  }
}
