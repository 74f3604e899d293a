// Compares data of the model and of the implementation.

/** Returns a text for plain data that does not depend on the order of fields or the class of bytes. */
export function plain(data: unknown): string {
  return JSON.stringify(normal(data))
}

function normal(data: unknown): unknown {
  if (data instanceof Uint8Array)
    return `${data.length} bytes ${Buffer.from(data)
      .toString('base64')
      .replace(/(....)\1+/g, '$1*')}`
  if (Array.isArray(data)) return data.map(normal)
  if (typeof data !== 'object' || data === null) return data
  const fields = Object.entries(data).toSorted(([left], [right]) => (left < right ? -1 : 1))
  return Object.fromEntries(fields.map(([name, value]) => [name, normal(value)]))
}
