// The key browser: a search, a page of keys, and the chosen entry beside them.
import { useEffect, useRef, useState } from 'preact/hooks'
import { databaseLabel, FIRST_PINNED, humanBytes, pluralize } from '@quorate/inspection/browser'
import { fetchEntries, fetchStores } from '../api.ts'
import type { EntryPage, EntryRow } from '../entries.ts'
import { formatInteger, formatTtl, leftAt, percent } from '../format.ts'
import { html, type Markup } from '../html.ts'
import { linkTo, type Query } from '../route.ts'
import { fillPage } from '../search.ts'
import { escapeSearch } from '../text.ts'
import { EntryView, tagBadge, typeBadge } from './entry.ts'
import { Pager } from './pager.ts'
import {
  badge,
  type Column,
  emptyState,
  errorBanner,
  type FieldEvent,
  literal,
  table,
  type ViewProps,
} from './parts.ts'
import { useRequest } from './use-request.ts'

/** The stored numbers, which URLs and documents have too: first the databases of the plain port, and then those of the cluster port. */
const DATABASES = Array.from({ length: 32 }, (_, at) => (FIRST_PINNED + at) % 32)

interface BrowserProps {
  readonly query: Query
  readonly now: number
}

export const Keys = ({ picture, query, now }: ViewProps): Markup =>
  picture.showsKeys
    ? html`<${KeyBrowser} query=${{ db: 'all', ...query }} now=${now} />`
    : html`<div class="panel">
        ${emptyState('Keys are hidden', 'Without tokens, a node shows keys only on its own machine, or through ssh -L.')}
      </div>`

function KeyBrowser({ query, now }: BrowserProps): Markup {
  const { db = '', cursor = '', key = '' } = query
  const match = escapeSearch(query['match'] ?? '')
  const [typed, setTyped] = useState(match)
  const [round, setRound] = useState(0)
  useEffect(() => setTyped(match), [match])
  const { data, readAt, error, isLoading } = useRequest<EntryPage>(
    (onProgress) => fillPage((from) => fetchEntries({ db, match, cursor: from }), cursor, onProgress),
    [db, match, cursor, round],
  )
  // The choices go without counts if the request fails, as it does for a token with a prefix.
  const { data: stores } = useRequest(fetchStores, [db, match, round])
  const choice = (number: number): Markup => {
    const keys = stores?.find(({ database }) => database === number)?.keys
    const count = keys === undefined ? '' : ` (${formatInteger(keys)} ${keys === 1 ? 'key' : 'keys'})`
    return html`<option value=${String(number)}>${databaseLabel(number) + count}</option>`
  }
  useFocusAfterClose(key)
  const search = (event: Event): void => {
    event.preventDefault()
    if (typed === match && cursor === '') setRound(round + 1)
    else location.assign(linkTo('keys', { db, match: typed }))
  }
  const chooseDatabase = ({ currentTarget }: FieldEvent): void =>
    location.assign(linkTo('keys', { db: currentTarget.value, match: typed }))
  return html`<form class="search" role="search" onSubmit=${search}>
      <select aria-label="Database" value=${db || '0'} onChange=${chooseDatabase}>
        <option value="all">All keys</option>
        ${DATABASES.map(choice)}
      </select>
      <input
        type="search"
        aria-label="Prefix or pattern"
        placeholder="Prefix, or a pattern such as user:*:cart"
        autocapitalize="off"
        value=${typed}
        onInput=${({ currentTarget }: FieldEvent) => setTyped(currentTarget.value)}
      />
      <button class="primary">Search</button>
    </form>
    ${errorBanner(error)}
    <div class=${key === '' ? 'browser' : 'browser open'}>
      <section class="panel key-list" aria-busy=${isLoading}>
        ${data && html`<${KeyTable} key=${linkTo('keys', { db, match, cursor })} page=${data} readAt=${readAt} now=${now} query=${query} />`}
        ${data && html`<${Pager} key=${`${db} ${match}`} cursor=${cursor} next=${data.next} status=${(isLoading ? 'Searching… ' : '') + describePage(data)} linkOf=${(to: string) => linkTo('keys', { ...query, cursor: to })} />`}
      </section>
      ${key === '' ? html`<section class="panel entry">${emptyState('No key selected', 'Choose a key to see its value. This page never changes one.')}</section>` : html`<${EntryView} key=${key} query=${query} now=${now} />`}
    </div>`
}

/** Returns the focus to the key's link when its entry closes, or to the search if the list lacks the key. It would fall to the body. */
function useFocusAfterClose(key: string): void {
  const opened = useRef(key)
  useEffect(() => {
    const closed = opened.current
    opened.current = key
    if (key !== '' || closed === '' || document.activeElement !== document.body) return
    const link = [...document.querySelectorAll<HTMLElement>('.key-list a')].find(
      ({ dataset }) => dataset['key'] === closed,
    )
    ;(link ?? document.querySelector<HTMLElement>('.search input'))?.focus()
  }, [key])
}

function KeyTable({
  page: { rows, next },
  readAt,
  now,
  query,
}: BrowserProps & { readonly page: EntryPage; readonly readAt: number }): Markup {
  if (rows.length === 0)
    return next === null
      ? emptyState(
          query['cursor'] === undefined ? 'No keys found' : 'No more keys',
          'A search matches the beginning of a key. To match anywhere, type *text*.',
        )
      : emptyState('No match so far', 'A long search pauses, to spare the cluster. Next continues it.')
  const link = (row: EntryRow): Markup =>
    html`<a
      href=${linkTo('keys', { ...query, key: row.id, from: '' })}
      data-key=${row.id}
      aria-current=${row.id === query['key']}
    >
      ${query['db'] === 'all' && row.database > 0 && badge(databaseLabel(row.database))}${tagBadge(row)}${row.name === '' ? badge('empty name') : literal(row.name)}
    </a>`
  const columns: readonly Column<EntryRow>[] = [
    { title: 'Type', cell: typeBadge },
    { title: 'Key', kind: 'wide', cell: link },
    { title: 'TTL', kind: 'number', cell: ({ leftMs }) => formatTtl(leftAt(now, readAt, leftMs)) },
    { title: 'Size', kind: 'number', cell: (row) => humanBytes(row.bytes) },
  ]
  return table('Keys', columns, rows)
}

function describePage({ rows, scanned, progress }: EntryPage): string {
  const found =
    pluralize(rows.length, 'key') + (scanned > rows.length ? ` of ${formatInteger(scanned)} scanned` : '')
  if (progress === null) return found
  return `${found} · ${progress === 1 ? 'search complete' : `${percent(progress)} of the slots searched`}`
}
