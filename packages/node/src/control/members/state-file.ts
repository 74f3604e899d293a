// A small file that holds the latest version of some state. Updates that arrive during a write are coalesced, and only the last is written
// afterwards.
import { asError } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'

export interface StateFileDeps extends Pick<NodeContext, 'halt'> {
  readonly storage: Pick<Storage, 'readFile' | 'writeFile'>
}

export class StateFile {
  readonly #deps: StateFileDeps
  readonly #name: string
  #isWriting = false
  #next: (() => Uint8Array) | null = null

  /** `name` is the name of the file in the data directory. */
  constructor(deps: StateFileDeps, name: string) {
    this.#deps = deps
    this.#name = name
  }

  /** Returns null if the file does not exist. Throws a `DamageError` if it is corrupt. */
  read(): Uint8Array | null {
    return this.#deps.storage.readFile(this.#name)
  }

  /** Schedules a write. `encode` is not called until the write starts. */
  write(encode: () => Uint8Array): void {
    this.#next = encode
    if (!this.#isWriting) this.#writeNext()
  }

  #writeNext(): void {
    const encode = this.#next
    this.#next = null
    this.#isWriting = encode !== null
    if (encode === null) return
    this.#deps.storage.writeFile(this.#name, encode()).then(
      () => this.#writeNext(),
      (error: unknown) => {
        this.#isWriting = false
        this.#deps.halt(asError(error))
      },
    )
  }
}
