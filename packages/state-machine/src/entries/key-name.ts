// Names: keys as strings, for use in maps. A latin1 string has one character per byte, so equal names are equal keys.

export function keyName(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1')
}

export function keyFromName(name: string): Uint8Array {
  return new Uint8Array(Buffer.from(name, 'latin1'))
}
