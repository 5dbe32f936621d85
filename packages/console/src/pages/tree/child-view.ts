/** Which children of a node are listed, and in which order. The address holds it: `&filter=db&order=desc`. */
export interface ChildView {
  readonly filter: string
  readonly order: 'asc' | 'desc'
}

export const allChildren: ChildView = { filter: '', order: 'asc' }

export function childViewOf(query: URLSearchParams): ChildView {
  return {
    filter: query.get('filter') ?? '',
    order: query.get('order') === 'desc' ? 'desc' : 'asc',
  }
}

export function isSameView(left: ChildView, right: ChildView): boolean {
  return left.filter === right.filter && left.order === right.order
}
