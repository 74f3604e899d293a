// Loads the data of a view.
import { useEffect, useState } from 'preact/hooks'

export interface RequestState<T> {
  /** While a request runs, this is still the result of the previous one, so the view does not flicker. */
  readonly data?: T
  readonly error: string | null
  readonly isLoading: boolean
}

/** Sends the request whenever one of `inputs` changes. The answer to an outdated request is dropped. */
export function useRequest<T>(request: () => Promise<T>, inputs: readonly unknown[]): RequestState<T> {
  const key = JSON.stringify(inputs)
  const [answer, setAnswer] = useState<{ key: string; data?: T; error: string | null }>({
    key: '',
    error: null,
  })
  useEffect(() => {
    let isCurrent = true
    request().then(
      (data) => isCurrent && setAnswer({ key, data, error: null }),
      (error: unknown) =>
        isCurrent && setAnswer({ key, error: error instanceof Error ? error.message : String(error) }),
    )
    return () => void (isCurrent = false)
  }, [key])
  return { ...answer, isLoading: answer.key !== key }
}
