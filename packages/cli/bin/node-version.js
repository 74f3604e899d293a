// Which versions of Node can run Quorate, as `engines` in the manifests says. The launcher and the set-up of a checkout ask before they
// import anything that an older one cannot load.
'use strict'

/** Returns why this version cannot; null if it can. */
exports.refusalOf = (version) =>
  Number.parseInt(version.slice(1), 10) < 26 ? `quorate needs Node 26 or newer: this is ${version}` : null
