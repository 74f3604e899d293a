// One entry of the key browser: its facts, and its value or a page of its members.
import { useEffect, useRef, useState } from 'preact/hooks'
import { databaseLabel, FIRST_PINNED, humanBytes, selectedNumber } from '@quorate/inspection/browser'
import { fetchEntry } from '../api.ts'
import type { EntryDetails, EntryRow, MemberPage, ShownValue, TagStatus } from '../entries.ts'
import { formatInteger, formatTtl, leftAt, timeOfDay } from '../format.ts'
import { html, type Markup } from '../html.ts'
import { linkTo, type Query } from '../route.ts'
import { formatJson, hexDump } from '../text.ts'
import { Pager } from './pager.ts'
import { badge, type Column, emptyState, errorBanner, literal, table } from './parts.ts'
import { useRequest } from './use-request.ts'

const tones: Readonly<Record<string, string>> = {
  string: 'good',
  number: 'warn',
  object: 'info',
  array: 'info',
  hash: 'violet',
  set: 'violet',
  zset: 'violet',
  list: 'violet',
  stream: 'violet',
}

export const typeBadge = ({ type }: EntryRow): Markup => badge(type, tones[type])

/** The mark of an entry that reads may not find. An entry with valid tags has none. */
const tagMarks: Readonly<
  Record<Exclude<TagStatus, 'valid'>, { label: string; tone?: string; note: string }>
> = {
  invalidated: {
    label: 'invalidated',
    tone: 'bad',
    note: 'A tag was invalidated, so reads miss this entry. It stays until it expires or is replaced.',
  },
  stale: {
    label: 'stale',
    tone: 'warn',
    note: 'A tag was softly invalidated, so only reads that accept a stale value find this entry.',
  },
  expired: {
    label: 'expired',
    tone: 'warn',
    note: 'Its time to live has ended, so only getOrSet with staleIfError or staleWhileRevalidate finds this entry. The time shown is that until its removal.',
  },
  unchecked: {
    label: 'tags unchecked',
    note: 'This entry may be invalidated: its tag scope is unknown here, or the state of its tags could not be read.',
  },
}

const tagMarkOf = ({ tagStatus = 'valid' }: EntryRow): (typeof tagMarks)['stale'] | null =>
  tagStatus === 'valid' ? null : tagMarks[tagStatus]

export function tagBadge(row: EntryRow): Markup | null {
  const mark = tagMarkOf(row)
  return mark && badge(mark.label, mark.tone)
}

interface EntryProps {
  readonly query: Query
  readonly now: number
}

export function EntryView({ query, now }: EntryProps): Markup {
  const { key = '', from = '' } = query
  const [round, setRound] = useState(0)
  const { data: read, readAt, error, isLoading } = useRequest(() => fetchEntry(key, from), [key, from, round])
  const leftMs = leftAt(now, readAt, read?.leftMs ?? null)
  // Only the cluster knows whether the entry has expired or was renewed, so it is hidden until the next answer.
  const hasElapsed = leftMs !== null && leftMs <= 0
  const data = hasElapsed ? undefined : read
  useEffect(() => {
    if (hasElapsed) setRound(round + 1)
  }, [hasElapsed])
  // Focus the panel, so that keyboard and screen reader users need not step through the rest of the list to reach the value.
  const panel = useRef<HTMLElement>(null)
  useEffect(() => panel.current?.focus({ preventScroll: true }), [])
  const mark = data && tagMarkOf(data)
  return html`<section
    class="panel entry"
    ref=${panel}
    tabindex="-1"
    aria-label="Entry"
    aria-busy=${isLoading}
  >
    <header>
      <h2>
        ${data ? [typeBadge(data), tagBadge(data), literal(data.name), data.isBinary && badge('binary key')] : 'Entry'}
      </h2>
      <button type="button" class="small" onClick=${() => setRound(round + 1)}>Refresh</button>
      <a class="button small" href=${linkTo('keys', { ...query, key: '', from: '' })}>Close</a>
    </header>
    ${errorBanner(error)}
    ${data === null && emptyState('This key does not exist', 'It may have expired, or been deleted or evicted.')}
    ${data && facts({ ...data, leftMs }, readAt)} ${data?.value && valueBlock(data.value, data)}
    ${mark && html`<footer class="note">${mark.note}</footer>`}
    ${data?.members && memberTable(data.members, query)}
    ${data?.type === 'loading' && emptyState('No value yet', 'A client is loading it with getOrSet.')}
    ${data && isTooLarge(data) && emptyState('Too large to show', `${readerOf(data)} prints it.`)}
  </section>`
}

/** Names the command that reads the whole value. `--db` reaches only the databases of the plain port. */
function readerOf({ database }: EntryRow): string {
  if (database === 0) return '"quorate get KEY"'
  return database < FIRST_PINNED
    ? `"GET KEY" in database ${database} of the Redis cluster port`
    : `"quorate get --db ${selectedNumber(database)} KEY"`
}

const isTooLarge = ({ type, value }: EntryDetails): boolean =>
  type === 'large value' || (type === 'compressed' && value === null)

function facts(entry: EntryDetails, readAt: number): Markup {
  const { leftMs, version, shard, slot, isEvictable, tags } = entry
  const pairs = {
    Store: databaseLabel(entry.database),
    Size: humanBytes(entry.bytes),
    TTL: formatTtl(leftMs),
    Version: version,
    Shard: shard,
    Slot: slot,
    Evictable: isEvictable ? 'yes' : 'no',
    'Read at': timeOfDay(readAt / 1000),
    ...(tags.length > 0 && {
      Tags: tags.map((tag) => html`<span class="badge">${literal(tag)}</span>`),
    }),
  }
  return html`<dl class="facts">
    ${Object.entries(pairs).map(
      ([name, value]) =>
        html`<div>
          <dt>${name}</dt>
          <dd>${value}</dd>
        </div>`,
    )}
  </dl>`
}

function valueBlock({ format, text, isCut }: ShownValue, row: EntryRow): Markup {
  const content =
    format === 'json'
      ? formatJson(text).map((token) =>
          token.kind === 'plain'
            ? token.text
            : html`<span class=${token.kind}>${literal(token.text, true)}</span>`,
        )
      : format === 'hex'
        ? hexDump(text)
        : literal(text, true)
  return html`<pre class=${format} tabindex="0" role="region" aria-label="Value">${content}</pre>
    ${isCut && html`<footer class="note">${`This is only the beginning. ${readerOf(row)} prints the whole value.`}</footer>`}`
}

function memberTable({ length, offset, columns: titles, rows, next }: MemberPage, query: Query): Markup {
  const columns = titles.map((title, at): Column<readonly string[]> => ({
    title,
    cell: (row) => literal(row[at] ?? ''),
    ...(at === titles.length - 1 && { kind: 'wide' }),
  }))
  const shown =
    rows.length === 0 ? '0' : `${formatInteger(offset + 1)}–${formatInteger(offset + rows.length)}`
  return html`<div class="members" key=${rows[0]?.[0]}>${table('Members', columns, rows)}</div>
    <${Pager}
      key="pager"
      cursor=${query['from'] ?? ''}
      next=${next}
      status=${`${shown} of ${formatInteger(length)}`}
      linkOf=${(from: string) => linkTo('keys', { ...query, from })}
    />`
}
