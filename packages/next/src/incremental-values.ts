// Converts pages and responses between the form that Next.js uses and the form that is stored.
import type { IncrementalContext, IncrementalEntry, IncrementalValue } from './next-types.ts'

/** Returns the tags of a page or route. */
export function tagsOf(value: IncrementalValue | null): string[] {
  const header = (value?.['headers'] as Record<string, unknown> | undefined)?.['x-next-cache-tags']
  return typeof header === 'string' ? header.split(',') : []
}

/** The props of the Pages Router can hold class instances, which the codec refuses. Browsers get them as JSON in any case. */
export const toStored = (value: IncrementalValue): IncrementalValue =>
  mapProps(value, (props) => JSON.stringify(props))

export function fromStored(stored: IncrementalValue): IncrementalValue {
  const fields = Object.entries(stored).map(([name, field]) => [name, withBuffers(field)])
  return mapProps(Object.fromEntries(fields) as IncrementalValue, (json) => JSON.parse(json as string))
}

/** Makes an entry old enough that Next.js reloads it in the background. A handler has no other way to call an entry stale. */
export function asStale(
  entry: IncrementalEntry,
  context: IncrementalContext,
  nowMs: number,
): IncrementalEntry {
  const { value, lastModified, cacheControl } = entry
  const olderThan = (seconds: number): number => Math.min(lastModified, nowMs - seconds * 1_000 - 1)
  if (value?.kind === 'FETCH')
    return { value, lastModified: olderThan(context.revalidate || Number(value['revalidate'])) }
  return { value, lastModified: olderThan(1), cacheControl: { ...cacheControl, revalidate: 1 } }
}

function mapProps(value: IncrementalValue, map: (props: unknown) => unknown): IncrementalValue {
  const { pageData } = value
  return pageData === undefined ? value : { ...value, pageData: map(pageData) }
}

/** The codec returns a `Uint8Array` for a `Buffer`, and Next.js needs the `Buffer`. */
function withBuffers(field: unknown): unknown {
  if (field instanceof Uint8Array) return Buffer.from(field.buffer, field.byteOffset, field.length)
  if (field instanceof Map) return new Map([...field].map(([key, item]) => [key, withBuffers(item)]))
  return field
}
