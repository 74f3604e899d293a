// Splits chunked text into lines. Each chunk is scanned only once, so long lines take linear time.

export class TextLineSplitter {
  /** The trailing partial line, which a later chunk will complete. */
  rest = ''
  /** Whether the last chunk ended with a CR, which may be the first half of a CRLF. */
  #endedWithCr = false

  /** Returns the lines completed by this chunk, without line endings. */
  push(piece: string): string[] {
    if (piece === '') return []
    const lines = (this.#endedWithCr && piece.startsWith('\n') ? piece.slice(1) : piece).split(/\r\n|\n|\r/)
    this.#endedWithCr = piece.endsWith('\r')
    lines[0] = this.rest + (lines[0] ?? '')
    this.rest = lines.pop() ?? ''
    return lines
  }
}
