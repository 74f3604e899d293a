// Splits a text that arrives in pieces into lines. It searches each piece once, so a long line takes linear time.

export class TextLineSplitter {
  /** The beginning of a line whose end has not come yet. */
  rest = ''
  /** Whether the last piece ended with a CR, which may be the first half of CRLF. */
  #endedWithCr = false

  /** Returns the lines that end in this piece, without their line ends. */
  push(piece: string): string[] {
    if (piece === '') return []
    const lines = (this.#endedWithCr && piece.startsWith('\n') ? piece.slice(1) : piece).split(/\r\n|\n|\r/)
    this.#endedWithCr = piece.endsWith('\r')
    lines[0] = this.rest + (lines[0] ?? '')
    this.rest = lines.pop() ?? ''
    return lines
  }
}
