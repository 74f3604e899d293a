// Makes one call on a collection with the real client, and brings its result into the form of the model.
import type { Collections, Transaction } from '@quorate/client'
import type { CollectionCall } from './program.ts'

/** With `tx`, the call is part of that transaction. `options` are those of every operation. */
export async function callCollection(
  view: Collections,
  key: string,
  { type, ttl, codec, method, args, options: own }: CollectionCall,
  { tx, options }: { readonly tx?: Transaction; readonly options?: object },
): Promise<unknown> {
  const opened = view[type as 'list'](key, { ...(ttl && { ttl }), ...(codec && { codec }) })
  const collection = tx === undefined ? opened : tx.on(opened)
  const result: unknown = await (method === 'iterate'
    ? Array.fromAsync(collection as AsyncIterable<unknown>)
    : Reflect.apply(Reflect.get(collection, method) as () => unknown, collection, [
        ...args,
        { ...own, ...options },
      ]))
  const isUnordered = (type === 'hash' || type === 'stringSet') && typeof result === 'object'
  return isUnordered
    ? [...(result as Iterable<unknown>)].toSorted((left, right) => String(left).localeCompare(String(right)))
    : result
}
