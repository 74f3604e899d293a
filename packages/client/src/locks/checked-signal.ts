// An `AbortSignal` that is right at each use. After a pause the program runs before its timers do, so a timer alone would abort too late.

/** Returns the controller's signal, which calls `check` before it tells whether it is aborted. `check` may abort it. */
export function checkedSignal({ signal }: AbortController, check: () => void): AbortSignal {
  const checked = (name: 'aborted' | 'reason'): PropertyDescriptor => ({
    get: (): unknown => {
      check()
      return Reflect.get(AbortSignal.prototype, name, signal)
    },
  })
  const throwIfAborted = (): void => {
    if (signal.aborted) throw signal.reason
  }
  return Object.defineProperties(signal, {
    aborted: checked('aborted'),
    reason: checked('reason'),
    throwIfAborted: { value: throwIfAborted },
  })
}
