// Parses JSON that a client or a peer has sent.

/** Returns null unless the text is valid JSON, and holds an object. */
export function parseObject(
  json: string,
  reviver?: (name: string, value: unknown) => unknown,
): Record<string, unknown> | null {
  try {
    const value: unknown = JSON.parse(json, reviver)
    return typeof value === 'object' ? (value as Record<string, unknown> | null) : null
  } catch {
    return null
  }
}
