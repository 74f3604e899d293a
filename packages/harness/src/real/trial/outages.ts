// Tells which operations may fail because a script has deliberately taken a majority away.
import type { Operation } from '../../shared/history/history.ts'

export class Outages {
  /** The operations that failed, or whose outcome became unknown, during an outage. */
  readonly failed: Set<Operation> = new Set()
  /** For each client, the time at which it called its last successful operation. */
  readonly #succeededMs = new Map<string, number>()
  #isOn = false

  record(operation: Operation): void {
    if (operation.type === 'ok') this.#succeededMs.set(operation.process, operation.callMs)
    else if (this.#isOn) this.failed.add(operation)
  }

  begin(): void {
    this.#isOn = true
  }

  /**
   * Ends the outage and returns true if every client has succeeded in an operation that it called after `servedMs`. A client's calls fail
   * at once until it has noticed that the cluster serves again.
   */
  endIfRecovered(servedMs: number): boolean {
    if ([...this.#succeededMs.values()].every((callMs) => callMs > servedMs)) this.#isOn = false
    return !this.#isOn
  }
}
