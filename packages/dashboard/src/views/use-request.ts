// Loads the data of a view.
import { useEffect, useState } from 'preact/hooks'

export interface RequestState<T> {
  /** While a request runs, this is its partial result or the previous result, so the view does not flicker. */
  readonly data?: T
  /** When `data` arrived, on the browser's wall clock in ms. */
  readonly readAt: number
  readonly error: string | null
  readonly isLoading: boolean
}

/** Sends the request whenever one of `inputs` changes. The answer to an outdated request is dropped. */
export function useRequest<T>(
  request: (onProgress: (data: T) => boolean) => Promise<T>,
  inputs: readonly unknown[],
): RequestState<T> {
  const key = JSON.stringify(inputs)
  const [answer, setAnswer] = useState<{ key: string; data?: T; readAt: number; error: string | null }>({
    key: '',
    readAt: 0,
    error: null,
  })
  useEffect(() => {
    let isCurrent = true
    const onProgress = (data: T): boolean => {
      if (isCurrent) setAnswer({ key: '', data, readAt: Date.now(), error: null })
      return isCurrent
    }
    request(onProgress).then(
      (data) => isCurrent && setAnswer({ key, data, readAt: Date.now(), error: null }),
      (error: unknown) =>
        isCurrent &&
        setAnswer({ key, readAt: 0, error: error instanceof Error ? error.message : String(error) }),
    )
    return () => void (isCurrent = false)
  }, [key])
  return { ...answer, isLoading: answer.key !== key }
}
