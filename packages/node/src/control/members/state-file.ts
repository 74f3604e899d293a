// A small file that holds the latest value of some state. Updates during a write are coalesced into one further write.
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

  /** `name`: of the file in the data directory. */
  constructor(deps: StateFileDeps, name: string) {
    this.#deps = deps
    this.#name = name
  }

  /** Returns null if there is no file. Throws a `DamageError` for other bytes than were written. */
  read(): Uint8Array | null {
    return this.#deps.storage.readFile(this.#name)
  }

  /** `encode` is called when its turn comes. */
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
      (error: unknown) => this.#deps.halt(asError(error)),
    )
  }
}
