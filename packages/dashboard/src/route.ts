// The addresses of the views. They lie in the URL's fragment, so a server has one page to serve.

export const viewTitles = {
  overview: 'Overview',
  cluster: 'Cluster',
  keys: 'Keys',
  hot: 'Hot keys',
  clients: 'Clients',
  events: 'Events',
} as const

export type ViewName = keyof typeof viewTitles
export type Query = Readonly<Record<string, string>>

export interface ViewRoute {
  readonly view: ViewName
  readonly query: Query
}

/** An unknown address leads to the overview. */
export function parseRoute(hash: string): ViewRoute {
  const [, name = '', search = ''] = /^#\/(\w+)(?:\?(.*))?$/.exec(hash) ?? []
  if (!Object.hasOwn(viewTitles, name)) return { view: 'overview', query: {} }
  return { view: name as ViewName, query: Object.fromEntries(new URLSearchParams(search)) }
}

/** Leaves out empty parameters. */
export function linkTo(view: ViewName, query: Query = {}): string {
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== '')).toString()
  return search === '' ? `#/${view}` : `#/${view}?${search}`
}
