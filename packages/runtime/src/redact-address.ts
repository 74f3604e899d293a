// Keeps tokens and passwords out of messages that repeat an address.

/**
 * Returns a URL or address with `***` in place of its user information, and of everything after its hosts. The text may be malformed, so
 * a parser cannot be used.
 */
export function redactAddress(text: string): string {
  const [scheme = ''] = /^\s*(?:[\w.-]+=)?["']?[a-z][\w+.-]*:\/\//i.exec(text) ?? []
  const rest = text.slice(scheme.length)
  const at = rest.lastIndexOf('@')
  // Either a password has a `?`, or a parameter has an `@`. Both sides may therefore be secret.
  if (at !== -1 && /[?#]|=[^=]/.test(rest.slice(0, at))) return `${scheme}***`
  const hosts = rest
    .slice(at + 1)
    .replace(/([?#/;&]|(?:token|pass\w*|pwd|secret|auth)=).+|(:)[^:,?]{20,}(?::\d+)?$/is, '$1$2***')
  return `${scheme}${at === -1 ? '' : '***@'}${hosts}`
}
