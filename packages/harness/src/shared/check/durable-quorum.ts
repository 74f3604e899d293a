// Checks that no write is acknowledged before a quorum has it on disk. It inspects the disks instead of trusting the nodes' reports (rule
// 11; compare NATS 2.12.1 and etcd#14140).
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

/** Matches values that consist of a client name and a write counter, such as `c7.23` or `c8-at-n1.2.5`. Other values are not checked. */
const VALUE = /c\d+(?:-at-n\d+)?(?:\.\d+)+/g

export class DurableQuorumChecker {
  readonly violations: Violation[] = []
  /**
   * For each value, the machines that ever synced it to their log. A machine stays in the set even if it later compacts or truncates the
   * log.
   */
  readonly #holders = new Map<string, Set<string>>()
  #checkedWrites = 0

  /** The number of acknowledged writes that were checked. */
  get checkedWrites(): number {
    return this.#checkedWrites
  }

  /** Records that the machine has synced these log bytes to its disk. */
  synced(machine: string, bytes: Uint8Array): void {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
    for (const [value] of text.matchAll(VALUE)) {
      // The bytes that follow the value may happen to be digits, so every prefix of the match is recorded too.
      for (let end = value.indexOf('.') + 2; end <= value.length; end++)
        this.#add(value.slice(0, end), machine)
    }
  }

  /**
   * Checks a write that was acknowledged to a client. `quorum` is the quorum size of the smallest group that could have acknowledged it.
   */
  acknowledged(operation: Operation, quorum: number): void {
    const { type, f, applied, argument } = operation
    if (type !== 'ok' || !applied || (f !== 'set' && f !== 'cas') || typeof argument !== 'string') return
    if (argument.match(VALUE)?.[0] !== argument) return
    this.#checkedWrites += 1
    const holders = [...(this.#holders.get(argument) ?? [])].toSorted()
    if (holders.length >= quorum) return
    const message = `${argument} was acknowledged while durable on ${holders.join(' ') || 'no node'}, but the quorum is ${quorum}`
    this.violations.push({ checker: 'durable', message, operations: [operation] })
  }

  #add(value: string, machine: string): void {
    const holders = this.#holders.get(value)
    if (holders === undefined) this.#holders.set(value, new Set([machine]))
    else holders.add(machine)
  }
}
