// A naive model of a shard's semantics, written from the rules. It shares no code with the implementation.
import type {
  Answer,
  TransactionChange,
  Command,
  EntryClass,
  LockSection,
  Position,
  Result,
  Section,
  SlotDigest,
  Value,
} from '@quorate/protocol'
import { encodeLockValue, encodeValue, slotOf } from '@quorate/protocol'
import { makeEntry } from '../../src/entries/entry.ts'
import type { AppliedEntry } from '../../src/index.ts'
import { modelLimit } from './limit-model.ts'
import { keyOf, nameOf, slotOfName } from './key-names.ts'
import { plain } from './plain.ts'
import { isMet, isSpared, type ModelEntry, onlyKept } from './model-entry.ts'
import type { ModelSession } from './model-session.ts'

/** The owner of a slot: `move` is 0 unless a move has it in its hands, `last` the newest move or founding that touched it. */
export interface ModelOwner {
  readonly state: 'none' | 'owned' | 'gone' | 'arriving'
  readonly move: number
  readonly epoch: number
  readonly last: number
}

const nobody: ModelOwner = { state: 'none', move: 0, epoch: 0, last: 0 }

type SlotSection = Extract<Section, { kind: 'move' | 'stage' | 'purge' }>

const movesSlots = (section: Section): section is SlotSection =>
  section.kind === 'move' || section.kind === 'stage' || section.kind === 'purge'

/** The sections of a payload; null for bytes that cannot be decoded. */
export type ModelEntryInput = Pick<AppliedEntry, 'stamp'> & { readonly sections: readonly Section[] | null }

const unnamed = { sequence: 0, notAfter: 0 }

export class ShardModel {
  clock = 0
  lastVersion = 0
  isTracked = false
  isWatched = false
  noevictionEpoch = 0
  entries: Record<string, ModelEntry> = {}
  /** Entries that the newest log entry swept and evicted. */
  removals: {
    cause: string
    slotEpoch: number
    version: number
    removedVersion: number
    deadline: number
    key: Uint8Array
  }[] = []
  sessions: Record<string, ModelSession> = {}
  owners: Record<number, ModelOwner> = {}
  readonly group: number

  constructor(group: number) {
    this.group = group
  }

  /** The epochs of the slots that are served here. */
  get slots(): Readonly<Record<number, number>> {
    const served = Object.entries(this.owners).filter(([, { state }]) => state === 'owned')
    return Object.fromEntries(served.map(([slot, { epoch }]) => [slot, epoch]))
  }

  ownerOf(slot: number): ModelOwner {
    return this.owners[slot] ?? nobody
  }

  /** Returns the entries of a slot, or of all slots that are served, or of all others. */
  entriesOf(which: number | 'served' | 'strange'): [string, ModelEntry][] {
    return Object.entries(this.entries).filter(([name]) => {
      const slot = slotOfName(name)
      const isServed = this.ownerOf(slot).state === 'owned'
      return which === 'served' ? isServed : which === 'strange' ? !isServed : slot === which
    })
  }

  /** Returns what the source of a move would say of a slot with these entries. The hash is the only thing that is not the model's own. */
  sealOf(slot: number): SlotDigest {
    const seal = { count: 0, low: 0, high: 0 }
    for (const [name, { value, version, deadline, pinned, entryClass }] of this.entriesOf(slot)) {
      const { low, high } = makeEntry(keyOf(name), encodeValue(value), version, deadline, pinned, entryClass)
      seal.count += 1
      seal.low = (seal.low + low) >>> 0
      seal.high = (seal.high + high) >>> 0
    }
    return seal
  }

  apply({ stamp, sections }: ModelEntryInput): Answer[][] {
    this.clock = Math.max(this.clock, stamp)
    this.removals = []
    for (const [id, session] of Object.entries(this.sessions)) {
      if (this.clock - session.lastUse >= 600_000) delete this.sessions[id]
    }
    if (sections === null || (sections.length > 1 && sections.some(movesSlots)))
      return [[this.#refuse('UNKNOWN_COMMAND', 0)]]
    return sections.map((section) => this.#section(section, stamp))
  }

  #section(section: Section, stamp: number): Answer[] {
    if (section.group !== this.group) {
      return Array.from({ length: section.kind === 'commands' ? section.commands.length : 1 }, () =>
        this.#refuse('MOVED', 0),
      )
    }
    switch (section.kind) {
      case 'effects':
        throw new Error('the scenarios have no programs')
      case 'found':
        for (let slot = 0; slot < 16_384; slot++) {
          const bit = ((section.slots[Math.floor(slot / 8)] ?? 0) >> (slot % 8)) & 1
          const { epoch } = section
          const { state, last } = this.ownerOf(slot)
          if (bit === 1 && state === 'none' && last < epoch)
            this.owners[slot] = { state: 'owned', move: 0, epoch, last: epoch }
        }
        return [this.#apply(0, { type: 'done' })]
      case 'openSession': {
        if (stamp > section.notAfter) return [this.#refuse('LATE', 0)]
        this.lastVersion += 1
        const session = { group: this.group, version: this.lastVersion }
        this.sessions[`${session.group}.${session.version}`] = {
          ackedUpTo: 0,
          lastUse: this.clock,
          answers: {},
        }
        return [this.#apply(0, { type: 'sessionOpened', session })]
      }
      case 'closeSession': {
        const id = `${section.session.group}.${section.session.version}`
        if (this.sessions[id] === undefined) return [this.#refuse('SESSION_EXPIRED', 0)]
        delete this.sessions[id]
        return [this.#apply(0, { type: 'done' })]
      }
      case 'tick':
        return [this.#apply(0, { type: 'done' })]
      case 'lock':
        return [this.#lock(section)]
      case 'mark':
        this.isTracked = section.isTracked
        return [this.#apply(0, { type: 'done' })]
      case 'watched':
        this.isWatched = section.isWatched
        return [this.#apply(0, { type: 'done' })]
      case 'noeviction':
        this.noevictionEpoch = Math.max(this.noevictionEpoch, section.planEpoch)
        return [this.#apply(0, { type: 'done' })]
      case 'raise':
        this.lastVersion += section.versions
        return [this.#apply(0, { type: 'done' })]
      case 'sweep': {
        const expired = this.entriesOf('served')
          .filter(([, { deadline }]) => deadline !== 0 && deadline <= this.clock)
          .toSorted(([left, one], [right, other]) => one.deadline - other.deadline || (left < right ? -1 : 1))
        for (const [name, { version, deadline }] of expired.slice(0, section.limit)) {
          delete this.entries[name]
          this.lastVersion += 1
          const key = keyOf(name)
          const slotEpoch = this.slots[slotOf(key)] ?? 0
          const removedVersion = version
          this.removals.push({
            cause: 'expired',
            slotEpoch,
            version: this.lastVersion,
            removedVersion,
            deadline,
            key,
          })
        }
        return [this.#apply(0, { type: 'done' })]
      }
      case 'evict': {
        for (const { key, version } of section.victims) {
          const entry = this.entries[nameOf(key)]
          const slotEpoch = this.slots[slotOf(key)]
          if (slotEpoch === undefined || entry?.version !== version || entry.pinned) continue
          delete this.entries[nameOf(key)]
          this.lastVersion += 1
          const removal = { slotEpoch, version: this.lastVersion, removedVersion: version, key }
          this.removals.push({ cause: 'evicted', deadline: entry.deadline, ...removal })
        }
        return [this.#apply(0, { type: 'done' })]
      }
      case 'commands': {
        const session = this.sessions[`${section.session.group}.${section.session.version}`]
        if (session === undefined) return section.commands.map(() => this.#refuse('SESSION_EXPIRED', 0))
        session.lastUse = this.clock
        session.ackedUpTo = Math.max(session.ackedUpTo, section.ackedUpTo)
        for (const sequence of Object.keys(session.answers).map(Number)) {
          if (sequence <= session.ackedUpTo) delete session.answers[sequence]
        }
        return section.commands.map((command) => this.#command(command, session, stamp))
      }
      case 'move':
      case 'stage':
      case 'purge':
        return [this.#apply(0, this.#move(section))]
    }
  }

  #lock({ key, epoch, version, claim }: LockSection): Answer {
    const owner = this.ownerOf(slotOf(key))
    if (this.slots[slotOf(key)] !== epoch) return this.#refuse('MOVED', owner.epoch)
    const name = nameOf(key)
    const entry = this.entries[name]
    const found =
      entry === undefined || (entry.deadline !== 0 && entry.deadline <= this.clock) ? 0 : entry.version
    if (found !== version)
      return this.#apply(epoch, { type: 'lost', version: found, value: null, valueOmitted: found > 0 })
    if (claim !== null) {
      const token = this.#put(name, { type: 'bytes', bytes: encodeLockValue(claim) }, 0, true)
      return this.#apply(epoch, { type: 'written', version: token })
    }
    if (found > 0) {
      delete this.entries[name]
      this.lastVersion += 1
    }
    return this.#apply(epoch, { type: 'deleted', existed: found > 0 })
  }

  #move(section: SlotSection): Result {
    const { move } = section
    const isIn = (key: Uint8Array, state: ModelOwner['state']): boolean => {
      const owner = this.ownerOf(slotOf(key))
      return owner.state === state && owner.move === move
    }
    if (section.kind === 'stage') {
      for (const { key, version, value, expiresAt, pinned, entryClass } of section.entries)
        if (isIn(key, 'arriving'))
          this.entries[nameOf(key)] = { value, version, deadline: expiresAt, pinned, entryClass }
      for (const key of section.absent) if (isIn(key, 'arriving')) delete this.entries[nameOf(key)]
      return { type: 'done' }
    }
    if (section.kind === 'purge') {
      const purged = section.keys.filter(
        (key) => isIn(key, 'gone') && this.entries[nameOf(key)] !== undefined,
      )
      for (const key of purged) delete this.entries[nameOf(key)]
      // A section is atomic, so a slot is incomplete only if rows remain after all its deletions.
      for (const slot of purged.map((key) => slotOf(key)))
        if (this.entriesOf(slot).length > 0) this.owners[slot] = { ...this.ownerOf(slot), epoch: 0 }
      const empty = section.slots.filter((slot) => this.entriesOf(slot).length === 0)
      return { type: 'slots', holds: empty.filter((slot) => this.#step(slot, 'purge', move)), digests: [] }
    }
    const { step, slots, digests } = section
    const fits = (slot: number, at: number): boolean =>
      step !== 'accept' ||
      this.ownerOf(slot).state === 'owned' ||
      plain(this.sealOf(slot)) === plain(digests[at])
    const isLitter = (slot: number): boolean => {
      const { state, epoch } = this.ownerOf(slot)
      return step === 'own' && state === 'gone' && epoch === 0 && this.entriesOf(slot).length > 0
    }
    const owned = Object.keys(this.slots).length
    const holds = slots.filter(
      (slot, at) => fits(slot, at) && !isLitter(slot) && this.#step(slot, step, move),
    )
    const isRaised = step === 'own' ? Object.keys(this.slots).length > owned : holds.length > 0
    if (isRaised) this.lastVersion = Math.max(this.lastVersion, section.lastVersion)
    if (isRaised && step !== 'own') this.clock = Math.max(this.clock, section.clock)
    return { type: 'slots', holds, digests: step === 'freeze' ? holds.map((slot) => this.sealOf(slot)) : [] }
  }

  /** Returns whether the step holds now. The rules are those of docs/internals/shards.md. */
  #step(slot: number, step: string, move: number): boolean {
    const owner = this.ownerOf(slot)
    const { state, epoch, last } = owner
    const isNew = move > last
    const isOwn = owner.move === move
    const becomes = (change: Partial<ModelOwner>): true => {
      this.owners[slot] = { ...owner, last: Math.max(last, move), ...change }
      return true
    }
    const isDoubt = move > 2 ** 52
    if (step === 'fence') {
      if (last === move) return true
      if (last > move && last <= 2 ** 52) return false
      const fence = (change: Partial<ModelOwner>): true => becomes({ last: move, ...change })
      if (state === 'none') return fence({})
      if (state === 'arriving') return fence({ state: 'gone', move, epoch: 0 })
      return fence(state === 'gone' || isDoubt ? { state: 'gone', move } : {})
    }
    if (step === 'own')
      return last === move && (state === 'owned' || becomes({ state: 'owned', move: 0, epoch: move }))
    switch (`${step} ${state}`) {
      case 'expect none':
        return isNew && becomes({ state: 'arriving', move })
      case 'freeze owned':
        return isNew && becomes({ state: 'gone', move })
      case 'accept arriving':
        return isOwn && becomes({ state: 'owned', move: 0, epoch: move })
      case 'accept owned':
        return epoch === move && last === move
      case 'drop arriving':
        return isOwn && becomes({ state: 'gone', epoch: 0 })
      case 'drop none':
      case 'thaw owned':
        return last === move || (isNew && becomes({}))
      case 'thaw gone':
        return isOwn && becomes({ state: 'owned', move: 0, epoch: move + 1 })
      case 'purge gone':
        return isOwn && becomes({ state: 'none', move: 0 })
      case 'purge none':
        return last === move
      case 'expect arriving':
      case 'freeze gone':
      case 'drop gone':
        return isOwn
      default:
        return false
    }
  }

  #command(command: Command, session: ModelSession, stamp: number): Answer {
    const { state, epoch } = this.ownerOf(slotOf(command.key))
    const { sequence } = command
    if (sequence <= session.ackedUpTo) return this.#refuse('STALE', epoch)
    const stored = session.answers[sequence]
    if (stored !== undefined) return stored
    if (state !== 'owned') {
      if (command.settles !== true) return this.#refuse('MOVED', epoch)
      if (sequence > session.ackedUpTo + 1024) return this.#refuse('SESSION_WINDOW', epoch)
      return (session.answers[sequence] = this.#refuse('MOVED', epoch))
    }
    if (stamp > command.notAfter) return this.#refuse('LATE', epoch)
    if (sequence > session.ackedUpTo + 1024) return this.#refuse('SESSION_WINDOW', epoch)
    if (command.predecessor !== undefined && session.answers[command.predecessor]?.type !== 'applied')
      return this.#refuse('OUT_OF_ORDER', epoch)
    const parts: readonly (Command | TransactionChange)[] =
      command.op === 'transact' ? command.changes : [command]
    const conditions = parts.flatMap((one) => ('condition' in one ? one.condition : []))
    if (conditions.some((one) => one.type === 'ifVersion' && one.version === 0))
      return this.#refuse('UNKNOWN_COMMAND', epoch)
    const result = this.#execute(command)
    const answer = this.#apply(epoch, result)
    session.answers[sequence] = answer
    if (result.type === 'lost' && result.value?.type === 'bytes' && result.value.bytes.length > 977) {
      session.answers[sequence] = this.#apply(epoch, { ...result, value: null, valueOmitted: true })
    }
    return answer
  }

  /** All or nothing: first each condition is asked, and then each change made as if it came alone. */
  #transact(changes: readonly TransactionChange[]): Result {
    for (const { key, condition } of changes) {
      const before = this.#visible(nameOf(key), this.clock)
      if (!isMet(condition, before))
        return {
          type: 'lost',
          version: before?.version ?? 0,
          value: null,
          valueOmitted: before !== undefined,
        }
    }
    for (const change of changes) {
      const before = this.#visible(nameOf(change.key), this.clock)
      if (change.op === 'set' && change.keeps !== undefined && before !== undefined)
        this.#put(
          nameOf(change.key),
          change.value,
          change.keeps === 'pin' ? change.ttl && this.clock + change.ttl : before.deadline,
          (change.keeps !== 'deadline' && before.pinned) || change.evict === false,
          change.entryClass ?? (change.keeps === 'deadline' ? undefined : onlyKept(before)),
        )
      else if (change.op !== 'check') this.#execute({ ...change, ...unnamed })
    }
    return { type: 'written', version: this.lastVersion }
  }

  #execute(command: Command): Result {
    if (command.op === 'transact') return this.#transact(command.changes)
    const name = nameOf(command.key)
    const before = this.#visible(name, this.clock)
    if (command.op === 'limit')
      return modelLimit(command, before?.value, this.clock, (value, deadline) =>
        this.#put(name, value, deadline, command.evict === false),
      )
    if (command.op === 'incr') {
      if (before?.value.type === 'bytes') return { type: 'notANumber' }
      const sum = BigInt(before?.value.type === 'integer' ? before.value.integer : 0) + BigInt(command.by)
      if (sum > BigInt(Number.MAX_SAFE_INTEGER) || sum < BigInt(Number.MIN_SAFE_INTEGER))
        return { type: 'overflow' }
      const version = this.#put(
        name,
        { type: 'integer', integer: Number(sum) },
        before?.deadline ?? 0,
        before?.pinned === true || command.evict === false,
        onlyKept(before),
      )
      return { type: 'counted', version, integer: Number(sum) }
    }
    if (!isMet(command.condition, before)) {
      return {
        type: 'lost',
        version: before?.version ?? 0,
        value: before?.value ?? null,
        valueOmitted: false,
      }
    }
    if (command.op === 'set') {
      const deadline = command.ttl === 0 ? 0 : this.clock + command.ttl
      return {
        type: 'written',
        version: this.#put(name, command.value, deadline, command.evict === false, command.entryClass),
      }
    }
    if (command.op === 'touch' || command.op === 'persist') {
      if (before === undefined) return { type: 'touched', version: 0 }
      const deadline = command.op === 'touch' ? this.clock + command.ttl : 0
      const same = deadline === before.deadline
      return {
        type: 'touched',
        version: same
          ? before.version
          : this.#put(
              name,
              before.value,
              deadline,
              before.pinned,
              (command.op === 'touch' && command.entryClass) || before.entryClass,
            ),
      }
    }
    if (before === undefined || isSpared(command, before)) return { type: 'deleted', existed: false }
    this.lastVersion += 1
    delete this.entries[name]
    return { type: 'deleted', existed: true }
  }

  #visible(name: string, t: number): ModelEntry | undefined {
    const entry = this.entries[name]
    return entry === undefined || (entry.deadline !== 0 && entry.deadline <= t) ? undefined : entry
  }

  #put(name: string, value: Value, deadline: number, pinned = false, entryClass?: EntryClass): number {
    this.lastVersion += 1
    this.entries[name] = { value, version: this.lastVersion, deadline, pinned, entryClass }
    return this.lastVersion
  }

  /** Returns null if an entry expires between the clock and `t`. */
  read(keys: readonly Uint8Array[], wanted: number): Answer[] | null {
    const t = Math.max(wanted, this.clock)
    for (const key of keys) {
      const deadline = this.#visible(nameOf(key), this.clock)?.deadline ?? 0
      if (deadline !== 0 && deadline <= t && this.slots[slotOf(key)] !== undefined) return null
    }
    return keys.map((key): Answer => {
      const { state, epoch } = this.ownerOf(slotOf(key))
      const position = { epoch, version: this.lastVersion, t }
      if (state !== 'owned') return { type: 'refused', code: 'MOVED', position }
      const entry = this.#visible(nameOf(key), t)
      if (entry === undefined) return { type: 'applied', position, result: { type: 'absent' } }
      return {
        type: 'applied',
        position,
        result: { type: 'entry', value: entry.value, version: entry.version, expiresAt: entry.deadline },
      }
    })
  }

  /** Returns a text that is equal for equal states. */
  canonical(): string {
    const sorted = (record: object): unknown[] =>
      Object.entries(record).toSorted(([left], [right]) => (left < right ? -1 : 1))
    return plain({
      clock: this.clock,
      lastVersion: this.lastVersion,
      isTracked: this.isTracked,
      isWatched: this.isWatched,
      noevictionEpoch: this.noevictionEpoch,
      entries: sorted(this.entries),
      sessions: sorted(this.sessions),
      owners: sorted(this.owners),
    })
  }

  #apply(epoch: number, result: Result): Answer {
    return { type: 'applied', position: this.#position(epoch), result }
  }

  #refuse(code: Extract<Answer, { type: 'refused' }>['code'], epoch: number): Answer {
    return { type: 'refused', code, position: this.#position(epoch) }
  }

  #position(epoch: number): Position {
    return { epoch, version: this.lastVersion, t: this.clock }
  }
}
