// Finds the packages whose tests a change can break (docs/contributing/testing.md, "Running tests").
//
// A *part* is `NAME/test`, `NAME/src` for all other files of a package, or `docs`. Tests use the helpers and sources of packages that
// their manifest does not list, so the dependencies of a part come from the paths and package names in its files.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

/** Returns the names of the affected packages. `files` start at the root, and `dependencies` is the result of `readDependencies`. */
export function affectedPackages(files, dependencies) {
  const changed = files.filter((file) => !file.startsWith('scripts/test/')).map(partOf)
  // A file outside all parts, such as the lock file, can change any test.
  const affected = new Set(changed.includes(null) ? dependencies.keys() : changed)
  for (const part of affected) for (const [user, used] of dependencies) if (used.has(part)) affected.add(user)
  return [...dependencies.keys()]
    .filter((part) => affected.has(part) && part.endsWith('/test'))
    .map((part) => path.dirname(part))
}

/** Returns a map from each part of the packages to the set of parts that it uses directly. */
export function readDependencies(root, packageNames) {
  const usedIn = (folder) =>
    readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.[cm]?[jt]s$/.test(file))
      .flatMap((file) => partsUsedBy(root, `${folder}/${file.replaceAll(path.sep, '/')}`))
  return new Map(
    packageNames.flatMap((name) => [
      [`${name}/src`, new Set(usedIn(`packages/${name}/src`))],
      [`${name}/test`, new Set([`${name}/src`, ...usedIn(`packages/${name}/test`)])],
    ]),
  )
}

function partsUsedBy(root, file) {
  const text = readFileSync(path.join(root, file), 'utf8')
  const matches = (pattern) => [...text.matchAll(pattern)].map(([, found]) => found)
  const paths = matches(/['`](\.\.\/[^\s'`]+)/g).map((relative) => path.posix.join(file, '..', relative))
  // Sources name pages in their hints, but do not read them.
  const readsPages = partOf(file).endsWith('/test') && /['`]docs['/]|\.md['`]/.test(text)
  return [
    ...matches(/'@quorate\/([\w-]+)/g).map((name) => `${name}/src`),
    ...paths.flatMap((used) => partOf(used) ?? []),
    ...(readsPages ? ['docs'] : []),
  ]
}

function partOf(file) {
  const [top, name, folder] = file.split('/')
  if (top === 'docs' || file.endsWith('.md')) return 'docs'
  if (top !== 'packages' || folder === undefined) return null
  return `${name}/${folder === 'test' ? 'test' : 'src'}`
}
