// The replicated state machine of a shard. It implements `ReplicatedState` and reads on top of the tables in this package's subfolders.
import type { Answer, ScanSection, SlotDigest } from '@quorate/protocol'
import { CommandCursor, isWellFramed, PARTS_MARK } from '@quorate/protocol'
import type { ApplyContext } from './apply/apply-context.ts'
import { applySections } from './apply/apply-section.ts'
import type { GarbageCandidate } from './apply/collection-change.ts'
import { EntryParts } from './apply/entry-parts.ts'
import type { LockChange } from './apply/lock-change.ts'
import { assert, failInvariant } from './assert.ts'
import { BadStateError } from './rows/bad-state-error.ts'
import { countDatabases } from './databases/count-databases.ts'
import { DatabaseCounts } from './databases/database-counts.ts'
import { DEADLINE_WINDOW, DeadlineIndex } from './deadlines/deadline-index.ts'
import { frozenEntryRows } from './entries/entry-rows.ts'
import { KeptEntries } from './eviction/kept-entries.ts'
import { S3Fifo } from './eviction/s3-fifo.ts'
import { VictimSearch } from './eviction/victim-search.ts'
import { LoadedLocks } from './loading/loaded-locks.ts'
import { ShardLoader } from './loading/shard-loader.ts'
import { ShardCache } from './shard-cache.ts'
import { hashOf, hashToHex } from './hash.ts'
import { InMemoryEntries } from './entries/in-memory-entries.ts'
import { LookedUpKeys } from './entries/looked-up-keys.ts'
import { decodeMachineHeader, encodeMachineHeader, type MachineHeader } from './machine-header.ts'
import type { PendingAttempts } from './programs/pending-attempts.ts'
import { ProgramRows } from './programs/program-rows.ts'
import { ProgramSessions } from './programs/program-sessions.ts'
import { PageReads } from './reads/page-reads.ts'
import { PointReads } from './reads/point-reads.ts'
import { fillMissing, missingRows, type PreparedEntry, prepareEntry } from './apply/prepared-entry.ts'
import type {
  AppliedEntry,
  EntryChange,
  Frozen,
  Removal,
  RowChange,
  RowKey,
  RowScan,
  SlotChange,
} from './replicated-state.ts'
import { restoreRows } from './restore-rows.ts'
import { SessionTable } from './sessions/session-table.ts'
import type { ReadStep, ReadTicket } from './reads/shard-read.ts'
import type { CopyRequest, CopyStep, CopyTicket } from './reads/shard-copy.ts'
import type { ScanStep, ScanTicket, SearchBudget, WalkedEntries } from './reads/shard-scan.ts'
import type { ShardCheckpoint, ShardState, ShardStateOptions, ShardStats } from './shard-state.ts'
import { type ShardCounts, zeroShardCounts } from './shard-counts.ts'
import type { SlotOwner, SlotState } from './slots/slot-owner.ts'
import { SlotTable } from './slots/slot-table.ts'

/** 64 MiB, the default size of a shard's in-memory cache of clean entries. */
export const HOT_BYTES_MAX = 67_108_864

const PARTLY_APPLIED = 'the state is read between two parts of a log entry'
const noSeed = { low: 0, high: 0 }
const noChanges: readonly EntryChange[] = []

export class ShardMachine implements ShardState {
  readonly group: number
  readonly #slots: SlotTable = new SlotTable()
  readonly #sessions: SessionTable = new SessionTable()
  readonly #databases: DatabaseCounts = new DatabaseCounts(this.#slots.flushes)
  readonly #kept: KeptEntries = new KeptEntries(this.#slots)
  readonly #known: InMemoryEntries
  readonly #deadlines: DeadlineIndex
  readonly #policy: S3Fifo
  readonly #loader: ShardLoader
  readonly cache: ShardCache
  readonly eviction: VictimSearch
  readonly #reads: PointReads
  readonly #pages: PageReads
  readonly counts: ShardCounts = { ...zeroShardCounts }
  garbageCandidates: readonly GarbageCandidate[] = []
  readonly flushes: ShardState['flushes'] = this.#slots.flushes
  flushedPrefixes: readonly Uint8Array[] = []
  hasHadPages = false
  noevictionEpoch = 0
  isPartlyApplied = false
  pageChanges: readonly EntryChange[] = noChanges
  versionBeforeEntry = 0
  onAccess: ShardState['onAccess'] = null
  #appliedIndex = 0
  #appliedTerm = 0
  #clock = 0
  #lastVersion = 0
  #isTracked = false
  #isWatched = false
  readonly #cursor: CommandCursor = new CommandCursor()
  readonly #keys: LookedUpKeys = new LookedUpKeys()
  /** The result of the latest `prefetch`, and the applied index at which it was computed. */
  #prepared: { readonly entry: PreparedEntry; readonly at: number } | null = null
  #parts: EntryParts | null = null
  #scan: RowScan | null = null
  #removals: readonly Removal[] = []
  #lockChanges: readonly LockChange[] = []
  readonly #loadedLocks: LoadedLocks = new LoadedLocks()
  #changes = noChanges
  #slotChange: SlotChange | null = null
  /** `#freezes` is one more than `#releases` while a checkpoint is in progress. Otherwise the two counters are equal. */
  #freezes = 0
  #releases = 0
  /** True if an `apply` did not finish. The in-memory state then contains a partly applied log entry and must not be checkpointed (E8). */
  #broken = false

  constructor(group: number, options: ShardStateOptions) {
    this.group = group
    const { hotBytesMax = HOT_BYTES_MAX, keySeed = noSeed, chunkPool } = options
    const quota = typeof hotBytesMax === 'number' ? (): number => hotBytesMax : hotBytesMax
    const policy = new S3Fifo(quota, this.#slots)
    this.#policy = policy
    this.#known = new InMemoryEntries(() => Math.max(quota() / 2, quota() - policy.bytes), keySeed, chunkPool)
    this.#deadlines = new DeadlineIndex(options.deadlineWindow ?? DEADLINE_WINDOW, this.#slots, this.#known)
    this.#loader = new ShardLoader(this, this.#known, this.#slots, [
      policy,
      this.#databases,
      this.#kept,
      this.#loadedLocks,
    ])
    this.cache = new ShardCache(this.#known, this.#loader, policy, this.#slots.flushes)
    this.#reads = new PointReads(this, this.#known, this.#slots, this.counts, policy)
    const counted = {
      databases: this.#databases,
      kept: this.#kept,
      deadlines: this.#deadlines,
      loader: this.#loader,
    }
    this.eviction = new VictimSearch(this.#known, this.#slots, policy, this.#loader, counted)
    this.#pages = new PageReads(this, this.#known, this.#slots, (section, end, t) =>
      countDatabases(section, end, t, counted),
    )
  }

  get appliedIndex(): number {
    return this.#appliedIndex
  }

  get appliedTerm(): number {
    return this.#appliedTerm
  }

  get clock(): number {
    return this.#clock
  }

  get lastVersion(): number {
    return this.#lastVersion
  }

  get isTracked(): boolean {
    return this.#isTracked
  }

  get isWatched(): boolean {
    return this.#isWatched
  }

  /** The number of checkpoints that have finished and released their changes from memory. */
  get releases(): number {
    return this.#releases
  }

  get stats(): ShardStats {
    const { owned, count, bytes, pinnedBytes } = this.#slots.totals
    const { unserved } = this.#slots
    return {
      slots: owned,
      keys: count - unserved.count,
      bytes: bytes - unserved.bytes,
      pinnedBytes: pinnedBytes - unserved.pinnedBytes,
      unservedBytes: unserved.bytes,
      sessions: this.#sessions.size,
    }
  }

  slotOwner(slot: number): SlotOwner {
    return this.#slots.ownerOf(slot)
  }

  slotContent(slot: number): SlotDigest & { readonly bytes: number } {
    return this.#slots.contentOf(slot)
  }

  get goneSlots(): number {
    return this.#slots.gone
  }

  slotsWithSameOwner(slot: number): readonly number[] {
    return this.#slots.slotsWithSameOwner(slot)
  }

  slotsIn(state: SlotState): readonly number[] {
    return this.#slots.slotsIn(state)
  }

  get storedAnswerBytes(): number {
    return this.#sessions.answerBytes
  }

  get overlayBytes(): number {
    return this.#known.overlay.bytes + this.#deadlines.bytes
  }

  get scan(): RowScan | null {
    return this.#scan
  }

  get removals(): readonly Removal[] {
    return this.#removals
  }

  get changes(): readonly EntryChange[] {
    return this.#changes
  }

  get lockChanges(): readonly LockChange[] {
    return this.#lockChanges
  }

  get slotSteps(): number {
    return this.#slots.steps
  }

  pinnedBytesIn(slot: number): number {
    return this.#slots.servedPinnedBytes(slot)
  }

  readonly forEachSlotSize: ShardState['forEachSlotSize'] = (visit) => this.#slots.forEachServedSize(visit)

  takeLoadedLocks(): readonly Uint8Array[] {
    return this.#loadedLocks.take()
  }

  get slotChange(): SlotChange | null {
    return this.#slotChange
  }

  get earliestDeadline(): number | null | 'unknown' {
    return this.#deadlines.earliest
  }

  deadlineAfter(count: number): number {
    return this.#deadlines.deadlineAfter(count)
  }

  lookAhead(): RowScan | null {
    return this.#deadlines.lookAhead()
  }

  prefetch(whole: AppliedEntry): readonly RowKey[] {
    const entry = whole.payload[0] === PARTS_MARK ? this.#nextPart(whole) : whole
    // Discard the result of any earlier prefetch, and allow its entries to be evicted from memory again.
    if (this.#prepared !== null) this.#known.hot.unpin()
    this.#prepared = null
    const prepared = this.#prepare(entry)
    this.#scan = prepared.scan
    this.#prepared = { entry: prepared, at: this.#appliedIndex }
    // Suspend cache eviction, because `apply` relies on every entry that this prefetch found in memory.
    this.#known.hot.pin()
    return missingRows(prepared)
  }

  #nextPart(entry: AppliedEntry): AppliedEntry {
    // Every replica refuses a payload with broken framing, like any other payload that it cannot decode.
    if (entry.type !== 'commands' || !(this.isPartlyApplied || isWellFramed(entry.payload))) return entry
    if (!this.isPartlyApplied) this.#parts = new EntryParts(entry, this.stateHash())
    return this.#parts?.next ?? entry
  }

  #prepare(entry: AppliedEntry): PreparedEntry {
    return prepareEntry(entry, {
      group: this.group,
      clock: this.#clock,
      known: this.#known,
      deadlines: this.#deadlines,
      slots: this.#slots,
      cursor: this.#cursor,
      keys: this.#keys,
    })
  }

  apply(
    whole: AppliedEntry,
    rows: readonly (Uint8Array | undefined)[],
    needsAnswers = true,
    reportsChanges = false,
  ): readonly (readonly Answer[])[] {
    const entry = whole.payload[0] === PARTS_MARK ? this.#nextPart(whole) : whole
    const parts = entry === whole ? null : this.#parts
    const { index, term, stamp } = entry
    if (this.#broken) failInvariant(`group ${this.group}: cannot apply after an earlier apply failed`)
    if (index !== this.#appliedIndex + 1)
      failInvariant(`entry ${index} does not follow applied index ${this.#appliedIndex}`)
    if (term < this.#appliedTerm)
      failInvariant(`entry ${index} has term ${term}, below applied term ${this.#appliedTerm}`)
    if (!Number.isSafeInteger(stamp) || stamp < 0) failInvariant(`entry ${index}: invalid stamp ${stamp}`)
    const prepared = this.#takePrepared(entry, rows.length)
    fillMissing(prepared, rows, this.#known)
    this.#broken = true
    this.#clock = Math.max(this.#clock, stamp)
    this.#sessions.expire(this.#clock)
    const previous = parts?.previous ?? null
    const context: ApplyContext = {
      group: this.group,
      stamp,
      clock: this.#clock,
      lastVersion: previous?.lastVersion ?? this.#lastVersion,
      firstVersion: parts === null ? null : this.#lastVersion + 1,
      isTracked: this.#isTracked,
      isWatched: this.#isWatched,
      noevictionEpoch: this.noevictionEpoch,
      slotChange: null,
      slots: this.#slots,
      sessions: this.#sessions,
      known: this.#known,
      loader: this.#loader,
      databases: this.#databases,
      kept: this.#kept,
      policy: this.#policy,
      counts: this.counts,
      fetched: prepared.fetched,
      deadlines: this.#deadlines,
      removals: [],
      lockChanges: previous?.lockChanges ?? [],
      pageChanges: previous?.pageChanges ?? [],
      garbageCandidates: previous?.garbageCandidates ?? [],
      flushedPrefixes: previous?.flushedPrefixes ?? [],
      changes: previous === null ? (reportsChanges ? [] : null) : previous.changes,
      needsAnswers,
      returnedValueBytes: 0,
    }
    const bytesBefore = this.#known.overlay.bytes
    const answers = applySections(prepared, context)
    assert(parts === null || prepared.sections?.[0]?.kind === 'effects', 'a part of a log entry is malformed')
    this.#broken = false
    this.isPartlyApplied = parts?.advance(context) === true
    if (!this.isPartlyApplied) this.#finishEntry(entry, context)
    this.#deadlines.trim()
    this.#cacheUnchanged(prepared)
    this.#known.hot.unpin(Math.max(entry.payload.length, this.#known.overlay.bytes - bytesBefore))
    // Drop the references to the payload and to old tables, so that they can be garbage collected.
    this.#cursor.attach()
    this.#keys.clear()
    this.#known.clearLastResult()
    return answers
  }

  #finishEntry({ index, term }: AppliedEntry, context: ApplyContext): void {
    const { removals } = context
    this.versionBeforeEntry = this.#lastVersion
    this.#lastVersion = context.lastVersion
    this.#isTracked = context.isTracked
    this.#isWatched = context.isWatched
    this.noevictionEpoch = context.noevictionEpoch
    this.#slotChange = context.slotChange
    this.#clock = context.clock
    this.#appliedIndex = index
    this.#appliedTerm = term
    this.#parts = null
    this.#removals = removals
    this.#lockChanges = context.lockChanges
    this.garbageCandidates = context.garbageCandidates
    this.flushedPrefixes = context.flushedPrefixes
    this.hasHadPages ||= context.garbageCandidates.length > 0
    this.pageChanges = context.pageChanges
    this.#changes = context.changes ?? noChanges
    for (const { cause } of removals) this.counts[cause === 'evicted' ? 'evictions' : 'expiries'] += 1
  }

  #takePrepared(entry: AppliedEntry, rowCount: number): PreparedEntry {
    const last = this.#prepared
    this.#prepared = null
    const matches =
      last !== null &&
      last.at === this.#appliedIndex &&
      last.entry.index === entry.index &&
      last.entry.term === entry.term
    const prepared = matches ? last.entry : this.#prepare(entry)
    this.#scan = null
    const wanted = prepared.missing.length
    if (prepared.scan !== null) failInvariant(`entry ${entry.index}: applied without its scan`)
    if (rowCount !== wanted) failInvariant(`entry ${entry.index}: expected ${wanted} rows, got ${rowCount}`)
    // Checking the row count is not enough, because rows from a different `prefetch` could belong to other keys.
    if (!matches && wanted > 0) failInvariant(`entry ${entry.index}: applied without its prefetch`)
    return prepared
  }

  #cacheUnchanged({ missing, fetched }: PreparedEntry): void {
    for (const { name, key, hash } of missing) {
      const known = fetched.get(name)
      if (known !== undefined) this.#known.cacheRow(key, hash, known)
    }
  }

  beginRead(keys: readonly Uint8Array[], t: number, isInternal = false): ReadStep {
    if (this.isPartlyApplied && keys.length > 0) failInvariant(PARTLY_APPLIED)
    return this.#reads.begin(keys, t, isInternal)
  }

  completeRead(ticket: ReadTicket, rows: readonly (Uint8Array | undefined)[]): ReadStep {
    assert(!this.isPartlyApplied, PARTLY_APPLIED)
    return this.#reads.complete(ticket, rows)
  }

  programRows(): ProgramRows {
    return new ProgramRows(this, this.#known, this.#policy)
  }

  programSessions(stamp: number, unapplied: () => PendingAttempts[]): ProgramSessions {
    return new ProgramSessions(this.#sessions, this.#slots, stamp, Math.max(stamp, this.#clock), unapplied)
  }

  beginScan(section: ScanSection, t: number, budget?: SearchBudget): ScanStep {
    return this.#wholePages.beginScan(section, t, budget)
  }

  completeScan(ticket: ScanTicket, walked: WalkedEntries): ScanStep {
    return this.#wholePages.completeScan(ticket, walked)
  }

  beginCopy(request: CopyRequest): CopyStep {
    return this.#wholePages.beginCopy(request)
  }

  completeCopy(ticket: CopyTicket, walked: WalkedEntries): CopyStep {
    return this.#wholePages.completeCopy(ticket, walked)
  }

  get #wholePages(): PageReads {
    assert(!this.isPartlyApplied, PARTLY_APPLIED)
    return this.#pages
  }

  freeze(): Frozen {
    assert(!this.#broken, `group ${this.group}: cannot freeze after an earlier apply failed`)
    assert(!this.isPartlyApplied, PARTLY_APPLIED)
    assert(this.#freezes === this.#releases, `group ${this.group}: frozen twice`)
    const machine = encodeMachineHeader(this.#head())
    const { overlay } = this.#known
    overlay.freeze()
    this.#deadlines.freeze()
    const entryCount = (overlay.frozen?.count ?? 0) + this.#deadlines.frozenCount
    const changeCount = entryCount + this.#slots.freeze() + this.#sessions.freeze()
    this.#freezes += 1
    const number = this.#freezes
    const changes = { [Symbol.iterator]: () => this.#frozenRows(number) }
    return { appliedIndex: this.#appliedIndex, appliedTerm: this.#appliedTerm, machine, changes, changeCount }
  }

  *#frozenRows(number: number): Generator<RowChange> {
    this.#assertFrozen(number)
    const { frozen } = this.#known.overlay
    assert(frozen !== null, `group ${this.group}: nothing is frozen`)
    const metadata = [this.#slots.frozenRows(), this.#sessions.frozenRows()]
    for (const rows of [...metadata, frozenEntryRows(frozen), this.#deadlines.frozenRows()])
      for (const change of rows) {
        yield change
        this.#assertFrozen(number)
      }
  }

  #assertFrozen(number: number): void {
    if (this.#freezes !== number || this.#releases >= number)
      failInvariant(`rows of freeze ${number} were read after its release`)
  }

  release(): void {
    assert(this.#freezes === this.#releases + 1, `group ${this.group}: nothing to release`)
    this.#releases += 1
    this.#known.hot.adopt(this.#known.overlay.release())
    this.#deadlines.release()
    this.#slots.release()
    this.#sessions.release()
  }

  stateHash(): string {
    if (this.isPartlyApplied && this.#parts !== null) return this.#parts.stateHash
    const slots = this.#slots.hash()
    const sessions = this.#sessions.hash()
    // The flags are hashed only when set, so that the hash otherwise matches that of older releases without the flags.
    const numbers = [this.group, this.#clock, this.#lastVersion, ...(this.#isTracked ? [1] : [])]
    if (this.#isWatched) numbers.push(2)
    if (this.noevictionEpoch > 0) numbers.push(3, this.noevictionEpoch)
    return hashToHex(hashOf([...numbers, slots.low, slots.high, sessions.low, sessions.high], []))
  }

  #head(): MachineHeader {
    const { count, bytes } = this.#slots.totals
    return {
      group: this.group,
      clock: this.#clock,
      lastVersion: this.#lastVersion,
      sessions: this.#sessions.size,
      answerBytes: this.#sessions.answerBytes,
      entries: count,
      entryBytes: bytes,
      slotHash: this.#slots.hash(),
      sessionHash: this.#sessions.hash(),
      isTracked: this.#isTracked,
      isWatched: this.#isWatched,
      hasHadPages: this.hasHadPages,
      noevictionEpoch: this.noevictionEpoch,
    }
  }

  /** Loads the state from a checkpoint. Must be called only on a new instance. */
  restore(checkpoint: ShardCheckpoint): void {
    const head = decodeMachineHeader(checkpoint.machine)
    restoreRows(checkpoint.rows, this.#slots, this.#sessions)
    this.#deadlines.restore()
    if (head.entries > 0) this.#loader.restored()
    this.#appliedIndex = checkpoint.appliedIndex
    this.#appliedTerm = checkpoint.appliedTerm
    this.#clock = head.clock
    this.#lastVersion = head.lastVersion
    this.#isTracked = head.isTracked
    this.#isWatched = head.isWatched
    this.hasHadPages = head.hasHadPages
    this.noevictionEpoch = head.noevictionEpoch
    // The header's encoding is canonical, so comparing bytes is equivalent to comparing fields.
    const rebuilt = encodeMachineHeader(this.#head())
    if (rebuilt.some((byte, at) => byte !== checkpoint.machine[at])) {
      throw new BadStateError(
        `group ${this.group}: the rows do not add up to the totals in the checkpoint header at index ${checkpoint.appliedIndex}`,
      )
    }
  }
}
