// An `AbortSignal` that re-evaluates its state on every access. After a process pause, user code can run before overdue timers fire, so a
// timer alone would abort too late.

/** Patches the signal to call `check` before it reports whether it is aborted. `check` may abort the signal. */
export function checkOnAccess(signal: AbortSignal, check: () => void): void {
  const checked = (name: 'aborted' | 'reason'): PropertyDescriptor => ({
    get: (): unknown => {
      check()
      return Reflect.get(AbortSignal.prototype, name, signal)
    },
  })
  const throwIfAborted = (): void => {
    if (signal.aborted) throw signal.reason
  }
  Object.defineProperties(signal, {
    aborted: checked('aborted'),
    reason: checked('reason'),
    throwIfAborted: { value: throwIfAborted },
  })
}
