// Calls a user's loader.
import type { LoadContext, Loader } from '../api/get-or-set-options.ts'
import { callbackError } from '../api/named-error.ts'
import { onAbort } from '../time/abort-listeners.ts'

/** Settles as the loader does, but rejects with the signal's reason as soon as the signal aborts, even if the loader ignores it. */
export function callLoader<V>(loader: Loader<V, LoadContext>, context: LoadContext): Promise<V> {
  const { signal } = context
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error)
    if (signal.aborted) return abort()
    const stopListening = onAbort(signal, abort)
    // An aborted loader often throws the signal's reason, which is the client's own error.
    const fail = (error: unknown): void => reject(signal.aborted ? error : callbackError(error))
    called(loader, context).then(resolve, fail).finally(stopListening)
  })
}

/** Declared `async` so that a synchronous exception from the loader becomes a rejection. */
async function called<V>(loader: Loader<V, LoadContext>, context: LoadContext): Promise<V> {
  return loader(context)
}
