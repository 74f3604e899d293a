// Decides what a released package holds beside `dist`: its manifest, and the pages for users and operators. No I/O.
import { createHash } from 'node:crypto'
import path from 'node:path'

const SHIPPED =
  /^(?:LICENSE|(?:README|CHANGELOG|SECURITY|docs\/README)\.md|docs\/(?:guide|reference|operations|deploy)\/.+|docs\/examples\/[^/]+)$/
/** A block of code, which stays as it is, or a relative link. */
const CODE_OR_LINK =
  /^ *```.*?^ *```|!?\[(?<text>(?:[^[\]]|\[[^[\]]*\])*)\]\((?![a-z]+:)(?<target>[^)#\s]+)(?<anchor>#[^)]*)?\)/gms

export const isShipped = (file) => SHIPPED.test(file)

/** Returns the manifest to publish. It has no scripts and names no package manager, as these need the checkout. */
export function publishedManifest(manifest, repository) {
  const { scripts: _, devDependencies: __, files: ___, packageManager: ____, ...kept } = manifest
  return {
    ...kept,
    repository: { type: 'git', url: `git+${repository}.git` },
    bugs: { url: `${repository}${isGitLab(repository) ? '/-' : ''}/issues` },
    homepage: `${repository}#readme`,
  }
}

/**
 * Returns a page in which links that leave the package lead to the release's tag instead. Where we do not know how the repository's host
 * names files, the page gives the path in words. Throws for a link to a file that is not among the tracked `files`.
 */
export function publishedPage(page, markdown, { files, repository, version }) {
  return markdown.replaceAll(CODE_OR_LINK, (link, ...details) => {
    const { text, target, anchor = '' } = details.at(-1)
    if (target === undefined) return link
    const goal = path.posix.join(path.posix.dirname(page), target).replace(/\/$/, '')
    const found = files.filter((file) => file === goal || file.startsWith(`${goal}/`))
    if (found.length === 0) throw new Error(`${page} links to ${target}, which does not exist`)
    if (found.some(isShipped)) return link
    const blobs = blobsOf(repository)
    if (blobs === null) return `${text} (\`${goal}\` in [the repository](${repository}))`
    return `[${text}](${blobs}/v${version}/${goal}${anchor})`
  })
}

const isGitLab = (repository) => repository.startsWith('https://gitlab.com/')

function blobsOf(repository) {
  if (isGitLab(repository)) return `${repository}/-/blob`
  return repository.startsWith('https://github.com/') ? `${repository}/blob` : null
}

/** Returns the text that `sha256sum -c` reads. `contents` are pairs of a file's name and its bytes. */
export const checksums = (contents) =>
  contents.map(([name, bytes]) => `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`).join('')
