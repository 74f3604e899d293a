// Checks that no write is acknowledged before a quorum holds it on disk, by what the disks hold, not by what the nodes say (rule
// 11; compare NATS 2.12.1 and etcd#14140).
import type { Operation } from '../workload/history.ts'
import type { Violation } from './violation.ts'

/** Finds values that name their writer and count its writes: `c7.23`, `c8-at-n1.2.5`. Other values of workloads are not looked for. */
const VALUE = /c\d+(?:-at-n\d+)?(?:\.\d+)+/g

export class DurableQuorumChecker {
  readonly violations: Violation[] = []
  /** The machines whose log ever held a value behind a sync, by value. Later compaction or truncation removes no machine here. */
  readonly #holders = new Map<string, Set<string>>()
  #checkedWrites = 0

  /** How many acknowledged writes were looked for. */
  get checkedWrites(): number {
    return this.#checkedWrites
  }

  /** Records that these bytes of its log have reached the machine's disk. */
  synced(machine: string, bytes: Uint8Array): void {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
    for (const [value] of text.matchAll(VALUE)) {
      // Bytes behind the value may look like more digits of it, so every shorter reading counts too.
      for (let end = value.indexOf('.') + 2; end <= value.length; end++)
        this.#add(value.slice(0, end), machine)
    }
  }

  /** Checks a write whose answer a client has received. `quorum` machines make a quorum of the smallest group that may have given it. */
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
