// Overwrites memory that nobody may read any more (docs/contributing/testing.md, "Released buffers").

const POISON = 0xdb

export function poison(bytes: Uint8Array, start?: number, end?: number): void {
  bytes.fill(POISON, start, end)
}
