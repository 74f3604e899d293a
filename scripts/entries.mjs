/**
 * The modules that a program can import of the package `quorate`, each with the package behind it. The first one is imported as
 * `quorate`, the others below it.
 */
export const entries = {
  index: 'client',
  node: 'node',
  testing: 'testing',
  keyv: 'keyv',
  'express-session': 'express-session',
  unstorage: 'unstorage',
  next: 'next',
  checker: 'linearizability',
}
