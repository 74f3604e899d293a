// Takes apart Next.js's key of a page, which has the form `/route-cache/KIND/HASH/$/FILE`.

/** Returns the page's file in the build, without its extension. */
export const fileOf = (key: string): string => key.replace(/^\/route-cache\/\w+\/\w+\/\$(?=\/)/, '')

/** Returns the page's path. Next.js stores `/` as `/index`, and therefore `/index` as `/index/index`. */
export const routeOf = (key: string): string => fileOf(key).replace(/^\/index(?=\/|$)/, '') || '/'
