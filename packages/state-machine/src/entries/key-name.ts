// A key's *name* is the key as a string, for use in maps. Latin-1 has one character per byte, so two names are equal exactly when their
// keys are.

export function keyName(key: Uint8Array): string {
  const buffer = key instanceof Buffer ? key : Buffer.from(key.buffer, key.byteOffset, key.byteLength)
  return buffer.toString('latin1')
}

export function keyFromName(name: string): Uint8Array {
  return new Uint8Array(Buffer.from(name, 'latin1'))
}
