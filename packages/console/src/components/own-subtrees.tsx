import { ownSubtrees } from '../api/grants.ts'
import { href } from '../app/router.ts'
import { Notice } from './states.tsx'
import { UserText } from './user-text.tsx'

const shownMax = 20

/** Links to the subtrees of a user who may not read the whole tree. */
export function OwnSubtrees({ page }: { readonly page: string }) {
  const paths = ownSubtrees.value
  if (paths.includes('/')) return null
  return (
    <Notice>
      <div class="row">
        {paths.length === 0 ? 'Grants are enforced, and you have none.' : 'Your grants cover:'}
        {paths.slice(0, shownMax).map((path, index) => (
          <span key={path}>
            <a class="mono" href={href(page, { path })}>
              <UserText text={path} isPath />
            </a>
            {index < paths.length - 1 && ','}
          </span>
        ))}
        {paths.length > shownMax && <a href={href('tree')}>and more</a>}
      </div>
    </Notice>
  )
}
