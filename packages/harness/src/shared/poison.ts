// Overwrites memory that nobody may read any more (docs/contributing/testing.md, "Released buffers").
//
// Every seed overwrites a shard's dead values and freed chunks, writers' scratch buffers and a client's drafts at their release, and a
// received frame after its handler. It reads a sent frame or Redis reply only at its delivery. It fails if a frame that a node may keep, or
// a part of a sent frame, has changed a second later. The buffers of a log batch and of a row need nothing, because the next batch or row
// overwrites them.

const POISON = 0xdb

export function poison(bytes: Uint8Array, start?: number, end?: number): void {
  bytes.fill(POISON, start, end)
}
