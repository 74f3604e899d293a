// Decodes the sections of a payload, or validates them without allocating an object per command. `CommandCursor` parses the commands.
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { isCollectionKey } from '../values/collection.ts'
import type { Command, CommandSection, Section, Victim } from '../command/command.ts'
import type { SessionId } from '../identity.ts'
import { exceedsKeyLimit, isLongKey } from '../keys/key.ts'
import { LONG_KEYS_LEVEL, VISIBILITY_LEVEL } from '../levels.ts'
import { limits } from '../limits.ts'
import { CommandCursor, isCommandSection } from './command-cursor.ts'
import { type EffectsForm, readEffects } from './effects-section.ts'
import { readLock } from './lock-section.ts'
import {
  EFFECTS_WITH_RANGES,
  EVICT_IN_DATABASES,
  SECTION_HEADER_BYTES,
  SECTION_VERSION,
  SECTION_VERSION_CLASSES,
  type SectionHeader,
  sectionKinds,
  SLOT_BITS_BYTES,
} from './section-kind.ts'
import { readMove, readPurge, readStage } from './slot-sections.ts'
import { unreachable } from '../unreachable.ts'

type OtherSection = Exclude<Section, CommandSection>

interface Decoded<Kind> {
  readonly section: Kind
  /** The offset just past the section. */
  readonly end: number
}

/**
 * Shared by the functions in this file. Each function detaches the cursor before returning, so that the payload can be garbage collected.
 */
const cursor = new CommandCursor()

const leadersOnly: ReadonlySet<Section['kind']> = new Set([
  'found',
  'tick',
  'sweep',
  'evict',
  'move',
  'stage',
  'purge',
  'raise',
  'mark',
  'lock',
  'watched',
  'effects',
  'noeviction',
])

/**
 * Decodes the section at `offset` (default 0) of `payload`, and returns it with its end offset. Keys, values and slots are *views* of
 * `payload`, so copy them if you need to retain them.
 * @throws BadFrameError
 */
export function decodeSection(payload: Uint8Array, offset = 0): Decoded<Section> {
  return isCommandSection(payload, offset) ? decodeCommands(payload, offset) : decodeOther(payload, offset)
}

/**
 * Decodes every section of a log entry's payload, in order; an empty payload has none. Contents are views, as in `decodeSection`.
 * @throws BadFrameError
 */
export function decodeSections(payload: Uint8Array): Section[] {
  const sections: Section[] = []
  for (let at = 0; at < payload.length;) {
    const { section, end } = decodeSection(payload, at)
    sections.push(section)
    at = end
  }
  return sections
}

/**
 * Validates every number and length in a section that spans all of `bytes`, so that the state machine never receives a section that it
 * cannot apply. If `origin` is `client`, it also rejects the section kinds that only a leader may create.
 * @throws BadFrameError
 */
export function validateSection(
  bytes: Uint8Array,
  options: { readonly origin: 'client' | 'log' },
): SectionHeader {
  const header = headerAt(bytes, 0)
  if (header.bytes !== bytes.length)
    throw new BadFrameError(`trailing bytes after offset ${header.bytes} of ${bytes.length}`)
  if (options.origin === 'client' && leadersOnly.has(header.kind)) {
    throw new BadFrameError(`a client must not send a ${header.kind} section`)
  }
  return header
}

/**
 * Validates each section of a log entry's payload like `validateSection`, and returns the headers.
 * @throws BadFrameError
 */
export function validateSections(payload: Uint8Array): SectionHeader[] {
  const headers: SectionHeader[] = []
  for (let at = 0; at < payload.length;) {
    const header = headerAt(payload, at)
    headers.push(header)
    at += header.bytes
  }
  return headers
}

/**
 * Returns the keys of the commands in a validated section, in the order of their answers. Returns an empty list for other section kinds.
 */
export function commandKeys(bytes: Uint8Array): readonly Uint8Array[] {
  const { section } = decodeSection(bytes)
  return section.kind === 'commands' ? section.commands.map(({ key }) => key) : []
}

/** Validates the section at `offset`, and returns its header. */
export function headerAt(payload: Uint8Array, offset: number): SectionHeader {
  return isCommandSection(payload, offset)
    ? headerOfCommands(payload, offset)
    : headerOfOther(payload, offset)
}

// Sections of commands.

function decodeCommands(payload: Uint8Array, offset: number): Decoded<CommandSection> {
  cursor.attach(payload)
  try {
    cursor.begin(offset)
    const commands: Command[] = []
    while (cursor.next()) commands.push(cursor.command())
    const { group, session, ackedUpTo, end } = cursor
    return { section: { kind: 'commands', group, session, ackedUpTo, commands }, end }
  } finally {
    cursor.attach()
  }
}

function headerOfCommands(payload: Uint8Array, offset: number): SectionHeader {
  cursor.attach(payload)
  try {
    cursor.begin(offset)
    const { group, count, session, end } = cursor
    const header = plainHeader('commands', group, count, end - offset)
    header.session = session
    header.deletesOnly = true
    if (cursor.hasVisibility) header.level = VISIBILITY_LEVEL
    while (cursor.next()) noteCommand(header, payload)
    return header
  } finally {
    cursor.attach()
  }
}

/** Updates the header's summary fields with the cursor's current command. */
function noteCommand(header: Writable<SectionHeader>, payload: Uint8Array): void {
  if (cursor.notAfter > header.notAfterMax) header.notAfterMax = cursor.notAfter
  if (isCollectionKey(payload, cursor.keyAt, cursor.keyLength)) header.hasPages = true
  header.level = Math.max(header.level, cursor.layout.level)
  if (cursor.keyLength > limits.shortKeyBytes)
    noteLongKey(header, payload.subarray(cursor.keyAt, cursor.keyAt + cursor.keyLength))
  if (cursor.op !== 'del') header.deletesOnly = false
  if (cursor.pins) header.pins = true
  if (cursor.settles) header.settles = true
  if (cursor.changes === null) return
  header.changes += cursor.changes.length
  for (const change of cursor.changes) {
    if (isCollectionKey(change.key)) header.hasPages = true
    if (isLongKey(change.key)) noteLongKey(header, change.key)
    if (change.op !== 'set') continue
    if (change.evict === false) header.pins = true
    if (change.keeps === true || change.keeps === 'pin') header.keeps = true
  }
}

function noteLongKey(header: Writable<SectionHeader>, key: Uint8Array): void {
  if (exceedsKeyLimit(key)) throw new BadFrameError('key length out of range')
  header.level = Math.max(header.level, LONG_KEYS_LEVEL)
}

type Writable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }

/** Returns a section header with all summary fields at their defaults. */
function plainHeader(
  kind: Section['kind'],
  group: number,
  count: number,
  bytes: number,
): Writable<SectionHeader> {
  return {
    kind,
    group,
    count,
    bytes,
    session: null,
    deletesOnly: false,
    pins: false,
    keeps: false,
    settles: false,
    hasPages: false,
    changes: 0,
    level: 0,
    notAfterMax: 0,
  }
}

// All other sections.

function headerOfOther(payload: Uint8Array, offset: number): SectionHeader {
  const { section, end } = decodeOther(payload, offset)
  const header = plainHeader(section.kind, section.group, 1, end - offset)
  if (section.kind === 'openSession') header.notAfterMax = section.notAfter
  if (section.kind === 'effects') header.count = section.programs.length
  if (section.kind === 'lock') header.pins = section.version === 0
  if (section.kind === 'closeSession') header.session = section.session
  return header
}

function decodeOther(payload: Uint8Array, offset: number): Decoded<OtherSection> {
  const reader = new ByteReader(payload, offset)
  const kind = readKind(reader)
  const version = reader.u8()
  const hasClasses = version === SECTION_VERSION_CLASSES && (kind === 'stage' || kind === 'effects')
  if (version !== SECTION_VERSION && !hasClasses) reader.fail('unknown section version')
  const group = reader.u32()
  const bytes = reader.u32()
  if (bytes < SECTION_HEADER_BYTES || bytes > limits.sectionBytes) reader.fail('section length out of range')
  if (reader.u16() !== 1) reader.fail('section count out of range')
  const section = readBody(reader, kind, group, {
    hasRanges: payload[offset] === EFFECTS_WITH_RANGES,
    hasClasses,
  })
  if (reader.offset !== offset + bytes) reader.fail('section length does not match its header')
  if (section.kind === 'evict' && payload[offset] === EVICT_IN_DATABASES)
    return { section: { ...section, inDatabases: true }, end: reader.offset }
  return { section, end: reader.offset }
}

function readBody(
  reader: ByteReader,
  kind: OtherSection['kind'],
  group: number,
  form: EffectsForm,
): OtherSection {
  switch (kind) {
    case 'openSession':
      return { kind, group, notAfter: reader.natural() }
    case 'closeSession':
      return { kind, group, session: readSession(reader) }
    case 'found':
      return { kind, group, epoch: reader.natural(), slots: reader.view(SLOT_BITS_BYTES) }
    case 'tick':
      return { kind, group }
    case 'sweep':
      return { kind, group, limit: readSweepLimit(reader) }
    case 'evict':
      return { kind, group, victims: readVictims(reader) }
    case 'move':
      return { kind, group, ...readMove(reader) }
    case 'stage':
      return { kind, group, ...readStage(reader, form.hasClasses) }
    case 'purge':
      return { kind, group, ...readPurge(reader) }
    case 'raise':
      return { kind, group, versions: reader.positive() }
    case 'lock':
      return readLock(reader, group)
    case 'effects':
      return { kind, group, ...readEffects(reader, form) }
    case 'watched':
      return { kind, group, isWatched: reader.flag() }
    case 'mark':
      return { kind, group, isTracked: reader.flag() }
    case 'noeviction':
      return { kind, group, planEpoch: reader.positive() }
    default:
      return unreachable(kind)
  }
}

function readKind(reader: ByteReader): OtherSection['kind'] {
  switch (reader.u8()) {
    case sectionKinds.openSession:
      return 'openSession'
    case sectionKinds.closeSession:
      return 'closeSession'
    case sectionKinds.found:
      return 'found'
    case sectionKinds.tick:
      return 'tick'
    case sectionKinds.sweep:
      return 'sweep'
    case sectionKinds.evict:
    case EVICT_IN_DATABASES:
      return 'evict'
    case sectionKinds.move:
      return 'move'
    case sectionKinds.stage:
      return 'stage'
    case sectionKinds.purge:
      return 'purge'
    case sectionKinds.raise:
      return 'raise'
    case sectionKinds.lock:
      return 'lock'
    case sectionKinds.watched:
      return 'watched'
    case sectionKinds.effects:
    case EFFECTS_WITH_RANGES:
      return 'effects'
    case sectionKinds.mark:
      return 'mark'
    case sectionKinds.noeviction:
      return 'noeviction'
    default:
      return reader.fail('unknown section kind')
  }
}

function readSweepLimit(reader: ByteReader): number {
  const limit = reader.u32()
  if (limit === 0 || limit > limits.sweepEntries) reader.fail('sweep limit out of range')
  return limit
}

/** Reads the entries to evict. Their keys are views of the payload. */
function readVictims(reader: ByteReader): Victim[] {
  const count = reader.u32()
  if (count === 0 || count > limits.evictEntries) reader.fail('number of victims out of range')
  const victims: Victim[] = []
  for (let left = count; left > 0; left -= 1) {
    const version = reader.positive()
    const length = reader.u16()
    if (length === 0 || length > limits.storedKeyBytes) reader.fail('key length out of range')
    victims.push({ key: reader.view(length), version })
  }
  return victims
}

function readSession(reader: ByteReader): SessionId {
  const group = reader.u32()
  return { group, version: reader.natural() }
}
