// Makes a Buffer that is a view of some memory.

/** The class of Node's Buffers. `Buffer.from` and `subarray` end in it, after checks that take longer than the construction. */
const BufferView = Reflect.get(Buffer, Symbol.species) as new (
  memory: ArrayBufferLike,
  offset: number,
  length: number,
) => Buffer

export const bufferView = (memory: ArrayBufferLike, offset: number, length: number): Buffer =>
  new BufferView(memory, offset, length)

/** Wraps the bytes in a Buffer without copying them. */
export const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : bufferView(bytes.buffer, bytes.byteOffset, bytes.length)
