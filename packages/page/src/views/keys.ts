// The keys view: searches for keys by prefix and displays their values.
import { useState } from 'preact/hooks'
import { html, type Markup } from '../html.ts'
import type { FoundKeys, KeyPreview } from '../overview.ts'
import { fetchKey, searchKeys } from '../api.ts'
import { formatTtl } from '../format.ts'

const SLOTS = 16_384

interface Search {
  readonly prefix: string
  readonly found: FoundKeys
}

export function Keys(): Markup {
  const [typed, setTyped] = useState('')
  const [search, setSearch] = useState<Search | null>(null)
  const [key, setKey] = useState<KeyPreview | null>(null)
  const [fault, setFault] = useState<string | null>(null)
  const attempt = async (request: () => Promise<void>): Promise<void> => {
    setFault(null)
    await request().catch((error: unknown) =>
      setFault(error instanceof Error ? error.message : String(error)),
    )
  }
  const begin = (event: Event): void => {
    event.preventDefault()
    setKey(null)
    void attempt(async () => setSearch({ prefix: typed, found: await searchKeys(typed, 0) }))
  }
  const continueSearch = ({ prefix, found }: Search): void =>
    void attempt(async () => {
      const more = await searchKeys(prefix, found.nextSlot ?? 0)
      setSearch({ prefix, found: { ...more, keys: [...found.keys, ...more.keys] } })
    })
  const open = (name: string): void =>
    void attempt(async () => {
      const seen = await fetchKey(name)
      if (seen === null) throw new Error(`${name} no longer exists`)
      setKey(seen)
    })
  return html`<section aria-labelledby="keys">
    <h2 id="keys">Inspect a key</h2>
    <form class="search" onSubmit=${begin}>
      <label>
        begins with ${' '}
        <input
          type="search"
          value=${typed}
          onInput=${({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => setTyped(currentTarget.value)}
        />
      </label>
      <button>search</button>
    </form>
    ${fault !== null && html`<p class="wrong" role="alert">${fault}</p>`}
    ${key !== null && html`<${Value} of=${key} />`}
    ${search !== null && html`<${Found} search=${search} onOpen=${open} onMore=${() => continueSearch(search)} />`}
  </section>`
}

interface FoundProps {
  readonly search: Search
  readonly onOpen: (key: string) => void
  readonly onMore: () => void
}

function Found({ search, onOpen, onMore }: FoundProps): Markup {
  const { keys, hasMore, nextSlot } = search.found
  const rest =
    nextSlot !== null
      ? `in ${Math.floor((nextSlot / SLOTS) * 100)} % of the cluster`
      : hasMore
        ? 'and there are more: type more of the name'
        : 'in the whole cluster'
  return html`<p role="status">
      ${keys.length} ${keys.length === 1 ? 'key' : 'keys'}, ${rest}
      ${' '}${nextSlot !== null && html`<button type="button" onClick=${onMore}>continue search</button>`}
    </p>
    ${keys.length === 0 && search.prefix.endsWith('*') && html`<p>Wildcards are not supported. Enter a key prefix without the star.</p>`}
    ${
      keys.length > 0 &&
      html`<div class="scroll" tabindex="0" role="region" aria-label="keys">
        <table class="keys">
          <thead>
            <tr>
              <th>key</th>
              <th>version</th>
              <th>time left</th>
              <th>value</th>
            </tr>
          </thead>
          <tbody>
            ${keys.map(
              ({ key, version, leftMs, value, isCut }) =>
                html`<tr key=${key}>
                  <th scope="row"><button type="button" onClick=${() => onOpen(key)}>${key}</button></th>
                  <td>${version}</td>
                  <td>${formatTtl(leftMs)}</td>
                  <td>${value}${isCut && '…'}</td>
                </tr>`,
            )}
          </tbody>
        </table>
      </div>`
    }`
}

function Value({ of: { key, version, leftMs, value, isCut } }: { readonly of: KeyPreview }): Markup {
  return html`<article>
    <h3>${key}</h3>
    <p>version ${version}, ${leftMs === null ? 'never expires' : `expires in ${formatTtl(leftMs)}`}</p>
    <pre tabindex="0">${value}</pre>
    ${isCut && html`<p>Only the first 16 KiB are shown. <code>quorate get</code> prints the whole value.</p>`}
  </article>`
}
