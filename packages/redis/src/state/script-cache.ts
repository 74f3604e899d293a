// Caches the scripts that clients can call by SHA-1. As in Valkey, scripts from EVAL never evict scripts from SCRIPT LOAD, because a client
// that has loaded a script may use EVALSHA inside MULTI, where it cannot retry after NOSCRIPT.
import { ErrorReply } from '@quorate/protocol'
import {
  CommandError,
  type EvalSpec,
  keywordOf,
  ProgramRunner,
  type Script,
  ScriptLru,
  shaOf,
  STRING_BYTES_MAX,
} from '@quorate/redis-commands'

/** The part of a `PortRequest` that says which script it uses. */
export interface ScriptRequest {
  readonly name: string
  readonly args: readonly Buffer[]
  readonly definition: { readonly script?: EvalSpec['script'] } | undefined
}

const EVALUATED_MAX = 1_000
/** 32 MiB for each of the two kinds. Beyond that, the least recently used scripts are evicted. */
const BYTES_MAX = 33_554_432

let processHasRoom: ((bytes: number) => boolean) | undefined

/** Makes the scripts that the ports of this process run themselves ask `hasRoom` before their memory grows. */
export function guardScriptMemory(hasRoom: (bytes: number) => boolean): void {
  processHasRoom = hasRoom
}

/** Compiles new scripts, and runs programs at the port. All ports of a process share it, and thereby its limit on Lua's memory. */
export const portRunner: ProgramRunner = new ProgramRunner((bytes) => processHasRoom?.(bytes) ?? true)

/** Invariant: every cached script compiles. */
export class ScriptCache {
  readonly #evaluated = new ScriptLru(BYTES_MAX, EVALUATED_MAX)
  readonly #loaded = new ScriptLru(BYTES_MAX)
  /** A client that sends EVAL mostly repeats one text, and comparing it is far quicker than hashing it. */
  #lastHashed: Script | null = null

  find(given: Buffer): Script | null {
    const sha = given.toString('latin1').toLowerCase()
    const source = this.#sourceOf(sha)
    return source === undefined ? null : { sha, source }
  }

  /** Caches a script from EVAL, or returns the error with which it fails to compile. */
  addIfValid(source: Buffer): Script | ErrorReply {
    return this.#add(source, this.#evaluated)
  }

  /**
   * Caches a script from SCRIPT LOAD.
   * @throws CommandError
   */
  load(source: Buffer): Script {
    const added = this.loadIfValid(source)
    if (added instanceof ErrorReply) throw new CommandError(added)
    return added
  }

  loadIfValid(source: Buffer): Script | ErrorReply {
    return this.#add(source, this.#loaded)
  }

  isLoaded(sha: string): boolean {
    return this.#loaded.get(sha) !== undefined
  }

  loadedShas(): Iterable<string> {
    return this.#loaded.shas()
  }

  clear(): void {
    this.#evaluated.clear()
    this.#loaded.clear()
  }

  #sourceOf(sha: string): Buffer | undefined {
    return this.#loaded.get(sha) ?? this.#evaluated.get(sha)
  }

  #add(source: Buffer, scripts: ScriptLru): Script | ErrorReply {
    if (this.#lastHashed?.source.equals(source) !== true) this.#lastHashed = { sha: shaOf(source), source }
    const { sha } = this.#lastHashed
    const error = this.#sourceOf(sha) === undefined ? portRunner.checkScript(sha, source) : null
    if (error !== null) return new ErrorReply(error)
    scripts.add(sha, source)
    return { sha, source }
  }
}

export const scriptCache: ScriptCache = new ScriptCache()

/** Caches a command's script before the command runs, because a later EVALSHA on another slot may run first. */
export function cacheScriptOf({ name, args, definition }: ScriptRequest): void {
  const isLoad = name === 'script' && keywordOf(args[0]) === 'LOAD'
  const source = isLoad ? args[1] : definition?.script === 'source' ? args[0] : undefined
  if (source !== undefined && source.length <= STRING_BYTES_MAX) scriptCache.addIfValid(source)
}
