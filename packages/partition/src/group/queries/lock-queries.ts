/** The query for the nodes that may be locks. It is answered over several event-loop iterations. */
import type { Clock } from '@quorate/consensus/engine/peer-link'
import { scanLockParents } from '@quorate/replica/monitoring/lock-parents'
import type { Tree } from '@quorate/tree/tree'
import { type QueryTable, succeeded } from './query-table.ts'

/** @param isInTerm false once the term has ended, after which the tree may be replaced */
export function lockQueries(
  tree: Tree,
  clock: Clock,
  isInTerm: () => boolean,
): QueryTable<'lockParents'> {
  return {
    lockParents: {
      takes: { path: 'string', after: 'string' },
      run(range, answer) {
        const scan = scanLockParents(tree, range)
        const advance = (): void => {
          if (!isInTerm()) return
          const slice = scan.next()
          if (slice.done === true) answer(succeeded(slice.value))
          else clock.after(0, advance)
        }
        advance()
        return undefined
      },
    },
  }
}
