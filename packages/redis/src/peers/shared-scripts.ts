// Makes loaded scripts known at every node, and after a restart. Scripts stay out of the log, so loading one needs no majority, no right to
// write and no level (docs/internals/redis-port.md, "One server").
//
// A node that lacks a script asks the others before it answers NOSCRIPT. Each node keeps loaded scripts in its data directory, or only in
// memory while its disk is full. A node also copies the loaded scripts of each peer that it meets, so that they outlast the first nodes.
//
// A node that misses a SCRIPT FLUSH keeps its scripts, and passes them on. Any token may load and flush scripts, because applications rely
// on that, and a script runs with its caller's rights.
import { type Script, shaOf } from '@quorate/redis-commands'
import { type ClusterMember, ErrorReply } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { ScriptCache, ScriptRequest } from '../state/script-cache.ts'
import type { Peers } from './peers.ts'
import { isSha, type ScriptFiles } from './script-files.ts'
import { backgroundTimer, type PortRuntime } from '../state/port-runtime.ts'

/** A command goes on after this long if the disk hangs. */
const DISK_MS = 1_000
/** Some libraries load their script before every call, so a node sends a script to its peers at most once in this time. */
const RESEND_MS = 1_000
/** The first byte of a response with a script says which command brought the script. */
const [FROM_EVAL, FROM_LOAD] = [0, 1]
/** A list of this many SHA-1s fits into one response. */
const LISTED_MAX = 65_536
/** The wait after an incomplete copy of the peers' scripts doubles between these bounds. */
const [RETRY_MS_MIN, RETRY_MS_MAX] = [250, 600_000]

export class SharedScripts {
  readonly #cache: ScriptCache
  readonly #peers: Peers
  readonly #files: ScriptFiles | null
  /** A search that began before a flush must not bring its script back. */
  #flushes = 0
  readonly #runtime: PortRuntime
  /** The SHA-1s of the scripts that this node has sent to its peers since `#sentSince`. */
  readonly #sent = new Set<string>()
  #sentSince = -Infinity
  /** The names of the peers that were active at the last call of `catchUp`. */
  #activePeers: readonly string[] = []
  #isCopying = false
  /** Null while this node has the loaded scripts of all active peers. */
  #nextCopy: { readonly at: number; readonly retryMs: number } | null = null

  constructor(cache: ScriptCache, peers: Peers, files: ScriptFiles | null, runtime: PortRuntime) {
    this.#runtime = runtime
    this.#cache = cache
    this.#peers = peers
    this.#files = files
    peers.serve('loadScript', (source) => this.#store(cache.load(source)).then(() => null))
    peers.serve('flushScripts', () => this.#flushHere().then(() => null))
    // The line break tells an empty list from no response.
    peers.serve('listScripts', async () =>
      Buffer.from(`${[...(await this.#loadedShas())].slice(-LISTED_MAX).join('\n')}\n`),
    )
    peers.serve('findScript', async (given) => {
      const script = cache.find(given) ?? (await this.#restore(given.toString('latin1')))
      if (script === null) return null
      return Buffer.concat([Uint8Array.of(cache.isLoaded(script.sha) ? FROM_LOAD : FROM_EVAL), script.source])
    })
  }

  /**
   * Resolves with the SHA-1 once the nodes in reach have the script.
   * @throws CommandError if it does not compile.
   */
  async load(source: Buffer): Promise<string> {
    const script = this.#cache.load(source)
    await Promise.all([
      this.#store(script),
      this.#shouldSend(script.sha) ? this.#peers.askAll('loadScript', source) : null,
    ])
    return script.sha
  }

  /** A file here does not prove that the peers have the script: they may have been down, or this node may have missed a flush. */
  #shouldSend(sha: string): boolean {
    const now = this.#runtime.clock.monotonicMs()
    if (now - this.#sentSince >= RESEND_MS) {
      this.#sent.clear()
      this.#sentSince = now
    }
    if (this.#sent.has(sha)) return false
    this.#sent.add(sha)
    return true
  }

  async flush(): Promise<void> {
    await Promise.all([this.#flushHere(), this.#peers.askAll('flushScripts')])
  }

  /** Returns the SHA-1 with which the command calls a script, if that script is not in memory. */
  missingIn({ definition, args }: ScriptRequest): Buffer | null {
    const given = definition?.script === 'sha' ? args[0] : undefined
    return given !== undefined && this.#cache.find(given) === null ? given : null
  }

  /** Brings the script into memory from its file or from a peer. Resolves with false if neither has it, and never rejects. */
  async fetch(given: Buffer): Promise<boolean> {
    if (this.#cache.find(given) !== null) return true
    const sha = given.toString('latin1').toLowerCase()
    if (!isSha(sha)) return false
    if ((await this.#restore(sha)) !== null) return true
    const flushes = this.#flushes
    const response = await this.#peers.askAny('findScript', Buffer.from(sha, 'latin1'))
    if (response === null || flushes !== this.#flushes) return false
    const source = response.subarray(1)
    if (shaOf(source) !== sha) return false
    const isLoaded = response[0] === FROM_LOAD
    const script = isLoaded ? this.#cache.loadIfValid(source) : this.#cache.addIfValid(source)
    if (script instanceof ErrorReply) return false
    if (isLoaded) void this.#files?.write(script)
    return true
  }

  /** Copies the loaded scripts that this node lacks, once a peer has become active. The owner calls this regularly. It never rejects. */
  async catchUp(members: readonly Pick<ClusterMember, 'name' | 'isOwn' | 'isActive'>[]): Promise<void> {
    if (this.#isCopying) return
    const active = members.filter(({ isOwn, isActive }) => isActive && !isOwn).map(({ name }) => name)
    if (active.some((name) => !this.#activePeers.includes(name)))
      this.#nextCopy = { at: this.#runtime.clock.monotonicMs(), retryMs: RETRY_MS_MIN }
    this.#activePeers = active
    if (this.#nextCopy === null || this.#runtime.clock.monotonicMs() < this.#nextCopy.at) return
    const { retryMs } = this.#nextCopy
    this.#isCopying = true
    const isComplete = await this.#copyFrom(active.length)
    this.#isCopying = false
    this.#nextCopy = isComplete
      ? null
      : { at: this.#runtime.clock.monotonicMs() + retryMs, retryMs: Math.min(2 * retryMs, RETRY_MS_MAX) }
  }

  /** Resolves with false if a peer did not answer, or a listed script did not arrive. */
  async #copyFrom(peerCount: number): Promise<boolean> {
    const flushes = this.#flushes
    const lists = await this.#peers.askAll('listScripts')
    const own = await this.#loadedShas()
    let isComplete = lists.length >= peerCount
    for (const sha of new Set(lists.flatMap((list) => list.toString('latin1').split('\n')))) {
      if (!isSha(sha) || own.has(sha)) continue
      const given = Buffer.from(sha, 'latin1')
      if (flushes === this.#flushes) await this.fetch(given)
      if (flushes !== this.#flushes) return true
      const script = this.#cache.find(given)
      // The text may have come from an EVAL, here or at the peer that answered first.
      if (script === null) isComplete = false
      else await this.#keep(script.source)
    }
    return isComplete
  }

  /** Waits for the file even if its write has begun, so that a long copy never fills the queue of the disk. */
  async #keep(source: Buffer): Promise<void> {
    const script = this.#cache.load(source)
    await this.#unlessDiskHangs(this.#files?.write(script))
  }

  async #loadedShas(): Promise<Set<string>> {
    return new Set([
      ...((await this.#unlessDiskHangs(this.#files?.shas())) ?? []),
      ...this.#cache.loadedShas(),
    ])
  }

  async #restore(sha: string): Promise<Script | null> {
    const flushes = this.#flushes
    const source = await this.#unlessDiskHangs(this.#files?.read(sha))
    if (source === null || flushes !== this.#flushes) return null
    const script = this.#cache.loadIfValid(source)
    return script instanceof ErrorReply ? null : script
  }

  async #store(script: Script): Promise<void> {
    if (this.#files?.has(script.sha) === false) await this.#unlessDiskHangs(this.#files.write(script))
  }

  async #flushHere(): Promise<void> {
    this.#flushes += 1
    this.#cache.clear()
    this.#sent.clear()
    await this.#unlessDiskHangs(this.#files?.clear())
  }

  async #unlessDiskHangs<Result>(operation: Promise<Result> | undefined): Promise<Result | null> {
    if (operation === undefined) return null
    let timer: Timer | undefined
    const timeout = new Promise<null>((resolve) => {
      timer = backgroundTimer(this.#runtime.timers, DISK_MS, () => resolve(null))
    })
    return Promise.race([operation, timeout]).finally(() => timer?.cancel())
  }
}
