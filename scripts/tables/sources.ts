// Reads types and comments of the product.
import path from 'node:path'
import * as ast from 'typescript/ast'
import { API, type Project } from 'typescript/sync'

export const root = path.resolve(import.meta.dirname, '..', '..')

/** Calls `use` with the project of the command line, which imports all the others that have tables. */
export function withSources<T>(use: (project: Project) => T): T {
  const config = path.join(root, 'packages/cli/tsconfig.json')
  const api = new API({ cwd: root })
  try {
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config)
    if (project === undefined) throw new Error(`TypeScript cannot open ${config}`)
    return use(project)
  } finally {
    api.close()
  }
}

/** Returns the nodes of a file that pass the test, in their order. */
export function nodesIn<Found extends ast.Node>(
  project: Project,
  file: string,
  test: (node: ast.Node) => node is Found,
): Found[] {
  const source = project.program.getSourceFile(path.resolve(root, file))
  if (source === undefined) throw new Error(`the command line does not import ${file}`)
  const found: Found[] = []
  const visit = (node: ast.Node): void => {
    if (test(node)) found.push(node)
    node.forEachChild(visit)
  }
  visit(source)
  return found
}

/** Returns the doc comment in front of a node as one line; empty if there is none. */
export function commentOf(node: ast.Node): string {
  const before = node.getSourceFile().text.slice(node.getFullStart(), node.getStart())
  const [, text = ''] = /\/\*\*((?:(?!\*\/)[^])*)\*\/\s*$/.exec(before) ?? []
  return text.replaceAll(/\s*\n\s*\*? */g, ' ').trim()
}

export interface Member {
  readonly name: string
  /** As the source spells it: `0x21`. */
  readonly value: string
  readonly comment: string
}

/** Returns the members of the constant `name`, an object or an array of strings. @throws if a member has no doc comment. */
export function membersOf(project: Project, file: string, name: string): Member[] {
  const constant = nodesIn(project, file, ast.isVariableDeclaration).find(
    (one) => one.name.getText() === name,
  )
  const value = constant?.initializer
  const literal = value !== undefined && ast.isAsExpression(value) ? value.expression : value
  const members: Member[] = []
  literal?.forEachChild((node) => {
    const [key, given] = ast.isPropertyAssignment(node) ? [node.name, node.initializer] : [node, node]
    members.push(described(file, node, key.getText().replaceAll("'", ''), given.getText()))
  })
  if (members.length === 0) throw new Error(`${file} has no constant ${name} with members`)
  return members
}

/** Returns the constants of a file whose names have this prefix. @throws if a constant has no doc comment. */
export const constantsOf = (project: Project, file: string, prefix: string): Member[] =>
  nodesIn(project, file, ast.isVariableDeclaration)
    .filter(({ name }) => name.getText().startsWith(prefix))
    .map((one) => described(file, one.parent.parent, one.name.getText(), one.initializer?.getText() ?? ''))

/** Returns a comment up to its first tag. */
export const textOf = ({ comment }: Member): string => comment.replace(/ @\w+ .*/, '')

/** Returns the text after `@tag` in a comment. @throws if there is none, or if it does not have this form. */
export function tagOf({ name, comment }: Member, tag: string, form: RegExp = /./): string {
  const [, text = ''] = new RegExp(`@${tag} (.+?)(?= @\\w|$)`).exec(comment) ?? []
  if (!form.test(text))
    throw new Error(`the comment of ${name} needs @${tag} ${String(form)} for \`npm run fix\``)
  return text
}

function described(file: string, node: ast.Node, name: string, value: string): Member {
  const comment = commentOf(node)
  if (comment === '')
    throw new Error(`${name} in ${file} needs a doc comment, from which \`npm run fix\` makes its row`)
  return { name, value, comment }
}
