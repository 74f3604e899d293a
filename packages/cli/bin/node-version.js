// Which versions of Node can run the command and its nodes. The launcher and the set-up of a checkout ask before they
// import anything that an older one cannot load.
'use strict'

/** Returns why this version cannot; null if it can. */
exports.refusalOf = (version) => {
  const [major, minor] = version.slice(1).split('.').map(Number)
  return major > 26 || (major === 26 && minor >= 1)
    ? null
    : `quorate needs Node 26.1 or newer: this is ${version}`
}
